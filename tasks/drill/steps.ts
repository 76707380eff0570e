/** The tasks of Drill under the lock. Each can be repeated: an agent causes the failure of one drill only once. */
import { Fault } from '#model/reports/faults.ts';
import { freezeSeconds } from '#model/rules/drill.ts';
import type { Commands, drillCommands, WatchedDrill } from '../../agent/protocol.ts';
import { hasEnded } from '../aws/executions.ts';
import { findInstance, terminateWithoutShutdown } from '../aws/instances.ts';
import { audit } from '../aws/record.ts';
import { sendToAgent } from '../aws/runCommand.ts';
import { commandId } from '../executions/decide/commandIds.ts';
import { renewLease } from '../lock/lease.ts';
import type { Handler } from '../operations.ts';
import type { LockHolder } from '../sharedTasks.ts';
import { assessRepair } from './decide/drillReport.ts';
import type { Caused, DrillPlan } from './tasks.ts';

type OfDrill = LockHolder & { readonly plan: DrillPlan };

/** The witness measures this much longer than the repair may take: it begins before the failure, and is read with delays. */
const watchMarginSeconds = 600;
/** An agent repeats its checks for 10 s. With the 45 s of a last Run Command, this is less than the state's timeout. */
const commandWithinMs = 25_000;

export const watchDrill: Handler<'watchDrill'> = async (drill) => {
  const { member, witness, failure, limits } = drill.plan;
  await requireRunning(drill);
  const timeoutMs = (limits.fullStrength + watchMarginSeconds) * 1_000;
  return runCommand(drill, witness, 'watchDrill', { member, isReplaced: failure === 'terminate', timeoutMs });
};

export const killEtcd: Handler<'killEtcd'> = async (drill) => {
  await requireRunning(drill);
  return audited(drill, await runCommand(drill, drill.plan.member, 'killEtcd', {}));
};

export const freezeMember: Handler<'freezeMember'> = async (drill) => {
  const { member, seconds = freezeSeconds.usual, limits } = drill.plan;
  await requireRunning(drill);
  const input = { seconds, writeGapMs: limits.writeGap * 1_000 };
  return audited(drill, await runCommand(drill, member, 'freezeMember', input));
};

export const terminateLeader: Handler<'terminateLeader'> = async (drill) => {
  const { member } = drill.plan;
  await requireRunning(drill);
  const found = await findInstance(member);
  if (found === null) throw new Fault('DrillInterrupted', `EC2 no longer knows the instance ${member}`);
  // Otherwise an earlier attempt of this task has terminated it.
  if (found.instance.state === 'running') {
    await runCommand(drill, member, 'confirmQuorum', {}, Date.now());
    await terminateWithoutShutdown(found.region, member);
  }
  return audited(drill, { causedAt: new Date().toISOString() });
};

export const measureRepair: Handler<'measureRepair'> = async (drill) => {
  const { plan, caused } = drill;
  await requireRunning(drill);
  const watched = await readWitness(drill);
  if (plan.failure !== 'freeze' || !watched.fullStrength.hasEnded) return assessRepair({ plan, ...caused, watched });
  // The agent answers again, and knows whether the freeze had its full length. The witness is read after it.
  const { caused: noted } = await runCommand(drill, plan.member, 'describeDrill', {}, Date.now());
  return assessRepair({ plan, ...caused, freeze: noted?.freeze, watched: await readWitness(drill) });
};

/** @throws Fault `GuaranteeMissed` or `DrillInterrupted` */
export const judgeDrill: Handler<'judgeDrill'> = async ({ report: { verdict, failure, member, problems } }) => {
  if (verdict === 'passed') return { passed: true };
  const drill = `the drill "${failure}" on ${member}`;
  if (verdict === 'missed') throw new Fault('GuaranteeMissed', `${drill} missed a guarantee: ${problems.join('; ')}`);
  throw new Fault('DrillInterrupted', `${drill} proves nothing: ${problems.join('; ')}`);
};

/**
 * Renews the lease. A stopped drill still has the lock, but its last task must cause no failure.
 * @throws Fault `LockHeld` or `DrillInterrupted`
 */
async function requireRunning(holder: LockHolder): Promise<void> {
  if (await hasEnded(holder.execution)) throw new Fault('DrillInterrupted', `${holder.execution} has ended`);
  await renewLease(holder);
}

async function readWitness(drill: OfDrill): Promise<WatchedDrill> {
  const { witness } = drill.plan;
  const { watched } = await runCommand(drill, witness, 'describeDrill', {}, Date.now()).catch(async (error: Error) => {
    if ((await findInstance(witness))?.instance.state === 'running') throw error;
    throw new Fault('DrillInterrupted', `the instance ${witness}, whose agent measured the drill, has failed too`);
  });
  if (watched !== null) return watched;
  throw new Fault('DrillInterrupted', `the agent of ${witness} no longer measures the drill: it may have restarted`);
}

/**
 * Returns the result of a command. No task token is used: a frozen agent sends no heartbeats.
 * @param attempt an agent answers the same attempt with its first outcome
 * @throws Fault of the command, or `InstanceNotReachable` if it has not ended yet, so that the state repeats it
 */
async function runCommand<Name extends keyof typeof drillCommands>(
  { execution, token }: LockHolder,
  instanceId: string,
  command: Name,
  input: Commands[Name]['input'],
  attempt = 1,
): Promise<Commands[Name]['result']> {
  const id = commandId(execution, command, instanceId, attempt);
  // The agent answers after 8 s at the latest, also if the command still runs.
  for (const deadline = Date.now() + commandWithinMs; Date.now() < deadline;) {
    const { outcome } = (await sendToAgent(instanceId, { command, id, input, fencingToken: token })).entry;
    if (outcome.status === 'succeeded') return outcome.result as Commands[Name]['result'];
    if (outcome.status === 'failed') throw new Fault(outcome.fault, outcome.cause, outcome.facts);
  }
  throw new Fault('InstanceNotReachable', `the agent of ${instanceId} has not finished the command ${id}`);
}

async function audited({ execution, token, plan }: OfDrill, { causedAt }: Caused): Promise<Caused> {
  const what = `failure "${plan.failure}" caused on ${plan.member}`;
  await audit({ at: causedAt, who: execution, what, why: 'Drill' }, `drill-${token}`);
  return { causedAt };
}
