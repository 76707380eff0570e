/** Stops etcd in a region that an operator has given up, where it would answer stale reads. */

import { listClientAddresses } from '#model/dns/addresses.ts';
import { findAgentFault } from '#model/record/presence.ts';
import { canPause } from '#model/rules/memberSafety.ts';
import { fallBackTo } from '../../host/errors.ts';
import type { AgentContext } from '../runtime/context.ts';
import { whyRegionIsGivenUp } from '../runtime/view/givenUp.ts';

/**
 * Returns whether the region was given up. boot/startGuard.ts holds the next start of etcd.
 * @throws Error if the record does not answer
 */
export async function stopIfGivenUp(context: AgentContext): Promise<boolean> {
  const { supervisor, turns } = context;
  if ((await whyRegionIsGivenUp(context)) === null) return false;
  if (supervisor.pid === null) return true;
  // In the turn, so that two members do not count on each other.
  await turns.take('stop', async () => {
    if (!(await isNeededForQuorum(context))) await supervisor.restart('regionGivenUp');
    return { changed: false, result: null };
  });
  return true;
}

/** The member still votes if only the APIs of its region have failed, or if it has joined again before 1.4. */
async function isNeededForQuorum({ identity, etcd, record, clock }: AgentContext): Promise<boolean> {
  const [own] = await etcd.peers([identity.address]);
  if (!own?.healthy) return false;
  const members = await Promise.all(
    own.list.members.map(async (member) => {
      const [answers, note] = await Promise.all([
        etcd.peers(listClientAddresses(member)),
        record.readPresence(member.name).catch(fallBackTo(null)),
      ]);
      // The note has the member's links. The others can both serve through this member, and not reach each other.
      const isCurrent = findAgentFault(note, clock.awsMs()) !== 'silent';
      return { ...(isCurrent && note), ...member, healthy: answers.some(({ healthy }) => healthy) };
    }),
  );
  return !canPause(members.find(({ name }) => name === identity.instanceId)?.id ?? null, members);
}
