/** The change of each member in a hop. Pure. */
import { sameStart } from '#etcd/record/start.ts';
import type { MemberChange } from '../../shared/decide/nextMember.ts';
import type { Hop } from '../tasks.ts';

export function upgradeTo({ to, snapshotCount, v2Api }: Hop): MemberChange {
  return {
    step: 'upgrade',
    change: 'upgrade',
    sets: 'its release or its flags',
    isDone: (survey) =>
      sameStart(
        {
          version: survey.description.etcd.version ?? '',
          snapshotCount: survey.snapshotCount,
          v2Api: survey.v2Api,
        },
        { version: to, snapshotCount, v2Api },
      ),
    repairsSilent: true,
  };
}
