import { Fault } from '#model/reports/faults.ts';
import { type AgentPhase, phaseText } from '#model/reports/phase.ts';
import { corruptText } from '#model/rules/restoredCluster.ts';
import { judge, type Observation } from '../duties/runtime/view/observe.ts';
import type { Log } from '../host/log.ts';
import { poll } from '../host/poll.ts';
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
  const withinMs = () => context.withDataMs(input.timeoutMs);
  const attempt = async (): Promise<HealthyMember | string> => {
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
    const reasons = health.verdict === 'healthy' ? '' : health.reasons.join('; ');
    if (reasons !== '') logWait(reasons);
    return reasons;
  };
  const failure = (reasons: string) => new Fault('MemberNotHealthy', describeTimeout(context, reasons, withinMs()));
  return poll({ everyMs: pollMs, withinMs, sinceMs: context.receivedAtMs }, attempt, failure);
}

function describeTimeout(context: AwaitHealthyContext, reasons: string, timeoutMs: number): string {
  const { phase, reason } = context.phase();
  const state = phase === 'running' ? '' : `; the agent is ${phaseText[phase]}: ${reason}`;
  return `the member ${context.name} was not healthy within ${timeoutMs / 1000} s: ${reasons}${state}`;
}
