/**
 * Restarts etcd on this instance without failed requests, for commands and duties: drains the member, hands over the
 * leadership, stops and starts etcd. All of this happens in one membership turn, so that two members never restart at
 * the same time.
 */

import { listClientAddresses } from '#model/dns/addresses.ts';
import type { KnownMember } from '#model/rules/knownMembers.ts';
import type { StopRequest } from '#model/rules/stopping.ts';
import type { Identity } from '../../clients/aws/identity.ts';
import type { EtcdMembership, EtcdMembershipOptions } from '../../clients/etcd/etcdMembership.ts';
import type { Clock } from '../../host/clock.ts';
import type { Log } from '../../host/log.ts';
import type { Draining } from '../dns/drain.ts';
import { handOver } from '../leadership/handOver.ts';
import type { Interventions } from '../runtime/interventions.ts';
import type { MembershipTurns, TurnInHand } from '../runtime/membershipTurns.ts';
import type { Supervisor } from '../runtime/supervise.ts';
import { type ClusterState, type ClusterView, isAlone } from '../runtime/view/clusterView.ts';

export interface RestartContext extends Pick<Draining, 'drain'> {
  readonly identity: Identity;
  readonly turns: Pick<MembershipTurns, 'take'>;
  readonly supervisor: Pick<Supervisor, 'version'>;
  readonly interventions: Interventions;
  readonly log: Log;
  readonly clock: Clock;
  readonly membership: (options: EtcdMembershipOptions) => EtcdMembership;
  /** Seconds that the etcd at an address has been running; null if it does not report them. */
  readonly uptimeSeconds: (address: string) => Promise<number | null>;
}

export type RestartStep =
  /** The member may restart. */
  | { readonly action: 'restart'; readonly stop: StopRequest }
  | { readonly action: 'handOver'; readonly to: readonly KnownMember[]; readonly stop: StopRequest }
  /** The member must not restart now. */
  | { readonly action: 'wait'; readonly reason: string };

export interface Restart {
  /** Purpose of the turn. */
  readonly purpose: string;
  /** What `status` shows beside the purpose of the stop. */
  readonly why?: string;
  /** Reads the state of the cluster and decides the next step. Called again after each wait. */
  readonly next: () => Promise<{ readonly view: ClusterView; readonly step: RestartStep }>;
  /** Stops and starts etcd. Work that takes longer renews the turn. */
  readonly restart: (turn: TurnInHand) => Promise<void>;
  /** Waits until this member is healthy or the deadline (monotonic clock) has passed. */
  readonly awaitHealthy: (deadlineMs: number) => Promise<void>;
  /** The latest end of the drain (monotonic clock), for a command with a timeout. */
  readonly drainUntilMs?: number;
}

export interface RestartProgress {
  /** Whether the leadership was handed over, or etcd rejected that. */
  handedOver: boolean;
  /** Whether the caller has to undrain the member. */
  drained: boolean;
  /** Milliseconds that all drains have taken. */
  drainMs?: number;
  /** Whether the turn was ever another member's, which may have been draining. */
  hasWaitedForTurn?: boolean;
}

/** Part of the turn's 30 s. */
const healthyInTurnMs = 10_000;
const renewEveryMs = 10_000;
/**
 * etcd transfers the leadership only to a member that its peers have been connected to for 5 s (etcdserver:
 * HealthInterval).
 */
const settledSeconds = 5;

/** Returns why the member was not restarted; null if it was. The caller undrains it once it is healthy. */
export async function restartMember(
  restart: Restart,
  progress: RestartProgress,
  context: RestartContext,
): Promise<string | null> {
  const taken = await context.turns.take(
    restart.purpose,
    async (turn) => ({ changed: false, result: await restartInTurn(restart, progress, turn, context) }),
    { drains: true },
  );
  if (taken.busy === null) return taken.result;
  progress.hasWaitedForTurn = true;
  return taken.busy;
}

