/** `etcd-appliance history`: lists the changes of keys, and the commands that undo deletions. */
import { once } from 'node:events';
import type { Change } from '#storage/apply/apply.ts';
import { overlap, prefixRange, type Range, requestedRange, type Write } from '#storage/apply/requests.ts';
import { readChanges } from '../../../../tasks/recovery/history/changes.ts';
import type { Note, Period, Stretch } from '../../../../tasks/recovery/history/log.ts';
import { type ClusterLocation, clusterUsage, locationOf } from '../../shared/clusterLocation.ts';
import { type Invocation, printing, say } from '../../shared/invocation.ts';
import { argumentsOf, commandLine, refusal } from '../../shared/options.ts';
import { isForPerson } from '../../shared/terminal.ts';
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
import { type Format, jsonFormat, terminalFormat, textFormat } from './formats.ts';
import { createPrefixSearch, type PrefixSearch } from './nearPrefix.ts';
import { reportRecentDeletions } from './recentDeletions.ts';
import { describeBurstUndo, prepareUndo, type Undo } from './undo.ts';

const usage = `Usage: ${commandLine('history')} KEY [options]
       ${commandLine('history')} --prefix PREFIX [options]

Lists each change with its time and client, and the command that undoes a deletion, or a burst of them.
Reads only the archive, which has no reads of clients. "attempted" means that the outcome is unknown.

  --prefix          all keys that begin with the word
  --from TIME       such as 2026-12-17T14:02:10Z or '7d ago'       (24 hours before --to)
  --to TIME         end of the period                              (now)
  --since, --until  the same as --from and --to
  --values          also prints the values, which can be secrets
  --failed          also lists requests that etcd refused, or whose comparison failed
  --hex             the key is in hex, for bytes that cannot be typed

${clusterUsage}
`;

const flag = { type: 'boolean' } as const;
const options = { ...archiveOptions, prefix: flag, values: flag, failed: flag, key: { type: 'string' } } as const;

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
    const format = values.json ? jsonFormat : isForPerson() ? terminalFormat : textFormat;
    return printHistory(session, { ...request, period, format: format(period, values.values === true) });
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

async function printHistory(
  session: Session,
  { location, period, shownKeys, prefixSearch, withFailed, format }: Request,
): Promise<number> {
  await reportRecentDeletions(session, period, shownKeys);
  const writeUndo = await prepareUndo(session.bucket, location, shownKeys);
  const notes: Note[] = [];
  let hiddenFailures = 0;
  /** The keys of one deletion share its commands. */
  let last: { readonly write: Write | null; readonly undo: Undo | null; readonly burstOf?: string } | undefined;
  const bursts = createBursts();
  let text = format.begin();
  function flush(): void {
    if (text !== '') session.write(text);
    text = '';
  }
  /** Scripts get these commands on standard error, beside the command of each deletion. */
  function endBursts(nowMs: number): void {
    for (const burst of bursts.takeEnded(nowMs)) {
      const line = describeBurstUndo(burst, location, shownKeys);
      if (format.bursts === undefined) session.report(line);
      else text += format.bursts.describe(line);
    }
  }
  function beginRequest(change: Change, when: Stretch, canUndo: boolean): NonNullable<typeof last> {
    const { write, client, outcome } = change;
    endBursts(when.fromMs);
    const undo = canUndo ? writeUndo(change, when) : null;
    // The command of a burst would leave out the keys of a wider range.
    if (undo?.undo === undefined || undo.undoAll !== undefined || outcome !== 'applied') return { write, undo };
    if (!bursts.add(client, when) || format.bursts === undefined) return { write, undo, burstOf: client };
    if (last?.burstOf === client) format.bursts.forgetCommands();
    return { write, undo: null, burstOf: client };
  }
  await readChanges(session, period, {
    change(change, when, isRestorable) {
      const { outcome, key, write, isV2 } = change;
      if (!(outcome === 'applied' ? key >= shownKeys.key && key < shownKeys.end : overlap(write as Write, shownKeys)))
        return prefixSearch?.see(key);
      const hasFailed = outcome !== 'applied' && outcome !== 'attempted';
      if (hasFailed && !withFailed) return void hiddenFailures++;
      const canUndo = write?.kind !== 'put' && isRestorable && !hasFailed && !isV2;
      if (write === null || last?.write !== write) last = beginRequest(change, when, canUndo);
      text += format.change(change, when, last.undo);
      if (text.length > 65_536) flush();
    },
    note(note) {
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
  const warning = last === undefined && prefixSearch?.describe();
  if (warning) say(`Warning: ${warning}`);
  return chooseExitCode(notes);
}
