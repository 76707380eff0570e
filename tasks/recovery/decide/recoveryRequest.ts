/** The input of RecoverCluster. Pure. */
import { leaseChoices } from '#model/data/leases.ts';
import type { RestorePoint } from '#model/record/recoveryRecord.ts';
import { Fault } from '#model/reports/faults.ts';
import { dryRun, field, InputFault, machineInput, refuseWith } from '../../input/machineInput.ts';
import { boolean, choice, didYouMean, list, name, parseWhole, reader, region, Wrong } from '../../input/readers.ts';
import { isNow, isRelativeTime, readTime } from '../../input/timeReaders.ts';
import type { CheckedRecovery } from '../tasks.ts';
import { doubtKinds } from './doubtfulData.ts';
import { parseSnapshotUrl, snapshotUrlForm } from './snapshotRules.ts';

/**
 * Reads a state of the archive.
 * @param nowMs as in `time`
 */
export function restorePoint(nowMs?: number) {
  const allowed = 'a time with its zone, such as "2026-12-17T14:02:10Z" or "10m ago", or {"revision": 123456}';
  return reader<RestorePoint>(allowed, (value) => {
    if (isNow(value)) return new Wrong('Omit it for the newest state.');
    if (typeof value !== 'object') {
      const [time, revision] = [readTime(value, nowMs), parseWhole(value, 1, Number.MAX_SAFE_INTEGER)];
      return time instanceof Wrong && revision !== null ? new Wrong(time.hint, didYouMean({ revision })) : time;
    }
    const { revision: typed, ...more } = { ...value } as Readonly<Record<string, unknown>>;
    const revision = parseWhole(typed, 1, Number.MAX_SAFE_INTEGER);
    return revision === null || Object.keys(more).length > 0 ? new Wrong() : { revision };
  });
}

export const aboutDoubts =
  '`["doubtful"]` accepts [the data of a member that has differed](archive.md#doubtful-data), and `["replay"]` a replay that differs.';

const members = 'a list of member names';

export const recoveryInput = machineInput({
  example: { dryRun: true },
  fields: (nowMs) => ({
    action: field(choice(['recover', 'undo']), '`undo` restores what the last recovery replaced.', 'recover'),
    to: field(restorePoint(nowMs), 'The state to restore. Default: the newest'),
    snapshot: field(
      reader<string>(snapshotUrlForm, (url) => (parseSnapshotUrl(url) === null ? new Wrong() : String(url))),
      'Restores a file of `etcdctl snapshot save`.',
    ),
    // The plan compares it, and names the right one if it is needed.
    confirm: field(name(/^/, 'the name of the cluster'), 'Required if writes can be lost.'),
    stopped: field(list(name(/^/, members), members), 'Members outside this stack whose etcd you have stopped.'),
    giveUpRegion: field(
      region,
      'First [gives up](runbook.md#region-not-answering) this region, which does not answer. Refused if its voters could be a quorum.',
    ),
    leases: field(choice(leaseChoices), 'Overrides which leases are revoked.'),
    ignore: field(
      list(
        choice(['space', ...doubtKinds, 'test', 'empty']),
        'a list with "space", "doubtful", "replay", "test" or "empty"',
      ),
      `\`["space"]\` restores data that is too large for the quota or the volume. ${aboutDoubts} \`["test"]\` restores the state of a time [without a test](sizing.md#the-limits-of-the-function). \`["empty"]\` restores a \`snapshot\` [without keys](archive.md#snapshot-files).`,
    ),
    acceptCorrupt: field(boolean, 'Restores data that etcd had marked as corrupt, and clears that alarm.', false),
    acceptDatabaseFile: field(
      boolean,
      '`snapshot` may be [a copy of `member/snap/db`](archive.md#a-copied-database-file).',
      false,
    ),
    dryRun,
  }),
  checked({ action, to, snapshot, confirm = null, stopped = [], leases, ignore, ...flags }, typed): CheckedRecovery {
    const { acceptCorrupt, acceptDatabaseFile, giveUpRegion, dryRun } = flags;
    if (acceptDatabaseFile && snapshot === undefined)
      throw new InputFault('acceptDatabaseFile', (named) => `needs ${named('snapshot')} with the file`);
    if (ignore?.includes('empty') && snapshot === undefined)
      throw new InputFault('ignore', (named) => `has "empty", which needs ${named('snapshot')} with the file`);
    if (action === 'undo') refuseWith('the action "undo"', { to, snapshot });
    if (to !== undefined) refuseWith('"to"', { snapshot });
    if (ignore?.includes('test') && typeof to !== 'string')
      throw new Fault(
        'InvalidInput',
        '"ignore" has "test", but "to" names no time; allowed: "test" together with a time in "to"',
      );
    return {
      action,
      to: to ?? null,
      ...(isRelativeTime(typed.to) && { isRelative: true }),
      ...(snapshot && { snapshot }),
      confirm,
      stopped,
      ...(giveUpRegion && { giveUpRegion }),
      ...(leases && { leases }),
      ...(ignore && { ignore }),
      ...(acceptCorrupt && { acceptCorrupt }),
      ...(acceptDatabaseFile && { acceptDatabaseFile }),
      dryRun,
    };
  },
});
