/** Operates the cluster of the selftest through AWS's APIs alone, because the operator cannot reach its VPC. */
import { randomUUID } from 'node:crypto';
import { type HistoryEvent, SFNClient, StartExecutionCommand } from '@aws-sdk/client-sfn';
import type { Heading } from '#model/reports/codes.ts';
import { readGroups } from '../../../tasks/aws/group.ts';
import type { Ended } from '../executions/follow.ts';
import { followNested } from '../executions/nested.ts';
import { type Outputs, output } from '../shared/outputs.ts';
import type { InstanceFacts, StatusFacts } from '../status/facts.ts';
import { statusText } from '../status/print/plainText.ts';
import { problemsOf } from '../status/problems/findProblems.ts';
import { readStatus } from '../status/read/readStatus.ts';
import { patient } from './account.ts';
import type { Belief } from './beliefs.ts';
import { members, type Plan } from './plan.ts';
import { type Progress, pauses, until } from './progress.ts';

/** Keys with their values, in an object of the bucket. */
export interface Keys {
  readonly prefix: string;
  readonly object: string;
  /** Time of the upload by AWS's clock, in whole seconds. The operator's clock can be wrong. */
  readonly at: Date;
}

/** The cluster, and what the steps so far have found out. */
export interface Cluster extends Progress {
  readonly plan: Plan;
  readonly outputs: Outputs;
  /** The image with which the home region has begun, if that is not the newest one. */
  readonly earlierImage: string | null;
  /** Adds a sample in milliseconds to the report, and returns it. */
  measure(belief: Belief, ms: number): number;
  /** Problems that a failed step has left. They do not fail the later steps too. */
  readonly knownProblems: Set<Heading>;
  /** Empty until ClusterBootstrap has succeeded. */
  firstInstances: readonly string[];
  /** Keys that every later step must keep. Null unless they were written. */
  firstKeys: Keys | null;
}

export const states = new SFNClient(patient);

/** Covers the replacement of an instance: Auto Scaling's health check, the boot, and six minutes until Run Command knows it. */
const repairMinutes = 20;

/** Starts a state machine, and returns the ARN of the execution. */
export async function start(cluster: Cluster, machine: string, request: object): Promise<string> {
  cluster.signal.throwIfAborted();
  // With a name, a request that the SDK repeats starts no second execution.
  const named = { name: `selftest-${randomUUID()}`, input: JSON.stringify(request) };
  const stateMachineArn = output(cluster.outputs, `${machine}Arn`);
  const { executionArn = '' } = await states.send(new StartExecutionCommand({ stateMachineArn, ...named }));
  return executionArn;
}

/** Starts a state machine, and waits for its success. */
export async function operate(cluster: Cluster, machine: string, request: object): Promise<void> {
  await awaitSuccess(cluster, await start(cluster, machine, request));
}

type SeeEvent = (event: HistoryEvent) => void;

/** @param see gets every event, also those of nested executions */
export function awaitEnd(progress: Progress, executionArn: string, see?: SeeEvent): Promise<Ended> {
  const pause = pauses(progress, 60);
  return followNested(
    states,
    executionArn,
    (event) => {
      if (event.type === 'TaskStateEntered') progress.say(`${event.stateEnteredEventDetails?.name}`);
      see?.(event);
    },
    () => pause(`the execution ${executionArn} has not ended`),
  );
}

/** @throws Error with the execution and its cause in the message, and the name of its error as `cause` */
export async function awaitSuccess(progress: Progress, executionArn: string, see?: SeeEvent): Promise<void> {
  const { status, error, cause } = await awaitEnd(progress, executionArn, see);
  if (status !== 'SUCCEEDED')
    throw new Error(`the execution ${executionArn} ended with ${error ?? status}: ${cause ?? 'no cause'}`, {
      cause: error,
    });
}

/** Returns the instances that are in service in any region. */
export async function readMemberIds(): Promise<readonly string[]> {
  const instances = (await readGroups()).flatMap((group) => group.instances);
  return instances.flatMap(({ instanceId, lifecycleState }) => (lifecycleState === 'InService' ? [instanceId] : []));
}

/** Waits until all members are healthy, and `status` has no new problem. Returns their instances. */
export async function awaitHealthy(cluster: Cluster): Promise<readonly InstanceFacts[]> {
  let instances: readonly InstanceFacts[] = [];
  await until(cluster, repairMinutes, async () => {
    const facts = await readStatus(cluster.outputs);
    ({ instances } = facts.group);
    return problemsOf(facts).find(({ heading }) => !cluster.knownProblems.has(heading))?.text ?? weaknessOf(facts);
  });
  return instances;
}

/**
 * Waits after a failed step until another operation is safe, and notes the problems that remain.
 * @throws Error with the reason if none is
 */
export async function awaitSafety(cluster: Cluster): Promise<void> {
  await until(cluster, repairMinutes, async () => {
    const facts = await readStatus(cluster.outputs);
    const { lock, holderEnded, unread } = facts;
    if (holderEnded) throw new Error(`the halted ${lock?.purpose} holds the lock`);
    if (unread[0] !== undefined) return `${unread[0].service} does not answer`;
    const danger = lock?.holder === undefined ? weaknessOf(facts) : `${lock.purpose} is still running`;
    if (danger === null) for (const { heading } of problemsOf(facts)) cluster.knownProblems.add(heading);
    return danger;
  });
}

/** Returns null if the cluster has exactly its members, and all are healthy. */
function weaknessOf({ group: { instances } }: StatusFacts): string | null {
  const healthy = instances.filter(({ agent }) => agent?.health.verdict === 'healthy');
  if (healthy.length === members && instances.length === members) return null;
  return `${healthy.length} of ${instances.length} instances are healthy members, and ${members} are expected`;
}

/** Returns the output of the command `status`. */
export async function readStatusText({ outputs }: Cluster): Promise<string> {
  const facts = await readStatus(outputs);
  return statusText(facts, problemsOf(facts));
}