/** Returns the caller's next step, or a wait if the operator's pause or a brake holds it back. */
export async function readNextStep(
  { next }: Pick<Restart, 'next'>,
  { interventions }: Pick<RestartContext, 'interventions'>,
): ReturnType<Restart['next']> {
  const { view, step } = await next();
  const reason = step.action === 'wait' ? null : await interventions.readObstacle(step.stop.purpose);
  return { view, step: reason === null ? step : { action: 'wait', reason } };
}

async function restartInTurn(
  plan: Restart,
  progress: RestartProgress,
  turn: TurnInHand,
  context: RestartContext,
): Promise<string | null> {
  const { restart, awaitHealthy, drainUntilMs, why } = plan;
  const next = () => readNextStep(plan, context);
  let { view, step } = await next();
  // A single member is not drained, since no other member can serve its clients.
  if (step.action !== 'wait' && view.state !== null && !isAlone(view)) {
    progress.drained = true;
    context.log('restart waits until clients use the other members');
    progress.drainMs = (progress.drainMs ?? 0) + (await drainInTurn(view.state, drainUntilMs, turn, context));
    ({ view, step } = await next());
  }
  if (step.action === 'handOver') {
    const reason = await handOverToSettled(step, progress, turn, context);
    if (reason !== null) return reason;
    ({ view, step } = await next());
  }
  if (step.action === 'wait') return step.reason;
  turn.check();
  const obstacle = await context.interventions.clearStop({ ...step.stop, why });
  if (obstacle !== null) return obstacle;
  await restart(turn);
  await awaitHealthy(context.clock.monotonicMs() + healthyInTurnMs);
  return null;
}

/** Renews the turn during the drain, and at its end. Returns its duration in milliseconds. */
async function drainInTurn(
  state: ClusterState,
  untilMs: number | undefined,
  turn: TurnInHand,
  { drain, clock }: RestartContext,
): Promise<number> {
  const beganAtMs = clock.monotonicMs();
  let renewedAtMs = beganAtMs;
  async function wait(ms: number): Promise<void> {
    // Before the pause: the calls since the last one may have waited for their deadlines.
    if (clock.monotonicMs() + ms - renewedAtMs >= renewEveryMs) {
      renewedAtMs = clock.monotonicMs();
      await turn.renew();
    }
    await clock.sleep(ms);
  }
  await drain(state, { wait, untilMs });
  await turn.renew();
  return clock.monotonicMs() - beganAtMs;
}

/** Waits and renews the turn. */
async function waitInTurn(waitMs: number, turn: TurnInHand, { clock }: RestartContext): Promise<void> {
  for (let leftMs = waitMs; leftMs > 0; leftMs -= renewEveryMs) {
    await clock.sleep(Math.min(leftMs, renewEveryMs));
    await turn.renew();
  }
}

/** Hands over to the member with the longest uptime. Returns why no member can take over yet; null otherwise. */
async function handOverToSettled(
  { to }: Extract<RestartStep, { action: 'handOver' }>,
  progress: RestartProgress,
  turn: TurnInHand,
  context: RestartContext,
): Promise<string | null> {
  const { identity, supervisor, uptimeSeconds } = context;
  const findLongestRunning = async () => {
    const uptimes = to.map(async ({ id, peerUrls }) => {
      const [address] = listClientAddresses({ peerUrls });
      return { id, seconds: (address === undefined ? null : await uptimeSeconds(address)) ?? 0 };
    });
    return (await Promise.all(uptimes)).toSorted((a, b) => b.seconds - a.seconds)[0];
  };
  let successor = await findLongestRunning();
  const missingSeconds = settledSeconds - (successor?.seconds ?? 0);
  if (missingSeconds > 0) {
    await waitInTurn(Math.ceil(missingSeconds * 1_000), turn, context);
    successor = await findLongestRunning();
  }
  if (successor === undefined || successor.seconds < settledSeconds)
    return 'no other member has been running for 5 s, so none can take over the leadership';
  progress.handedOver = true;
  const leader = { address: identity.address, version: supervisor.version ?? '' };
  await handOver({ leader, to: successor.id, move: 'handOver', why: 'its member restarts' }, context);
  return null;
}
