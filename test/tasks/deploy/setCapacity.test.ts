/** Which sizes a deployment gives to the group, and when a new stack fails for lack of instances. */
import { expect, test } from '@jest/globals';
import { handler } from '../../../tasks/deploy/setCapacity.ts';
import {
  answer,
  awsError,
  changes,
  eventOf,
  groupWith,
  home,
  inputsOf,
  recordWith,
  second,
  useScriptedAws,
} from '../scriptedAws.ts';

useScriptedAws();

const properties = { Members: '3', MinSize: '3', MaxSize: '4', MembersBefore: '5' };
const sizes = (MinSize: number, MaxSize: number, DesiredCapacity?: number) => [
  { AutoScalingGroupName: 'members', MinSize, MaxSize, DesiredCapacity },
];
const updateFrom = (Members: string) => eventOf('Update', properties, { OldResourceProperties: { Members } });

test.each([
  ['a cluster that is switched off', 0, updateFrom('3'), sizes(0, 4)],
  ['a running rotation', 4, updateFrom('3'), sizes(3, 4)],
  ['a group that an operator has enlarged', 6, updateFrom('3'), sizes(3, 7)],
  ['other members', 5, updateFrom('5'), sizes(3, 4, 3)],
])('the sizes for %s', async (_what, live, event, expected) => {
  answer({ DescribeAutoScalingGroups: groupWith(live) });
  await handler(event);
  expect(inputsOf('UpdateAutoScalingGroup')).toEqual(expected);
});

const lockOf = (purpose: string) => ({ lock: { holder: 'execution', purpose } });
const rotationOf = (desiredCapacity: number) => ({ ...lockOf('RotateInstances'), rotation: { desiredCapacity } });
const migration = { ...lockOf('MultiregionMigration'), regions: { home, second, to: { home: 3, second: 0 } } };

test.each([
  ['its own change', { Members: '5', MembersBefore: '3' }, 5, {}, sizes(3, 4, 3)],
  ['no migration', { Members: '4', MembersBefore: '4' }, 4, {}, sizes(3, 5, 4)],
  ['only its own change after a migration', { Members: '7', MembersBefore: '5' }, 7, {}, sizes(3, 6, 5)],
  ['the start of a cluster that was off', { Members: '5', MembersBefore: '0' }, 5, {}, sizes(0, 4, 0)],
  ['a change that the preflight has not noted', { Members: '5', MembersBefore: 'none' }, 5, {}, sizes(3, 4, 3)],
  ['no later change', { Members: '5', MembersBefore: '3' }, 2, {}, sizes(2, 4)],
  ['nothing under an upgrade', { Members: '5', MembersBefore: '3' }, 5, lockOf('RollingUpgrade'), sizes(3, 6)],
  ['nothing under a rotation', { Members: '1', MembersBefore: '3' }, 2, rotationOf(1), sizes(1, 4)],
])('a rollback undoes %s', async (_what, OldResourceProperties, live, items, expected) => {
  const DescribeStacks = { Stacks: [{ StackStatus: 'UPDATE_ROLLBACK_IN_PROGRESS' }] };
  answer({ DescribeAutoScalingGroups: groupWith(live), DescribeStacks, ...recordWith(items) });
  await handler(eventOf('Update', properties, { OldResourceProperties }));
  expect(inputsOf('UpdateAutoScalingGroup')).toEqual(expected);
});

test.each([
  ['a rotation its additional instance', 4, rotationOf(3), '5', sizes(3, 4)],
  ['a rotation of a larger group its room', 4, rotationOf(4), '3', sizes(3, 5)],
  ['a migration its remaining moves', 2, migration, '2', sizes(2, 4)],
])('a deployment leaves %s', async (_what, live, items, before, expected) => {
  answer({ DescribeAutoScalingGroups: groupWith(live), ...recordWith(items) });
  await handler(updateFrom(before));
  expect(inputsOf('UpdateAutoScalingGroup')).toEqual(expected);
});

test('other members fail the deployment if an operation has begun since the preflight', async () => {
  answer({ DescribeAutoScalingGroups: groupWith(5), ...recordWith(lockOf('RollingUpgrade')) });
  await expect(handler(updateFrom('5'))).rejects.toThrow('RollingUpgrade');
  expect(changes()).toEqual([]);
});

test.each([
  ['an update with the same members', '3', 'UPDATE_IN_PROGRESS'],
  ['a rollback', '5', 'UPDATE_ROLLBACK_IN_PROGRESS'],
])('without the record, %s succeeds and keeps the capacity', async (_what, before, StackStatus) => {
  const DescribeStacks = { Stacks: [{ StackStatus }] };
  answer({ DescribeAutoScalingGroups: groupWith(5), DescribeStacks, GetItem: awsError('InternalServerError') });
  await handler(updateFrom(before));
  expect(inputsOf('UpdateAutoScalingGroup')).toEqual(sizes(3, 6));
});

test('the deletion changes nothing', async () => {
  await handler(eventOf('Delete', properties));
  expect(changes()).toEqual([]);
});

const serving = (count: number) => groupWith(3, ...Array(count).fill({ LifecycleState: 'InService' }));
const failed = (StatusMessage: string) => ({ StatusCode: 'Failed', StatusMessage, EndTime: new Date() });
const [launched, launching] = [{ StatusCode: 'Successful', EndTime: new Date() }, { StatusCode: 'InProgress' }];

test.each([
  ['waits for its instances after a passing failure', [1, 2, 3], [failed('no capacity')], 'created'],
  ['leaves slow instances to ClusterBootstrap', [2], [launching, launched, failed('no capacity')], 'created'],
  ['fails if the launches keep failing', [2], [launching, failed('no capacity')], '2 of 3 instances: no capacity'],
  ['fails at once for a quota', [2, 3], [failed('vCPU limit of 5')], '2 of 3 instances: vCPU limit of 5'],
])('a new stack %s', async (_what, counts, Activities, outcome) => {
  answer({ DescribeAutoScalingGroups: counts.map(serving), DescribeScalingActivities: { Activities } });
  expect(await handler(eventOf('Create', properties)).then(() => 'created', String)).toContain(outcome);
  expect(inputsOf('UpdateAutoScalingGroup')).toEqual(sizes(3, 4, 3));
});
