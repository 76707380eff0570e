import { beforeAll, beforeEach, expect, jest } from '@jest/globals';
import type { FaultName } from '#model/reports/faults.ts';
import type { GroupMember, ScalingProcess } from '../../../infra/local/aws/autoscaling/group.ts';
import type { LocalRegion } from '../../../infra/local/aws/localAws.ts';
import { type Documents, documents } from '../../../infra/local/aws/wire/documents.ts';
import type { Checks } from '../../../infra/local/aws/wire/service.ts';
import { handler as adoptionHandler } from '../../../tasks/adoption/index.ts';
import { operations, type TaskName, type Tasks } from '../../../tasks/operations.ts';
import { handler as regionsHandler } from '../../../tasks/regions/index.ts';
import { handler as rotationHandler } from '../../../tasks/rotation/index.ts';
import type { TaskEvent } from '../../../tasks/steps/dispatch.ts';
import { handler as tlsHandler } from '../../../tasks/tls/index.ts';
import { handler as upgradeHandler } from '../../../tasks/upgrade/index.ts';
import { answerCommands, setAgents } from '../../fakes/agents.ts';
import { pass, skipPauses } from '../../fakes/time.ts';
import { type GitHub, useGitHub } from '../../releases/gitHub.ts';
import { rethrowExplained } from '../explained.ts';
import { describedExecution, items, localAws, record, useLocalCluster } from '../localCluster.ts';
import { createGroup } from '../localTasks.ts';

export const [home, second] = ['eu-west-1', 'eu-north-1'];
export const three = ['i-1', 'i-2', 'i-3'];
/** Returns the ARN of an execution. Step Functions reports its name as its status, and `own` as running. */
export const executionThat = (is: string) => `arn:aws:states:${home}:123456789012:execution:etcd-Operation:${is}`;
export const held = { execution: executionThat('own'), token: 3, leaseSeconds: 60 };
/** Requests that change something, in their order, since the start of the last task. */
export const changes: string[] = [];
/** What the functions have logged. */
export const logged: string[] = [];

const functions = [
  ['rotation', rotationHandler],
  ['regions', regionsHandler],
  ['upgrade', upgradeHandler],
  ['adoption', adoptionHandler],
  ['tls', tlsHandler],
] as const;
const regions = new Map<string, LocalRegion>();
const races: { readonly operation: string; left: number; readonly work: () => unknown }[] = [];
const regionOf = (name: string) => regions.get(name) as LocalRegion;
const instanceTables = new Map<string, Documents<GroupMember>>();
const instancesIn = (region: string) => instanceTables.get(region) as Documents<GroupMember>;

export let gitHub: GitHub;

export function useObservedCluster(): void {
  gitHub = useGitHub();
  useLocalCluster({ BUCKET: 'etcd-test', MEMBER_HEALTHY_TIMEOUT_SECONDS: '900', AWS_MAX_ATTEMPTS: '1' });
  beforeAll(async () => {
    allowShortIds();
    localAws.services.s3.store.createBucket('etcd-test');
    const secondRegion = await localAws.region(second);
    createGroup(secondRegion, 0);
    answerCommands(secondRegion);
    for (const name of [home, second]) prepare(await localAws.region(name));
  });
  beforeEach(() => {
    // Every pause takes this long, so that a task gives up after a few queries of the agents.
    skipPauses(() => pass(21_000));
    process.env.REGIONS = home;
    for (const list of [changes, logged, races]) list.length = 0;
    setGroup(three);
    setAgents();
    for (const version of ['3.5.34', '3.5.35', '3.5.36', '3.5.99', '3.6.17']) gitHub.publish(version);
    jest.spyOn(process.stdout, 'write').mockImplementation((line) => logged.push(String(line)) > 0);
  });
}

/** These tests share the instances i-1, i-2, ... with those of the decisions. SSM's model wants ids of 8 digits. */
function allowShortIds(): void {
  const checks = localAws.context.checks as Checks;
  const { request } = checks;
  const lengthened = (input: unknown) =>
    JSON.parse(JSON.stringify(input).replace(/"i-(\d+)"/g, (_, digits) => `"i-${digits.padStart(8, '0')}"`));
  checks.request = (service, operation, input) =>
    request(service, operation, service === 'ssm' ? lengthened(input) : input);
}

