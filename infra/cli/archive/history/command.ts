/** `etcd-appliance history`: lists the changes of keys, and the commands that undo deletions. */
import { once } from 'node:events';
import type { Change } from '#storage/apply/apply.ts';
import { isOneKey, overlap, prefixRange, type Range, requestedRange, type Write } from '#storage/apply/requests.ts';
import { readChanges } from '../../../../tasks/recovery/history/changes.ts';
import type { Note, Period, Stretch } from '../../../../tasks/recovery/history/log.ts';
import { type ClusterLocation, clusterUsage, locationOf } from '../../shared/clusterLocation.ts';
import { type Invocation, printing, say } from '../../shared/invocation.ts';
import { argumentsOf, commandLine, refusal } from '../../shared/options.ts';
import {
  archiveOptions,
  chooseExitCode,
  fitPeriod,
  readKey,
  readPeriod,
  type Session,
  withArchive,
} from '../session.ts';
import { createBursts } from './bursts.ts';
import { type Format, jsonFormat, textFormat } from './formats.ts';
import { createPrefixSearch, type PrefixSearch } from './nearPrefix.ts';
import { reportRecentDeletions } from './recentDeletions.ts';
import { canNameClient, canUndoBursts, describeBurstUndo, prepareUndo, type Undo, writeBurstUndo } from './undo.ts';

const usage = `Usage: ${commandLine('history')} KEY [options]
       ${commandLine('history')} --prefix PREFIX [options]

Lists each change with its time and client, and the command that undoes a deletion, or a burst of them.
The commands are repeated at the end.
Reads only the archive, which has no reads of clients. "attempted" means that the outcome is unknown.

  --prefix          all keys that begin with the word
  --from TIME       such as 2026-12-17T14:02:10Z or '7d ago'       (24 hours before --to)
  --to TIME         end of the period                              (now)
  --since, --until  the same as --from and --to
  --values          also prints the values, which can be secrets
  --failed          also lists requests that etcd refused, or whose comparison failed
  --all-keys        lists every key of a large deletion, as --json does, instead of the first ten
  --hex             the key is in hex, for bytes that cannot be typed

${clusterUsage}
`;

const flag = { type: 'boolean' } as const;
const options = {
  ...archiveOptions,
  prefix: flag,
  values: flag,
  failed: flag,
  'all-keys': flag,
  key: { type: 'string' },
} as const;

export function parse(args: readonly string[]): Invocation {
  // Accepts the spellings of both etcdctl (KEY --prefix) and restore (--key KEY, --prefix=PREFIX).
  const words = args.flatMap((word) =>
    word.startsWith('--prefix=') ? ['--prefix', word.replace('prefix', 'key')] : word,
  );
  const { values, positionals } = argumentsOf(commandLine('history'), words, options);
  if (values.help) return printing(usage);
  const [typed, ...others] = [...positionals, values.key].filter((word) => word !== undefined);
  if (typed === undefined || others.length > 0 || (typed === '' && !values.prefix))
    throw refusal(
      `history needs exactly one key or prefix, as in '${commandLine('history')} --prefix /app/'. Quote words with spaces`,
    );
  const key = readKey('the key', typed, values.hex);
  const location = locationOf(values);
  const asked = readPeriod(values, 24);
  const request = {
    location,
    shownKeys: (values.prefix ? prefixRange : requestedRange)(key),
    prefixSearch: values.hex ? null : createPrefixSearch(key),
    withFailed: values.failed === true,
  };
  async function run(session: Session): Promise<number> {
    const period = await fitPeriod(session, asked, values.json);
    const withValues = values.values === true;
    const format = values.json ? jsonFormat(period, withValues) : textFormat(period, withValues, values['all-keys']);
    return printHistory(session, { ...request, period, format });
  }
  return { run: () => withArchive(location, run) };
}

interface Request {
  readonly location: ClusterLocation;
  readonly period: Period;
  readonly shownKeys: Range;
  readonly prefixSearch: PrefixSearch | null;
  readonly withFailed: boolean;
  readonly format: Format;
}

/** In the text, further deletions of single keys in a burst have only the command of the burst. */
const mostOwnCommands = 5;

async function printHistory(
  session: Session,
  { location, period, shownKeys, prefixSearch, withFailed, format }: Request,
): Promise<number> {
  await reportRecentDeletions(session, period, shownKeys);
  const writeUndo = await prepareUndo(session.bucket, location, shownKeys);
  const notes: Note[] = [];
  let hiddenFailures = 0;
  let hasChanges = false;
  /** The keys of one request share its commands. */
  let last: { readonly request: unknown; readonly undo: Undo | null } | undefined;
  const bursts = canUndoBursts(shownKeys) ? createBursts() : null;
  let text = format.begin();
  function flush(): void {
    if (text !== '') session.write(text);
    text = '';
  }
  /** With JSON, these commands are on standard error, beside the command of each deletion. */
  function endBursts(nowMs: number): void {
    for (const burst of bursts?.takeEnded(nowMs) ?? []) {
      if (!canNameClient(burst.client)) continue;
      const undo = writeBurstUndo(burst, location, shownKeys);
      if (format.describeBurst === undefined) session.report(describeBurstUndo(undo));
      else text += format.describeBurst(undo);
    }
  }
  function findUndo(change: Change, when: Stretch): Undo | null {
    const { request, client } = change;
    if (request === undefined) {
      last = undefined;
      return writeUndo(change, when);
    }
    if (last?.request === request) {
      bursts?.add(client, when, false);
      return last.undo;
    }
    endBursts(when.fromMs);
    const deletions = bursts?.add(client, when, true) ?? 0;
    const undo = writeUndo(change, when);
    const isSmall = undo.undoAll === undefined && request.every((one) => one.kind === 'put' || isOneKey(one));
    const isLeftToBurst =
      isSmall && deletions > mostOwnCommands && canNameClient(client) && format.describeBurst !== undefined;
    last = { request, undo: isLeftToBurst ? null : undo };
    return last.undo;
  }
  await readChanges(session, period, {
    change(change, when, isRestorable) {
      const { outcome, key, write, isV2 } = change;
      if (!(outcome === 'applied' ? key >= shownKeys.key && key < shownKeys.end : overlap(write as Write, shownKeys)))
        return prefixSearch?.see(key);
      const hasFailed = outcome !== 'applied' && outcome !== 'attempted';
      if (hasFailed && !withFailed) return void hiddenFailures++;
      const canUndo = write?.kind !== 'put' && isRestorable && !hasFailed && !isV2;
      hasChanges = true;
      if (!canUndo) endBursts(when.fromMs);
      const undo = canUndo ? findUndo(change, when) : null;
      text += format.change(change, when, undo);
      if (text.length > 65_536) flush();
    },
    note(found) {
      // The replay begins at a backup before the period, and a gap can last beyond its end.
      if (found.toMs <= period.fromMs || found.fromMs >= period.toMs) return;
      const note = { ...found, fromMs: Math.max(found.fromMs, period.fromMs), toMs: Math.min(found.toMs, period.toMs) };
      notes.push(note);
      text += format.note(note);
    },
    async drained() {
      flush();
      if (process.stdout.writableNeedDrain) await once(process.stdout, 'drain');
    },
  });
  endBursts(Number.POSITIVE_INFINITY);
  session.write(text + format.end(notes, hiddenFailures));
  const warning = !hasChanges && prefixSearch?.describe();
  if (warning) say(`Warning: ${warning}`);
  return chooseExitCode(notes);
}
