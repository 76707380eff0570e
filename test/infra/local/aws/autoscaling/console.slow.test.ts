/** The actions of the consoles of EC2 and Auto Scaling. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { paginateDescribeAutoScalingInstances } from '@aws-sdk/client-auto-scaling';
import { afterEach, beforeEach, expect, test } from '@jest/globals';
import { waitFor } from '../../../../jest/time.ts';
import { whole } from '../testAws.ts';
import { groupName, openSmallAws, type SmallAws } from './smallAws.ts';

let aws: SmallAws;
let id: string;
let request: { AutoScalingGroupName: string; InstanceIds: string[] };

const first = () => aws.localAws.services.ec2.instances()[0];
const desired = () => aws.localAws.services.autoscaling.group(groupName)?.desiredCapacity;

const expectStarts = (count: number) =>
  waitFor(() => {
    // The file is empty for a moment after it is created.
    const starts = readFileSync(join(aws.localAws.context.folder, 'instances', id, 'starts'), 'utf8');
    expect(starts.match(/\n/g) ?? []).toHaveLength(count);
  });

/** Waits for the first instance's state in EC2, and for the lifecycle states of the group. */
const expectStates = (inEc2: string, ...inGroup: readonly string[]) =>
  waitFor(async () => {
    const { AutoScalingInstances = [] } = await whole(paginateDescribeAutoScalingInstances, aws.autoscaling, {});
    expect([first()?.state, AutoScalingInstances.map((one) => one.LifecycleState).sort()]).toEqual([inEc2, inGroup]);
  });

beforeEach(async () => {
  aws = await openSmallAws(1);
  const hook = { LifecycleHookName: 'leave', LifecycleTransition: 'autoscaling:EC2_INSTANCE_TERMINATING' };
  aws.localAws.services.autoscaling.putHook(groupName, hook);
  await expectStates('running', 'InService');
  id = first()?.instanceId ?? '';
  request = { AutoScalingGroupName: groupName, InstanceIds: [id] };
  await expectStarts(1);
});
afterEach(() => aws.close());

test('a stopped instance is replaced, and can start with its disk until its hook ends', async () => {
  await aws.ec2.stopInstances({ InstanceIds: [id] });
  await expectStates('stopped', 'InService', 'Terminating:Wait');
  await aws.ec2.startInstances({ InstanceIds: [id] });
  await expectStarts(2);
  await aws.letLeave();
  await expectStates('terminated', 'InService');
  await expect(aws.ec2.startInstances({ InstanceIds: [id] })).rejects.toMatchObject({ name: 'IncorrectInstanceState' });
});

test('an instance on standby has no health check until it returns', async () => {
  await aws.autoscaling.enterStandby({ ...request, ShouldDecrementDesiredCapacity: true });
  await aws.ec2.stopInstances({ InstanceIds: [id] });
  await expectStates('stopped', 'Standby');
  expect(desired()).toBe(0);
  await aws.autoscaling.exitStandby(request);
  await expectStates('stopped', 'InService', 'Terminating:Wait');
});

test('a detached instance runs on, and the sizes of the group limit both directions', async () => {
  const resize = (MaxSize: number) =>
    aws.autoscaling.updateAutoScalingGroup({ AutoScalingGroupName: groupName, MinSize: 1, MaxSize });
  await resize(1);
  await expect(aws.autoscaling.detachInstances({ ...request, ShouldDecrementDesiredCapacity: true })).rejects.toThrow(
    'min size',
  );
  await aws.autoscaling.detachInstances({ ...request, ShouldDecrementDesiredCapacity: false });
  await expectStates('running', 'InService');
  expect(first()?.tags).toEqual({ part: 'one' });
  await expect(aws.autoscaling.exitStandby(request)).rejects.toThrow('not part of');
  await expect(aws.autoscaling.attachInstances(request)).rejects.toThrow('max size');
  await resize(2);
  await aws.autoscaling.attachInstances(request);
  await expectStates('running', 'InService', 'InService');
});

test('a dead host is running until its hook ends, and then stays in shutting-down', async () => {
  await aws.localAws.services.ec2.freeze(id, { unhealthyAtMs: Date.now() + 100, shutdownMs: 3_600_000 });
  await expectStates('running', 'InService', 'Terminating:Wait');
  await aws.letLeave();
  await expectStates('shutting-down', 'InService', 'Terminating:Proceed');
});
