import { expect, test, vi } from 'vitest';
import type { Aws } from '../../../../agent/clients/aws/aws.ts';
import { AwsCallError } from '../../../../agent/clients/aws/awsErrors.ts';
import { createInstances, NoSuchGroup } from '../../../../agent/clients/aws/group.ts';
import { parseXml } from '../../../../agent/clients/aws/xml.ts';
import { xml } from './wire.ts';

test('an instance is gone only if EC2 does not know its id, not after any other error', async () => {
  const refusing = (code: string) => {
    const query: Aws['query'] = () => Promise.reject(new AwsCallError(code, 'refused', 'ec2 DescribeInstances'));
    return createInstances({ query }, 'eu-west-1').byId('i-00000001');
  };
  expect(await refusing('InvalidInstanceID.NotFound')).toBeNull();
  await expect(refusing('RequestLimitExceeded')).rejects.toThrow('RequestLimitExceeded');
});

/** AWS returns these responses in order, and then repeats the last one. */
function answering(...bodies: string[]) {
  const query = vi.fn<Aws['query']>(async () => parseXml(`<r>${bodies.length > 1 ? bodies.shift() : bodies[0]}</r>`));
  return { query, ...createInstances({ query }, 'eu-west-1') };
}
const group = (...fields: string[]) =>
  xml('DescribeAutoScalingGroupsResult/AutoScalingGroups/member', xml('AutoScalingGroupName', 'g') + fields.join(''));
const page = (id: string, token = '') =>
  xml('reservationSet/item/instancesSet/item/instanceId', id) + xml('nextToken', token);

test('a group has a capacity, and is being deleted if it has a status', async () => {
  const capacity = xml('DesiredCapacity', '3');
  expect(await answering(group(capacity)).group('g')).toMatchObject({ desiredCapacity: 3, deleting: false });
  expect((await answering(group(capacity, xml('Status', 'Delete in progress'))).group('g')).deleting).toBe(true);
  await expect(answering(group(capacity)).group('other')).rejects.toThrow(NoSuchGroup);
});

test('a group and an instance are requested by name, and returned with all their fields', async () => {
  const member = xml('InstanceId', 'i-1') + xml('LifecycleState', 'Pending') + xml('AvailabilityZone', 'z');
  const suspended = xml('SuspendedProcesses/member/ProcessName', 'Launch');
  const state = xml('instanceState/name', 'running') + xml('placement/availabilityZone', 'z');
  const { query, ...instances } = answering(
    group(xml('DesiredCapacity', '0'), suspended, xml('Instances/member', member)),
    xml('reservationSet/item/instancesSet/item', xml('instanceId', 'i-1'), xml('privateIpAddress', 'a'), state),
  );
  expect(await instances.group('g')).toEqual({
    name: 'g',
    desiredCapacity: 0,
    deleting: false,
    suspendedProcesses: ['Launch'],
    instances: [{ instanceId: 'i-1', lifecycleState: 'Pending', zone: 'z' }],
  });
  expect(await instances.byId('i-1')).toEqual({ instanceId: 'i-1', state: 'running', address: 'a', zone: 'z' });
  expect(query.mock.calls).toEqual([
    ['autoscaling', 'eu-west-1', 'DescribeAutoScalingGroups', { 'AutoScalingGroupNames.member.1': 'g' }],
    ['ec2', 'eu-west-1', 'DescribeInstances', { 'InstanceId.1': 'i-1' }],
  ]);
});

test('an incomplete response means neither capacity 0 nor an instance that is gone', async () => {
  await expect(answering(group()).group('g')).rejects.toThrow('has no DesiredCapacity');
  await expect(answering(page('i-2')).byId('i-1')).rejects.toThrow('does not contain it');
  expect(await answering(page('i-1')).byId('i-1')).toMatchObject({ instanceId: 'i-1' });
});

test('instances are read from all pages, or not at all', async () => {
  const { withTag, query } = answering(page('i-1', 'next'), page('i-2'));
  expect(await withTag('k', 'v')).toMatchObject([{ instanceId: 'i-1' }, { instanceId: 'i-2' }]);
  const filter = { 'Filter.1.Name': 'tag:k', 'Filter.1.Value.1': 'v', MaxResults: '100' };
  expect(query.mock.calls.map((call) => call[3])).toEqual([filter, { ...filter, NextToken: 'next' }]);
  const endless = answering(page('i-1', 'next'));
  await expect(endless.withTag('k', 'v')).rejects.toThrow('has not ended after 20 pages');
  expect(endless.query).toHaveBeenCalledTimes(20);
});

test('a hook is renewed and completed for one instance, and only the named processes are resumed', async () => {
  const { query, ...instances } = answering('');
  await instances.renewLifecycleAction('g', 'hook', 'i-1');
  await instances.completeLifecycleAction('g', 'hook', 'i-1');
  await instances.resumeProcesses('g', ['AZRebalance']);
  const hook = { AutoScalingGroupName: 'g', LifecycleHookName: 'hook', InstanceId: 'i-1' };
  expect(query.mock.calls.map((call) => call.slice(2))).toEqual([
    ['RecordLifecycleActionHeartbeat', hook],
    ['CompleteLifecycleAction', { ...hook, LifecycleActionResult: 'CONTINUE' }],
    ['ResumeProcesses', { AutoScalingGroupName: 'g', 'ScalingProcesses.member.1': 'AZRebalance' }],
  ]);
});
