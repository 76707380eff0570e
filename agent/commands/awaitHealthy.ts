import { setTimeout as sleep } from 'node:timers/promises';
import { Fault } from '#model/reports/faults.ts';
import { type AgentPhase, phaseText } from '#model/reports/phase.ts';
import { corruptText } from '#model/rules/restoredCluster.ts';
import { judge, type Observation } from '../duties/runtime/view/observe.ts';
import type { Log } from '../host/log.ts';
import type { Commands, HealthyMember } from '../protocol.ts';
import { createWaitLog } from './waitLog.ts';

export interface AwaitHealthyContext {
  readonly name: string;
  readonly log: Log;
  observe(): Promise<Observation>;
  phase(): { readonly phase: AgentPhase; readonly reason: string };
  /**
   * When the command was received, in milliseconds of the monotonic clock. The deadline starts then, also after a
   * restart of the agent.
   */
  readonly receivedAtMs: number;
  /** Extends a timeout by the time that etcd needs for this member's data: a new member fetches all of it. */
  withDataMs(timeoutMs: number): number;
}

const pollMs = 200;

/**
 * Waits until this member is healthy.
 * @throws Fault `MemberNotHealthy` at the deadline, with what was missing, or at once for restored data with the alarm
 * CORRUPT; `MemberCrashLooping` at once
 */
export async function awaitHealthy(
  input: Commands['awaitHealthy']['input'],
  context: AwaitHealthyContext,
): Promise<HealthyMember> {
  const expected = { version: input.etcdVersion, members: input.members };
  const logWait = createWaitLog(context.log);
  for (;;) {
    const observation = await context.observe();
    const { status, member } = observation;
    if (input.isRestored && status.alarms.includes('CORRUPT'))
      throw new Fault('MemberNotHealthy', `${context.name} has started, but ${corruptText}`);
    const health = judge(
      input.isRestored ? { ...observation, status: { ...status, alarms: [] } } : observation,
      expected,
    );
    if (health.verdict === 'healthy' && member !== null && member.id !== null) {
      return {
        member: context.name,
        memberId: member.id,
        clusterId: member.clusterId ?? '',
        etcdVersion: status.serverVersion ?? '',
        clusterVersion: status.clusterVersion,
        isLeader: member.isLeader,
        members: [...(status.members ?? [])].sort(),
        ...(status.alarms.includes('NOSPACE') && { hasNoSpace: true }),
        waitedMs: performance.now() - context.receivedAtMs,
      };
    }
    if (status.crashLooping) {
      throw new Fault(
        'MemberCrashLooping',
        `etcd on ${context.name} exits repeatedly; its log is /var/log/etcd/etcd.log or the journal of etcd.service`,
      );
    }
    const longestMs = context.withDataMs(input.timeoutMs);
    if (performance.now() - context.receivedAtMs >= longestMs)
      throw new Fault('MemberNotHealthy', describeTimeout(context, health, longestMs));
    if (health.verdict !== 'healthy') logWait(health.reasons.join('; '));
    await sleep(pollMs);
  }
}

function describeTimeout(context: AwaitHealthyContext, health: ReturnType<typeof judge>, timeoutMs: number): string {
  const { phase, reason } = context.phase();
  const reasons = health.verdict === 'healthy' ? [] : health.reasons;
  const state = phase === 'running' ? '' : `; the agent is ${phaseText[phase]}: ${reason}`;
  return `the member ${context.name} was not healthy within ${timeoutMs / 1000} s: ${reasons.join('; ')}${state}`;
}
