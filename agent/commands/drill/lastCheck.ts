/** The check of the quorum immediately before the failure of a drill. */
import { Fault } from '#model/reports/faults.ts';
import { holdsLock, isLapsedDrill } from '#model/rules/lockRules.ts';
import { whyNotStop } from '#model/rules/stopping.ts';
import type { ClusterState } from '../../duties/runtime/view/clusterView.ts';
import { findPeer } from '../../duties/runtime/view/peers.ts';
import { toStopFacts } from '../../duties/stopping/stopFacts.ts';
import { poll } from '../../host/poll.ts';
import type { CommandContext } from '../commandContext.ts';

export interface OtherMember {
  readonly name: string;
  readonly address: string;
}

/** A member can answer late once, and another agent can have the turn for a moment. */
export const drillPatience = { everyMs: 1_000, withinMs: 10_000 } as const;

/**
 * Checks the cluster in this agent's turn, so that no other member restarts or leaves meanwhile.
 * @param act runs at once after the check, still in the turn
 * @returns the other members
 * @throws Fault `UnsafeToStop`
 */
export function afterLastCheck(
  context: CommandContext,
  act: () => Promise<void> = async () => {},
): Promise<readonly OtherMember[]> {
  const { turns, identity } = context;
  async function attempt(): Promise<readonly OtherMember[] | string> {
    const taken = await turns.take<readonly OtherMember[] | string>('drill', async (turn) => {
      const others = await readOthers(context);
      if (typeof others === 'string') return { changed: false, result: others };
      turn.check();
      await act();
      return { changed: false, result: others };
    });
    return taken.busy === null ? taken.result : taken.busy;
  }
  const refusal = (reason: string) =>
    new Fault('UnsafeToStop', `the drill stopped before its failure on ${identity.instanceId}: ${reason}`);
  return poll(drillPatience, attempt, refusal);
}

/** Returns the other members, or why this one must not fail. */
async function readOthers(context: CommandContext): Promise<readonly OtherMember[] | string> {
  const { instanceId } = context.identity;
  const [view, runs] = await Promise.all([context.readClusterView('fresh'), readWhetherDrillRuns(context)]);
  if (runs !== true) return runs === false ? 'the drill has ended' : 'the lock cannot be read';
  if (view.state === null) return view.reason;
  const obstacle =
    whyNotStop('drill', toStopFacts(view, instanceId)) ?? (await context.interventions.readObstacle('drill'));
  return obstacle ?? listMembersBesides(instanceId, view.state);
}

/** Returns the members that have answered, except one. */
export function listMembersBesides(excluded: string, { members, peers }: ClusterState): readonly OtherMember[] {
  return members.flatMap((member) => {
    const peer = findPeer(peers, member);
    return member.name === excluded || peer === undefined ? [] : [{ name: member.name, address: peer.address }];
  });
}

/** Returns whether the command's drill holds the lock and renews its lease. */
export function readWhetherDrillRuns({ record, fencingToken, clock }: CommandContext): Promise<boolean | 'unknown'> {
  return record.read('lock').then(
    (lock) => lock?.isDrill === true && holdsLock(lock, fencingToken) && !isLapsedDrill(lock, clock.awsMs()),
    () => 'unknown',
  );
}
