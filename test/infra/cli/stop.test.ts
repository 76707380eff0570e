/** `--stop`, against the state machines and the DynamoDB table of the local AWS. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeEach, expect, jest, test } from '@jest/globals';
import { parentField } from '../../../tasks/input/machineInput.ts';
import { machineInputs } from '../../../tasks/inputs.ts';
import { stubVariable } from '../../environment.ts';
import { newFolder } from '../../folders.ts';
import { mockFunctionsOf } from '../../jest/mocks.ts';
import { deny, describedExecution, localAws, record, useLocalCluster } from '../../tasks/localCluster.ts';
import { healthy } from './status/healthy.ts';

await mockFunctionsOf(import.meta.resolve('../../../infra/cli/status/read/readStatus.ts'));
const { readStatus } = await import('../../../infra/cli/status/read/readStatus.ts');
const { runCommand } = await import('./terminal.ts');

useLocalCluster();

const prefix = 'arn:aws:states:eu-west-1:123456789012';
const arnOf = (machine: string, name: string) => `${prefix}:execution:etcd-etcd-${machine}:${name}`;

interface Execution {
  status: string;
  readonly input: object;
  readonly nested?: string | undefined;
  /** After its stop, it is described as running this many more times. */
  lags: number;
}

let executions: Map<string, Execution>;
let stops: string[];

function add(machine: string, name: string, input: object = {}, more: Partial<Execution> = {}): string {
  executions.set(arnOf(machine, name), { status: 'RUNNING', input, lags: 0, ...more });
  return arnOf(machine, name);
}

function hold(holder: string, purpose: string, more: object = {}): Promise<void> {
  const lock = { cluster: 'etcd', item: 'lock', token: 5, holder, purpose, ...more } as const;
  jest.mocked(readStatus).mockResolvedValue({ ...healthy, lock, holderEnded: true });
  return record({ lock });
}

beforeEach(() => {
  [executions, stops] = [new Map(), []];
  Object.assign(localAws.services.states.operations, {
    ListExecutions: ({ stateMachineArn = '' }) => ({
      executions: [...executions]
        .filter(([arn, { status }]) => status === 'RUNNING' && arn.includes(`${stateMachineArn.split(':').at(-1)}:`))
        .map(([arn]) => ({ ...describedExecution(arn, 'RUNNING'), name: arn.split(':').at(-1) })),
    }),
    DescribeExecution({ executionArn = '' }) {
      const execution = executions.get(executionArn) as Execution;
      const status = execution.status !== 'RUNNING' && execution.lags-- > 0 ? 'RUNNING' : execution.status;
      return { ...describedExecution(executionArn, status), input: JSON.stringify(execution.input) };
    },
    GetExecutionHistory({ executionArn = '' }) {
      const output = JSON.stringify({ ExecutionArn: executions.get(executionArn)?.nested });
      const taskSubmittedEventDetails = { resourceType: 'states', resource: 'startExecution.sync:2', output };
      return { events: [{ id: 1, timestamp: new Date(), type: 'TaskSubmitted', taskSubmittedEventDetails }] };
    },
    StopExecution({ executionArn = '' }) {
      stops.push(executionArn);
      (executions.get(executionArn) as Execution).status = 'ABORTED';
      return { stopDate: new Date() };
    },
  });
  const folder = newFolder();
  const { endpoint: awsEndpoint, credentials, context } = localAws;
  const machines = Object.keys(machineInputs).map((name) => [`${name}Arn`, `${prefix}:stateMachine:etcd-etcd-${name}`]);
  const names = { ClusterName: 'etcd', TableName: 'etcd-etcd', GroupName: 'etcd-etcd', DocumentName: 'agent' };
  const outputs = { ...names, ...Object.fromEntries(machines) };
  writeFileSync(
    join(folder, 'endpoints.json'),
    JSON.stringify({ awsEndpoint, credentials, region: context.region, outputs }),
  );
  stubVariable('ETCD_APPLIANCE_DATA', folder);
});

const run = (line: string) => runCommand(line, 'pipe');

