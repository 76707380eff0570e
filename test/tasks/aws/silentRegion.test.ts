/** The tasks of a cluster in three regions, one of which does not answer. */
import { marshall } from '@aws-sdk/util-dynamodb';
import { beforeEach, expect, test } from '@jest/globals';
import { readGroups, suspendProcesses, terminateInstance } from '../../../tasks/aws/group.ts';
import { describeImages } from '../../../tasks/aws/images.ts';
import { findInstance, terminateWithoutShutdown } from '../../../tasks/aws/instances.ts';
import { placedInstances } from '../../../tasks/aws/instanceTypes.ts';
import { deleteRoute } from '../../../tasks/aws/networks.ts';
import { runDocument } from '../../../tasks/aws/runCommand.ts';
import type { MemberReport } from '../../../tasks/cluster/decide/memberReports.ts';
import { readHaltFacts } from '../../../tasks/halts/haltFacts.ts';
import { requireSilentRegion, whyOldClusterMayContinue } from '../../../tasks/recovery/cluster/unfencedRegions.ts';
import { regionInput } from '../../../tasks/regions/decide/regionRequest.ts';
import { stubVariable } from '../../environment.ts';
import { partly } from '../../partly.ts';
import { answer, awsError, groupWith, home, recordWith, requests, second, useScriptedAws } from '../scriptedAws.ts';

const third = 'eu-west-3';
useScriptedAws();
beforeEach(() => void stubVariable('REGIONS', [home, second, third].join()));

function failIn(failing: string, error: string): void {
  answer({
    DescribeAutoScalingGroups: (_: object, region: string) => (region === failing ? awsError(error) : groupWith(1)),
  });
}

test.each([second, third])('a failure names the silent %s, which is not needed once it is given up', async (silent) => {
  failIn(silent, 'TimeoutError');
  await expect(readGroups()).rejects.toMatchObject({
    message: expect.stringMatching(`^${silent} does not answer`),
    facts: { code: 'region-not-answering' },
  });
  answer(recordWith({ 'given-up': { regions: [silent] } }));
  expect((await readGroups()).map(({ region }) => region)).toEqual([home, silent === second ? third : second]);
});

test.each(['AccessDenied', 'Throttling'])('a region that answers with %s is not silent', async (name) => {
  failIn(second, name);
  await expect(readGroups()).rejects.toMatchObject({ name });
});

test.each<[string, () => Promise<unknown>]>([
  ['SuspendProcesses', () => suspendProcesses(third, ['Launch'])],
  ['TerminateInstanceInAutoScalingGroup', () => terminateInstance(third, 'i-3')],
  ['TerminateInstances', () => terminateWithoutShutdown(third, 'i-3')],
  ['DescribeImages', () => describeImages(third, ['ami-1'])],
  ['DescribeInstances', () => placedInstances(third, 'etcd')],
  ['DeleteRoute', () => deleteRoute(third, 'rtb-1', '10.0.0.0/24')],
])('a failure of %s names the silent region', async (operation, call) => {
  answer({ [operation]: awsError('TimeoutError') });
  await expect(call()).rejects.toThrow(`${third} does not answer`);
});

test('an instance in the third region is reached while the second region hangs', async () => {
  const hangInSecond = (inThird: object, atHome: object) => (_: object, region: string) =>
    region === second ? new Promise(() => {}) : region === third ? inThird : atHome;
  answer({
    DescribeAutoScalingGroups: hangInSecond(groupWith(1, { InstanceId: 'i-3' }), groupWith(0)),
    DescribeInstances: hangInSecond(
      { Reservations: [{ Instances: [{ InstanceId: 'i-3' }] }] },
      awsError('InvalidInstanceID.NotFound'),
    ),
    GetCommandInvocation: { Status: 'Success' },
  });
  expect(await findInstance('i-3')).toMatchObject({ region: third });
  await runDocument('i-3', { DocumentName: 'query' });
  expect(requests).toContainEqual(['SendCommand', third, expect.anything()]);
});

test('a recovery does not give up a region that answers because another one is silent', async () => {
  answer({
    DescribeAutoScalingGroups: groupWith(1),
    DescribeInstances: (_: object, region: string) => (region === third ? awsError('TimeoutError') : {}),
  });
  await expect(requireSilentRegion(second)).rejects.toThrow(`${second} answers`);
  await expect(requireSilentRegion(third)).resolves.toBeUndefined();
});

test('a recovery counts the voters of all regions that are given up, also by a change that the survivor has missed', async () => {
  const members = ['i-1', 'i-2', 'i-3', 'i-4'].map((name) => ({ name }));
  const reports = [partly<MemberReport>({ instanceId: 'i-1', description: { member: { members } } })];
  answer(
    recordWith({
      'given-up': { regions: [third] },
      'started#i-3': { zone: `${second}a` },
      'started#i-4': { zone: `${third}a` },
    }),
  );
  expect(await whyOldClusterMayContinue(reports, second)).toBeNull();
  answer({ Query: { Items: [marshall({ event: 'membership', before: [], after: ['a i-1', 'c i-3', 'd i-4'] })] } });
  expect((await whyOldClusterMayContinue(reports, second))?.text).toContain('could be a quorum');
});

test.each([{ action: 'resume' }, { addRegion: second, homeMembers: 2, secondMembers: 1 }])(
  'giveUp is refused with %j',
  (input) => {
    expect(() => regionInput.read({ ...input, giveUp: true })).toThrow(/giveUp.*needs.*leaveRegion/);
  },
);

test.each([
  ['TimeoutError', 'InvalidInstanceId', [third]],
  ['AccessDenied', 'TimeoutError', [third]],
  ['AccessDenied', 'InvalidInstanceId', undefined],
])('if EC2 of a region fails with %s, and Run Command with %s, a halt names %j as silent', async (ec2, ssm, silent) => {
  answer({
    ...recordWith({ settings: { regions: [home, second, third].map((region) => ({ region, members: 1 })) } }),
    DescribeAutoScalingGroups: (_: object, region: string) =>
      region === third ? groupWith(1, { InstanceId: 'i-3', LifecycleState: 'InService' }) : groupWith(0),
    DescribeInstances: (_: object, region: string) => (region === third ? awsError(ec2) : {}),
    SendCommand: awsError(ssm),
  });
  const { silence } = await readHaltFacts(partly({ purpose: 'RollingUpgrade', token: 1 }), 'explanation');
  expect(silence?.regions).toEqual(silent);
});
