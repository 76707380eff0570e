/** The outcomes of `backup`, `test-restore` and `bootstrap`, which destroy nothing and have no plan. */
import { describeCopyCheck } from '#model/data/backups.ts';
import type { Membership } from '../../../../tasks/bootstrap/tasks.ts';
import type { RecoveryTasks } from '../../../../tasks/recovery/tasks.ts';
import { labelledLines, sentence } from '../../shared/form.ts';
import { countText } from '../../shared/text.ts';
import type { View } from './view.ts';

interface Tested {
  readonly backup: RecoveryTasks['checkBackup']['output'];
  readonly tested: RecoveryTasks['testRestore']['output'];
  readonly removed?: RecoveryTasks['removeExpired']['output'];
  readonly copy?: RecoveryTasks['checkCopy']['output'];
}

/** Hashes that differ fail the test. */
const notCompared = 'The hashes were not compared, because the members have none that fits this state.';

export const backupView: View<never, Tested> = {
  outcome({ backup, tested, removed, copy }, { cluster }) {
    const revision = tested.revision === null ? '' : `, at revision ${tested.revision}`;
    const compared = tested.hashIsEqual ? "The restored data has the same hash as the members' data." : notCompared;
    return {
      details: labelledLines([
        ['Warning', (tested.warnings ?? []).map(sentence)],
        ['Backup', [backup.key ?? tested.base]],
        ['Tested', [`A function has restored the state of ${tested.state}${revision}.`, compared]],
        ['Copy', copy ? [sentence(describeCopyCheck(copy))] : []],
        ['Removed', removed?.backups ? [`${countText(removed.backups, 'expired backup')}.`] : []],
      ]),
      result:
        backup.key === undefined
          ? `Tested: the archive of cluster ${cluster} can be restored.`
          : `Backed up: cluster ${cluster} has a new backup, and its archive can be restored.`,
    };
  },
};

export const bootstrapView: View<never, Membership> = {
  outcome: ({ etcdVersion, members, leader, cloned, warnings = [] }, { cluster }) => ({
    details: labelledLines([
      ['Warning', warnings.map(sentence)],
      ['Data', cloned ? [sentence(cloned)] : []],
      ['Members', members.map((member) => (member === leader ? `${member}, the leader` : member))],
    ]),
    result: `Ready: cluster ${cluster} has ${countText(members.length, 'healthy member')} with etcd ${etcdVersion}.`,
  }),
};