test('it stops the holder of the lock and its hop, waits for the end, and shows the ways out', async () => {
  add('RollingUpgrade', 'dry-run', { dryRun: true });
  add('RollingUpgrade', 'second');
  const nested = add('UpgradeHop', 'hop');
  const holder = add('RollingUpgrade', 'first', {}, { nested, lags: 1 });
  await hold(holder, 'RollingUpgrade');
  const { code, text, lastLine } = await run('upgrade --stop');
  expect([code, stops, lastLine]).toEqual([
    0,
    [holder, nested],
    expect.stringMatching(/^Stopped: .*first.* holds the lock/),
  ]);
  expect(text).toMatch(/To continue, run one of To .*: npx etcd-appliance upgrade --data \S+ --abandon/);
});

test('with --json, it prints the executions and the ways out', async () => {
  const holder = add('RotateInstances', 'first');
  await hold(holder, 'RotateInstances');
  const { stopped, lockKept, waysOut } = JSON.parse((await run('rotate --stop --json')).stdout);
  expect([stopped, lockKept]).toEqual([[holder], true]);
  expect(waysOut).toContainEqual(expect.objectContaining({ command: expect.stringContaining(' unlock ') }));
});

test('after a halt, it stops only a hop that is left', async () => {
  const nested = add('UpgradeHop', 'hop');
  await hold(add('RollingUpgrade', 'first', {}, { nested, status: 'ABORTED' }), 'RollingUpgrade');
  expect((await run('upgrade --stop')).lastLine).toMatch(/^Stopped: a nested/);
  expect((await run('upgrade --stop')).lastLine).toMatch(/^Nothing to do: .* holds the lock/);
  expect(stops).toEqual([nested]);
});

test('it leaves another operation and a dry run alone, and names the commands that stop them', async () => {
  add('RotateInstances', 'plan', { dryRun: true });
  await hold(add('RotateCertificateAuthority', 'first'), 'RotateCertificateAuthority');
  const { code, text, lastLine } = await run('rotate --stop');
  expect([code, stops, lastLine]).toEqual([0, [], "Nothing to do: 'rotate instances' is not running."]);
  expect(text).toMatch(/rotate ca --data \S+ --stop .*rotate instances --data \S+ --stop --watch plan/);
});

test('of several executions without the lock, the operator names one', async () => {
  const [, second] = ['first', 'second'].map((name) => add('RestoreKeys', name));
  const { code, stderr } = await run('restore --stop');
  expect([code, stops, stderr]).toEqual([1, [], expect.stringMatching(/--watch first.*--watch second.*Refused/s)]);
  expect([(await run('restore --stop --watch second')).code, stops]).toEqual([0, [second]]);
  expect((await run('restore --stop --watch second')).stderr).toMatch(/Nothing to do: .*ABORTED/);
});

test('commands that share a state machine stop their own executions', async () => {
  add('TestRestore', 'nightly');
  const backup = add('TestRestore', 'now', { backup: true });
  await run('backup --stop');
  expect(stops).toEqual([backup]);
});

test('a stopped drill does not count as a halt', async () => {
  await hold(add('Drill', 'first', { failure: 'freeze' }), 'Drill', { isDrill: true });
  expect((await run('drill freeze --stop')).lastLine).toBe('Stopped: the execution first.');
});

test('after a step of Maintenance, it waits for Maintenance, and names the command that enables the windows', async () => {
  const parent = add('Maintenance', 'window', {}, { status: 'FAILED', lags: 1 });
  const step = add('RollingUpgrade', 'maintenance-1', { [parentField]: parent });
  await record({ 'maintenance-runs': { working: [], stop: { at: '2026-01-01T00:00:00.000Z', what: 'stopped' } } });
  const { text } = await run('upgrade --stop');
  expect([stops, executions.get(parent)?.lags]).toEqual([[step], -1]);
  expect(text).toMatch(/windows stay stopped.* npx etcd-appliance maintain /);
});

test('maintain --stop also stops its step, and shows the ways out of that', async () => {
  const nested = add('RollingUpgrade', 'maintenance-1');
  const window = add('Maintenance', 'window', {}, { nested });
  await hold(nested, 'RollingUpgrade');
  expect((await run('maintain --stop')).text).toContain('--abandon');
  expect(stops).toEqual([window, nested]);
});

test('it stops an operation while DynamoDB fails', async () => {
  const execution = add('RecoverCluster', 'first');
  deny('dynamodb');
  expect([(await run('recover --stop')).code, stops]).toEqual([0, [execution]]);
});

test('it fails if the stop is denied', async () => {
  add('RecoverCluster', 'first');
  deny('states', 'StopExecution');
  await expect(run('recover --stop')).rejects.toThrow(/denied/);
});