function prepare(region: LocalRegion): void {
  const { autoscaling, dynamodb, states } = region.services;
  regions.set(region.name, region);
  instanceTables.set(region.name, documents(region.context.database, 'autoscaling_instances'));
  const LifecycleTransition = 'autoscaling:EC2_INSTANCE_TERMINATING';
  autoscaling.putHook('etcd-etcd', { LifecycleHookName: 'leave', LifecycleTransition });
  const DescribeExecution = ({ executionArn = '' }) =>
    describedExecution(executionArn, executionArn.replace(/:own$/, ':RUNNING').split(':').at(-1));
  Object.assign(states.operations, { DescribeExecution });
  for (const [name, operation] of Object.entries(autoscaling.operations)) {
    const observed: typeof operation = async (input, caller) => {
      await race(name);
      const what = input.InstanceId ?? input.DesiredCapacity ?? region.name;
      if (!name.startsWith('Describe')) changes.push(`${name.replace('InAutoScalingGroup', '')} ${what}`);
      return operation(input, caller);
    };
    Object.assign(autoscaling.operations, { [name]: observed });
  }
  const { handle } = dynamodb;
  dynamodb.handle = async (request, ...more) => {
    await race(String(request.headers['x-amz-target']).replace(/.*\./, ''));
    const body: Buffer[] = [];
    request
      .on('data', (part) => body.push(part))
      .on('end', () => {
        const { Item, Key, ConsistentRead, UpdateExpression } = JSON.parse(Buffer.concat(body).toString());
        if (Item) changes.push(Item.what ? `audit: ${Item.what.S}` : `write ${Item.item.S}`);
        // Fails every test of the changes.
        if (Key && !UpdateExpression && !ConsistentRead) changes.push(`stale read of ${Key.item.S}`);
      });
    return handle(request, ...more);
  };
}

/** Runs `work` just before AWS handles the nth request of an operation. */
export function before(operation: string, nth: number, work: () => unknown): void {
  races.push({ operation, left: nth, work });
}

async function race(operation: string): Promise<void> {
  for (const one of races) if (one.operation === operation && --one.left === 0) await one.work();
}

/** Writes items of the record. Unless `lock` is given, the execution of `held` has it. */
export function given(named: Readonly<Record<string, object | null>> = {}): Promise<void> {
  const all = Object.entries({ lock: { holder: held.execution, token: 3 }, ...named });
  return record(Object.fromEntries(all.filter(([, fields]) => fields !== null)));
}

/** Returns the item with exactly this name; null if the record has none. */
export async function stored(name: string): Promise<Record<string, unknown> | null> {
  return (await items(name)).find(({ item }) => item === name) ?? null;
}

export interface GroupSettings {
  readonly region?: string;
  /** Default: the number of instances. */
  readonly desired?: number;
  readonly maxSize?: number;
  readonly suspended?: readonly ScalingProcess[];
}

/**
 * Sets a group.
 * @param instances ids, followed by the lifecycle state unless that is `InService`, and by the health
 */
export function setGroup(instances: readonly string[], settings: GroupSettings = {}): void {
  const { region = home, desired: desiredCapacity = instances.length, maxSize = 6, suspended = [] } = settings;
  if (region === second) process.env.REGIONS = `${home},${second}`;
  const suspendedProcesses = suspended.map((name) => ({ name, reason: '' }));
  regionOf(region).services.autoscaling.updateGroup('etcd-etcd', { desiredCapacity, maxSize, suspendedProcesses });
  const table = instancesIn(region);
  for (const { instanceId } of table.all()) table.delete(instanceId);
  for (const [instanceId = '', lifecycleState = 'InService', health = 'Healthy'] of instances.map((one) =>
    one.split(' '),
  )) {
    const instance = { instanceId, group: 'etcd-etcd', zone: `${region}a`, health, launchTemplate: {} };
    table.put(instanceId, { ...instance, lifecycleState } as GroupMember);
  }
}

export function groupIn(region = home) {
  const group = regionOf(region).services.autoscaling.group('etcd-etcd');
  return { desired: group?.desiredCapacity, suspended: group?.suspendedProcesses?.map(({ name }) => name) };
}

/** Lets a request fail with an error that the SDK does not retry. */
export function refuse(service: string, operation: string, code = 'Refused', region?: string) {
  const error = { kind: 'error', code, statusCode: 400, message: 'refused by AWS' } as const;
  return localAws.services.disturbances.add({ ...error, service, operation, ...(region && { region }) });
}

/** Runs a task in the function of its operation, as the holder of the lock. The input only needs what it uses. */
export function run<Name extends TaskName>(
  task: Name,
  input: object = {},
  { operation, ...caller }: Partial<TaskEvent> & { operation?: keyof typeof operations } = {},
): Promise<Tasks[Name]['output']> {
  const [, handler] =
    functions.find(([name]) => (operation ? name === operation : task in operations[name])) ?? functions[0];
  changes.length = 0;
  const event = { task, input: { ...held, ...input }, state: 'State', redrives: 0, execution: held.execution };
  return handler({ ...event, ...caller }).catch(rethrowExplained) as Promise<Tasks[Name]['output']>;
}

/** Runs a task, and again a second later: it must return the same, and only renew the lease. */
export async function runTwice<Name extends TaskName>(task: Name, input: object = {}, again = ['write lock']) {
  const output = await run(task, input);
  const first = [...changes];
  pass(1_000);
  expect(await run(task, input)).toEqual(output);
  expect(changes).toEqual(again);
  return { output, changes: first };
}

export function fails(task: Promise<unknown>, name: FaultName | 'Error' | 'Refused', message = '') {
  return expect(task).rejects.toMatchObject({ name, message: expect.stringContaining(message) });
}
