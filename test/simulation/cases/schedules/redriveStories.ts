/** What a redrive does to each state machine. */
import { expect } from 'expect';
import { latestPatch } from '#model/versions/minors.ts';
import { withoutPosition } from '../../../../workflows/states/stateNames.ts';
import { starterOf } from '../../../cluster/support/executions.ts';
import { publishImage } from '../../../cluster/support/maintenance.ts';
import { clearLock, lockOf } from '../../../cluster/support/record.ts';
import { createOperator, expectRefusal, type Interruption, redriveAtEachState, topOf } from './redriveSteps.ts';
import type { Scenario, Story } from './scenario.ts';
import { hostsOf } from './scene.ts';
import { converged, failureOf } from './waits.ts';

/** A redrive skips the rest of a member's states. So each kind of state is stopped once, at the first member that enters it. */
const kindOf = (state: string): string => `${withoutPosition(state)} ${state.includes('(after')}`;

/** Returns a story in which nothing but redrives completes the operation of a scenario. */
export function stopsAtEachState(scenario: Scenario, how: Interruption): Story {
  return async ({ scene }) => {
    const first = hostsOf(scene).map(({ instanceId }) => instanceId);
    const tasks = await redriveAtEachState(scene, scenario, how, kindOf);
    expect([...tasks]).toEqual(expect.arrayContaining(['takeLock', 'takeLockAgain', 'releaseLock']));
    if (how === 'before') expect([...tasks]).toContain('awaitHealthyCluster');
    expect((await lockOf(scene.cluster))?.holder).toBeUndefined();
    expect(scenario.reached?.(await converged(scene), first, scene.cluster)).toBe(true);
  };
}

/** Returns the scenario with a stop before a task, and a refused redrive. The runbook then completes the operation. */
export function withRefusedRedrive({ starts: _, ...scenario }: Scenario, task: string): Scenario {
  const { machine, request } = scenario;
  const story: Story = async (stage) => {
    await scenario.story?.(stage);
    const operator = createOperator(stage.scene);
    const event = await operator.interrupted(machine, request, task, 'before');
    if (event.parent !== undefined) await expectRefusal(operator, event.execution, topOf(event));
    await expectRefusal(operator, topOf(event), 'start a new execution');
  };
  return { ...scenario, story, detours: [], hasDryRun: false, hasInstantDns: true };
}

/** The machines that leave nothing to complete. */
export const othersAreRefused: Story = async ({ scene }) => {
  const operator = createOperator(scene);
  for (const [machine, request, task] of [
    ['ClusterBootstrap', { cluster: 'etcd' }, 'markCreated'],
    ['TestRestore', {}, 'testRestore'],
    ['RestoreKeys', { prefix: 'client/', put: true }, 'readKeys'],
    ['Drill', { failure: 'terminate' }, 'terminateLeader'],
  ] as const) {
    const { execution } = await operator.interrupted(machine, request, task, 'before');
    await expectRefusal(operator, execution, 'start a new execution');
  }
};

/** Maintenance is stopped in a step, which its redrive starts again. */
export const maintenanceIsRefused: Story = async ({ scene }) => {
  publishImage(scene.cluster.localAws);
  const operator = createOperator(scene);
  const execution = await starterOf('Maintenance')(scene.cluster, {});
  operator.interrupts = ({ task }) => (task === 'planRotation' ? 'before' : null);
  operator.stopsInstead = execution;
  expect(await failureOf(scene, execution)).toMatch(/^ABORTED/);
  operator.interrupts = () => null;
  await expectRefusal(operator, execution, 'start a new execution');
};

/** An upgrade is stopped, and halts. Other executions take its lock, or an operator frees it. */
export const upgradeIsInterrupted: Story = async ({ scene }) => {
  const operator = createOperator(scene);
  const upgrade = (input: object, how: Interruption) =>
    operator.interrupted('RollingUpgrade', input, 'upgradeMember', how);
  const request = { to: latestPatch('3.6') };

  const stopped = await upgrade(request, 'before');
  await expectRefusal(operator, stopped.execution, `it is a step of ${topOf(stopped)}`);
  const resumed = await upgrade({ action: 'resume' }, 'fails');
  expect(await operator.redrive(resumed.execution)).toContain(topOf(resumed));
  await expectRefusal(operator, topOf(stopped), `${topOf(resumed)} holds the operation lock`);
  await clearLock(scene.cluster);
  expect(await operator.redrive(topOf(resumed))).toMatch(/^FAILED Redriven .*holds no operation lock/);

  const halted = topOf(await upgrade(request, 'fails'));
  operator.interrupts = ({ task }) => (task === 'planUpgrade' ? 'fails' : null);
  expect(await operator.redrive(halted)).toMatch(
    /^FAILED Detour Halted.*Redrive.* a detour .*The operation lock stays held/,
  );
  operator.interrupts = () => null;
  expect(await operator.redrive(halted)).toBeNull();
  expect((await converged(scene)).map(({ etcd }) => etcd.version)).toEqual(Array(3).fill(request.to));
};

/** A rotation is stopped before it terminates an instance, and another one halts and is redriven meanwhile. */
export const rotationIsOvertaken: Story = async ({ scene }) => {
  const operator = createOperator(scene);
  const request = { reason: 'simulation', instances: [hostsOf(scene)[0]?.instanceId] };
  const stopped = await operator.interrupted('RotateInstances', request, 'terminateInstance', 'before');
  const halted = await operator.interrupted('RotateInstances', request, 'restoreGroup', 'fails');
  expect(await operator.redrive(halted.execution)).toBeNull();
  await expectRefusal(operator, stopped.execution, 'holds no operation lock');
};
