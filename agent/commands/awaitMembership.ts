/** Waits for membership changes of other instances. Polls this member's own list, which costs etcd no consensus. */

import { Fault } from '#model/reports/faults.ts';
import { ownProgram, toRun } from '#model/reports/wayOut.ts';
import { judge } from '../duties/runtime/view/observe.ts';
import { poll } from '../host/poll.ts';
import type { Commands, NewMember } from '../protocol.ts';
import type { AwaitHealthyContext } from './awaitHealthy.ts';
import { createWaitLog } from './waitLog.ts';

type Context = Omit<AwaitHealthyContext, 'phase'>;

const pollMs = 200;

/**
 * Waits until another voter is listed: it has started, and is no longer a learner.
 * @throws Fault `NoNewMember` at the deadline, with what this member lists
 */
export async function awaitNewMember(
  { knownMembers, timeoutMs }: Commands['awaitNewMember']['input'],
  context: Context,
): Promise<NewMember> {
  const logWait = createWaitLog(context.log);
  const withinMs = () => context.withDataMs(timeoutMs);
  const attempt = async (): Promise<NewMember | string> => {
    const { member, healthy } = await readMembers(context);
    const listed = member?.members ?? [];
    const newMember = listed.find(({ name, isLearner }) => name !== '' && !isLearner && !knownMembers.includes(name));
    if (healthy && newMember !== undefined)
      return { name: newMember.name, instanceId: newMember.name, waitedMs: waitedMs(context) };
    const underway = listed.filter(({ name }) => !knownMembers.includes(name)).map(describeMember);
    const others = underway.length === 0 ? 'no new member' : underway.join(', ');
    logWait(`${context.name} ${healthy ? `lists ${others}` : 'is not healthy itself'}`);
    return others;
  };
  const failure = (others: string) =>
    new Fault('NoNewMember', `no new member joined within ${withinMs() / 1000} s; ${context.name} lists ${others}`);
  return poll({ everyMs: pollMs, withinMs, sinceMs: context.receivedAtMs }, attempt, failure);
}

/**
 * Waits until a member has left.
 * @throws Fault `MemberNotGone` at the deadline
 */
export function awaitMemberGone(
  { name, timeoutMs }: Commands['awaitMemberGone']['input'],
  context: Context,
): Promise<Commands['awaitMemberGone']['result']> {
  const logWait = createWaitLog(context.log);
  const attempt = async () => {
    const { member, healthy } = await readMembers(context);
    if (healthy && member?.members.every((listed) => listed.name !== name))
      return { gone: name, waitedMs: waitedMs(context) };
    const reason = healthy ? `${context.name} still lists it` : `${context.name} is not healthy itself`;
    logWait(`the member ${name} has not left: ${reason}`);
    return reason;
  };
  // It compares the members' data before it leaves.
  const withinMs = context.withDataMs(timeoutMs);
  const failure = (why: string) =>
    new Fault('MemberNotGone', `the member ${name} did not leave within ${Math.round(withinMs / 1000)} s: ${why}`, {
      ways: [toRun('see what its removal waits for, instead of removing it by hand', ownProgram, 'status')],
    });
  return poll({ everyMs: pollMs, withinMs, sinceMs: context.receivedAtMs }, attempt, failure);
}

async function readMembers({ observe }: Context) {
  const observation = await observe();
  const healthy = judge(observation).verdict === 'healthy';
  return { member: observation.member, healthy };
}

/** Counts from when the command was received, also after a restart of the agent. */
function waitedMs({ receivedAtMs }: Context): number {
  return performance.now() - receivedAtMs;
}

function describeMember({
  id,
  name,
  isLearner,
}: {
  readonly id: string;
  readonly name: string;
  readonly isLearner: boolean;
}) {
  if (name === '') return `the member ${id}, which has not started`;
  return isLearner ? `${name}, still a learner` : name;
}
