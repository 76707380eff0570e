/** What an operator sees in the Step Functions console. The definitions run in the local AWS, with scripted tasks. */
import { describe, expect, test } from '@jest/globals';
import { Fault } from '#model/reports/faults.ts';
import type { MachineName } from '../../infra/cdk/operations/machines.ts';
import { parseSettings } from '../../infra/cdk/settings/settings.ts';
import { createAllMachines, resolveDefinition } from '../../infra/manual/definitions.ts';
import { explain, toFailure } from '../../tasks/executions/decide/explainError.ts';
import { internalMachines, machineInputs } from '../../tasks/inputs.ts';
import type { Caught } from '../../tasks/sharedTasks.ts';
import type { TaskEvent } from '../../tasks/steps/dispatch.ts';
import { hopName, plainHop } from '../../tasks/upgrade/decide/hop.ts';
import { refusedStates } from '../../workflows/states/stateNames.ts';
import { functionArn, openStates } from '../infra/local/aws/stepfunctions/fixture.ts';
import { onTestFinished } from '../jest/lifecycle.ts';
import { definitionOf, machineNames } from './definitions.ts';

/** Runs a machine. Its tasks succeed, except for one. */
function run(machine: MachineName, input: unknown, failing = '', error = new Error('failed')) {
  const lambda = ({ task, input }: TaskEvent): unknown => {
    if (task === failing) throw error;
    if (task === 'halt') return states.call('SendTaskFailure', input as object);
    if (task !== 'explainFailure') return { dryRun: false, token: 1, continues: false, pauseBetweenMembersSeconds: 0 };
    return {
      ...explain(toFailure((input as { failure: Caught }).failure)),
      summary: 'Halted.',
      actions: 'action resume',
    };
  };
  const states = openStates(
    Object.fromEntries(
      ['upgrade', 'bootstrap'].flatMap((name) => [
        [name, lambda],
        [functionArn(name), lambda],
      ]),
    ),
  );
  onTestFinished(states.stop);
  return states.run(definitionOf(machine), input);
}

test.each(Object.entries(machineInputs))('%s shows an example that it accepts', (machine, { refusal }) => {
  const { Comment, StartAt, States } = definitionOf(machine as MachineName);
  for (const text of [Comment, States[StartAt]?.Comment])
    expect(refusal(JSON.parse(text?.split('Example input: ')[1] ?? ''))).toBeNull();
});

test("the migration's example adds the second region of its own cluster", () => {
  const regions = [
    { region: 'eu-central-1', members: 3 },
    { region: 'eu-north-1', members: 0 },
  ];
  const { Comment } = JSON.parse(resolveDefinition(createAllMachines(parseSettings({ regions })).MultiregionMigration));
  expect(JSON.parse(Comment.split('Example input: ')[1])).toMatchObject({ addRegion: 'eu-north-1' });
});

describe.each(Object.entries(internalMachines))('%s', (machine, outer) => {
  test.each([{ Comment: 'Insert your JSON here' }, { to: '3.6.17' }, 'text'])(
    'started with %j names its starter',
    async (input) => {
      const cause = expect.stringContaining(`Start ${outer}`);
      expect(await run(machine as MachineName, input)).toMatchObject({
        status: 'FAILED',
        error: 'InvalidInput',
        cause,
      });
    },
  );
});

test.each([
  ['RollingUpgrade', 'checkUpgrade', 'InvalidInput', false],
  ['RollingUpgrade', 'planUpgrade', 'UpgradeNotPossible', false],
  ['RollingUpgrade', 'takeLock', 'LockHeld', false],
  ['RollingUpgrade', 'takeLock', 'PreflightFailed', true],
  ['RollingUpgrade', 'beginUpgrade', 'InvalidInput', true],
  ['ClusterBootstrap', 'checkRequest', 'InvalidInput', false],
  ['ClusterBootstrap', 'checkRequest', 'PreflightFailed', true],
  ['ClusterBootstrap', 'readClusterRecord', 'InvalidInput', true],
  ['ClusterBootstrap', 'readClusterRecord', 'PreflightFailed', false],
] as const)('%s fails at %s with %s; its alarm counts that: %s', async (machine, task, fault, counts) => {
  const { status, error, path } = await run(machine, {}, task, new Fault(fault, 'because'));
  expect([status, error, path.at(-1) !== refusedStates[machine]]).toEqual(['FAILED', fault, counts]);
});

test.each(Object.entries(refusedStates))(
  'only the refusals of %s are subtracted from its failures',
  (machine, state) => {
    expect(machineNames.filter((name) => state in definitionOf(name).States)).toEqual([machine]);
  },
);

test('the name of a hop says what it does, and is short enough to add a UUID', () => {
  expect(hopName(plainHop('minor', '3.5.36', '3.6.17'), 1, 2)).toBe('3_5_36-to-3_6_17-hop-1-of-2');
  expect(hopName(plainHop('downgrade', '3.10.100+build', '3.10.100'), 10, 10)).toMatch(/^[\w-]{43}$/);
});
