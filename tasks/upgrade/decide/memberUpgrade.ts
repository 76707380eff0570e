/** The change of each member in a hop. Pure. */
import { sameStart } from '#model/record/start.ts';
import type { MemberChange } from '../../cluster/decide/nextMember.ts';
import type { HopTarget } from '../../sharedTasks.ts';

export function upgradeTo({ to, snapshotCount, v2Api }: HopTarget): MemberChange {
  return {
    step: 'upgrade',
    change: 'upgrade',
    sets: 'its release or its flags',
    isDone: (survey) => {
      const { version } = survey.description.etcd;
      if (version === null) return false;
      const running = { version, snapshotCount: survey.snapshotCount, v2Api: survey.v2Api };
      return sameStart(running, { version: to, snapshotCount, v2Api });
    },
    repairsSilent: true,
  };
}
