/** The input of RestoreKeys. Pure. */
import * as v from 'valibot';
import { field, InputFault, machineInput } from '../../input/machineInput.ts';
import { boolean, choice, list, whole } from '../../input/readers.ts';
import { time } from '../../input/timeReaders.ts';
import type { CheckedKeys } from '../tasks.ts';
import { doubtKinds } from './doubtfulData.ts';
import { aboutDoubts, restorePoint } from './recoveryRequest.ts';

export const keysInput = machineInput({
  example: { prefix: '/registry/' },
  fields: (nowMs) => ({
    key: field(v.string('a string'), 'One key.'),
    prefix: field(v.string('a string'), 'All keys that begin with it.'),
    snapshot: field(boolean, 'Writes the whole state to a file for `etcdutl`.', false),
    to: field(restorePoint(nowMs), 'The state to read. Default: the newest'),
    deletedInRevision: field(
      whole(2, Number.MAX_SAFE_INTEGER),
      'Reads [the keys that the request with this revision has deleted](backup-and-restore.md#undo-a-deletion), and writes only missing ones. It needs no `key` or `prefix`.',
    ),
    deletedSince: field(
      time(nowMs),
      'Reads [the keys that were deleted](backup-and-restore.md#undo-all-deletions-in-a-period) since then, and writes only missing ones.',
    ),
    deletedUntil: field(time(nowMs), 'The end of that period. Default: now'),
    deletedBy: field(v.string('a string'), 'Only the deletions of this client. Default: all'),
    put: field(boolean, 'Also writes the keys to the cluster.', false),
    onlyMissing: field(boolean, 'Writes only missing keys. Default: `false`'),
    withLeases: field(
      boolean,
      'Also writes missing keys whose lease exists, including released locks. Default: `false`',
    ),
    ignore: field(
      list(choice(['space', ...doubtKinds]), 'a list with "space", "doubtful" or "replay"'),
      `\`["space"]\` writes as many keys as fit. ${aboutDoubts}`,
    ),
    dryRun: field(boolean, 'Reports what `put` would change.', false),
  }),
  checked({ snapshot, to = null, ...given }) {
    const rangeFields = (['key', 'prefix'] as const).filter((name) => given[name] !== undefined);
    const writeFields = (['put', 'dryRun'] as const).filter((name) => given[name]);
    const [other] = [...rangeFields, ...writeFields];
    if (snapshot && other)
      throw new InputFault('snapshot', (named) => `writes all keys to a file, so ${named(other)} must be omitted`);
    const isWholeDeletion = given.deletedInRevision !== undefined && rangeFields.length === 0;
    if (!snapshot && !isWholeDeletion && rangeFields.length !== 1)
      throw new InputFault('key', (named) => `or ${named('prefix')} must be set, but not both`);
    const ofWrites = { ...given, ignore: given.ignore?.includes('space') };
    const option = (['onlyMissing', 'withLeases', 'ignore'] as const).find((name) => ofWrites[name]);
    if (option && writeFields.length === 0)
      throw new InputFault(option, (named) => `needs ${named('put')}, or a dry run`);
    checkPeriod(given);
    const selectsDeletions = checkDeletions({ ...given, snapshot, to });
    // A key that exists again stays.
    const missing = selectsDeletions && { onlyMissing: true };
    return {
      ...given,
      ...(isWholeDeletion && { prefix: '' }),
      ...(snapshot && { snapshot }),
      ...missing,
      to,
    } as CheckedKeys;
  },
});

interface DeletionFields {
  readonly deletedInRevision?: number | undefined;
  readonly deletedSince?: string | undefined;
  readonly to: unknown;
  readonly snapshot: boolean;
  readonly onlyMissing?: boolean | undefined;
}

/** Returns whether the input selects deleted keys. */
function checkDeletions(fields: DeletionFields): boolean {
  const selector = (['deletedInRevision', 'deletedSince'] as const).find((name) => fields[name] !== undefined);
  if (selector === undefined) return false;
  const other = (['to', 'snapshot'] as const).find((name) => fields[name]);
  if (other) throw new InputFault(selector, (named) => `reads deleted keys, so ${named(other)} must be omitted`);
  if (fields.onlyMissing === false)
    throw new InputFault(selector, (named) => `overwrites no key, so ${named('onlyMissing')} cannot be false`);
  return true;
}

type PeriodFields = Readonly<Partial<Record<'deletedSince' | 'deletedUntil' | 'deletedBy', string | undefined>>>;

function checkPeriod(fields: PeriodFields): void {
  const { deletedSince, deletedUntil } = fields;
  if (deletedSince === undefined) {
    const dependent = (['deletedUntil', 'deletedBy'] as const).find((name) => fields[name] !== undefined);
    if (dependent) throw new InputFault(dependent, (named) => `needs ${named('deletedSince')}`);
    return;
  }
  if (deletedUntil !== undefined && deletedUntil <= deletedSince)
    throw new InputFault(
      'deletedUntil',
      (named) => `is "${deletedUntil}"; allowed: a time after ${named('deletedSince')}`,
    );
}
