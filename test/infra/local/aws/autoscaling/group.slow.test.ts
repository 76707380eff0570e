import { describe, expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import {
  type Group,
  type GroupMember,
  type LifecycleState,
  nextSteps,
  scalingProcesses,
  zoneToFill,
} from '../../../../../infra/local/aws/autoscaling/group.ts';
import { predictableHabits } from '../../../../../infra/local/aws/autoscaling/habits.ts';
import { forAll } from '../../../../forAll.ts';

const zones = ['a', 'b', 'c'];

function groupOf(desiredCapacity: number, deleting = false): Group {
  return {
    name: 'etcd',
    arn: 'arn',
    minSize: 0,
    maxSize: 9,
    desiredCapacity,
    subnets: zones.map((zone) => ({ zone, subnetId: `subnet-${zone}`, vpcId: 'vpc' })),
    launchTemplate: { id: 'lt', name: 'etcd', version: '1' },
    tags: {},
    deleting,
  };
}

function member(instanceId: string, zone: string, changes: Partial<GroupMember> = {}): GroupMember {
  const launchTemplate = { id: 'lt', name: 'etcd', version: '1' };
  return {
    instanceId,
    group: 'etcd',
    zone,
    lifecycleState: 'InService',
    health: 'Healthy',
    instanceType: 'm6i.large',
    launchTemplate,
    ...changes,
  };
}

describe('nextSteps', () => {
  test('an empty group of three launches one instance in each zone', () => {
    expect(nextSteps(groupOf(3), [])).toEqual({ terminate: [], launch: ['a', 'b', 'c'] });
  });

  test('a tie can go to any zone, but no launch goes to a fuller one', () => {
    const habits = { ...predictableHabits, breakTie: (tied: readonly string[]) => tied.at(-1) };
    expect(nextSteps(groupOf(4), [], habits).launch).toEqual(['c', 'b', 'a', 'c']);
  });

  test('a zone without capacity gets no launch and no rebalancing', () => {
    const habits = { ...predictableHabits, zonesWithoutCapacity: ['c'] };
    expect(nextSteps(groupOf(3), [], habits).launch).toEqual(['a', 'b', 'a']);
    expect(zoneToFill(groupOf(3), [member('1', 'b'), member('2', 'a'), member('3', 'a')], habits)).toBeNull();
    expect(nextSteps(groupOf(3), [], { ...habits, zonesWithoutCapacity: zones }).launch).toEqual([]);
  });

  test('a lost instance is replaced in its zone', () => {
    const members = [member('1', 'a'), member('2', 'b', { lifecycleState: 'Terminating' }), member('3', 'c')];
    expect(nextSteps(groupOf(3), members)).toEqual({ terminate: [], launch: ['b'] });
  });

  test('an unhealthy instance is terminated and replaced', () => {
    const members = [member('1', 'a'), member('2', 'b', { health: 'Unhealthy' }), member('3', 'c')];
    const next = nextSteps(groupOf(3), members);
    expect(next.terminate.map(({ instanceId }) => instanceId)).toEqual(['2']);
    expect(next.launch).toEqual(['b']);
  });

  test('a surplus instance is terminated in the fullest zone, oldest first', () => {
    const members = [member('1', 'a'), member('2', 'a'), member('3', 'b')];
    expect(nextSteps(groupOf(2), members).terminate).toEqual([{ instanceId: '1', cause: 'the desired capacity is 2' }]);
  });

  test('a rebalancing terminates an instance of the fullest zone once its new one is in service', () => {
    const members = [member('1', 'b'), member('2', 'a'), member('3', 'a')];
    expect(zoneToFill(groupOf(3), members)).toBe('c');
    expect(
      zoneToFill({ ...groupOf(3), suspendedProcesses: [{ name: 'AZRebalance', reason: '' }] }, members),
    ).toBeNull();
    const terminated = (lifecycleState: LifecycleState) =>
      nextSteps(groupOf(3), [...members, member('4', 'c', { lifecycleState, rebalances: true })]).terminate;
    expect(terminated('Pending')).toEqual([]);
    expect(terminated('InService')).toMatchObject([{ instanceId: '2' }]);
  });

  test('a deleted group terminates all instances, also with suspended processes', () => {
    const suspendedProcesses = scalingProcesses.map((name) => ({ name, reason: 'a test' }));
    const members = [member('1', 'a'), member('2', 'b')];
    expect(nextSteps({ ...groupOf(1, true), suspendedProcesses }, members).terminate).toHaveLength(2);
  });

  const states: LifecycleState[] = ['Pending', 'InService'];
  const notLive: LifecycleState[] = ['Terminating', 'Terminating:Wait', 'Terminating:Proceed'];
  const someMember = fc.record({
    zone: fc.constantFrom(...zones),
    unhealthy: fc.boolean(),
    lifecycleState: fc.constantFrom(...states, ...notLive),
  });
  const someGroup = fc.record({
    desired: fc.integer({ min: 0, max: 9 }),
    suspended: fc.subarray([...scalingProcesses]),
    seeds: fc.array(someMember, { maxLength: 9 }),
  });

  test('a group reaches its capacity, as far as its processes are not suspended', () => {
    forAll(someGroup, ({ desired, suspended, seeds }) => {
      const members = seeds.map(({ zone, unhealthy, lifecycleState }, index) =>
        member(String(index), zone, { health: unhealthy ? 'Unhealthy' : 'Healthy', lifecycleState }),
      );
      const suspendedProcesses = suspended.map((name) => ({ name, reason: 'a test' }));
      const { terminate, launch } = nextSteps({ ...groupOf(desired), suspendedProcesses }, members);
      const live = members.filter(({ lifecycleState }) => states.includes(lifecycleState));
      const liveIds = live.map(({ instanceId }) => instanceId);
      expect(liveIds).toEqual(expect.arrayContaining(terminate.map(({ instanceId }) => instanceId)));
      const after = live.length - terminate.length + launch.length;
      if (suspended.includes('Terminate')) expect(terminate).toEqual([]);
      else expect(after).toBeLessThanOrEqual(desired);
      if (suspended.includes('Launch')) expect(launch).toEqual([]);
      else expect(after).toBeGreaterThanOrEqual(desired);
    });
  });
});
