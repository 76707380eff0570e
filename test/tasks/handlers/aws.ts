/** The calls of AWS that tasks share: conditions of writes, and which errors are answers. */
import { expect, jest, test } from '@jest/globals';
import type { BootstrapRecord } from '#model/record/record.ts';
import { documents } from '../../../infra/local/aws/wire/documents.ts';
import { readAuthority, replaceAuthority } from '../../../tasks/aws/authorityRecord.ts';
import { countRequest } from '../../../tasks/aws/certificateRecord.ts';
import { stopExecutions } from '../../../tasks/aws/executions.ts';
import { onceGranted } from '../../../tasks/aws/granted.ts';
import { readGroups } from '../../../tasks/aws/group.ts';
import { vpcsOfZone } from '../../../tasks/aws/hostedZones.ts';
import { clusterInstances, findInstance, terminateInstances } from '../../../tasks/aws/instances.ts';
import { deleteKey, publicKeyOf } from '../../../tasks/aws/keys.ts';
import { emptyBucket, listKeys, putObject } from '../../../tasks/aws/objects.ts';
import { deleteParameter } from '../../../tasks/aws/parameters.ts';
import {
  endBackup,
  isDeleted,
  isNeverCreated,
  readItem,
  replaceBootstrap,
  replaceDormant,
  writeBootstrapOnce,
  writeCreatedOnce,
} from '../../../tasks/aws/record.ts';
import { readSecurity } from '../../../tasks/aws/securityGroups.ts';
import { skipTimers } from '../../fakes/time.ts';
import { takeViolations } from '../../strictAws.ts';
import { localAws } from '../localCluster.ts';
import { changes, fails, given, home, refuse, run, second, setGroup, stored } from './runTask.ts';

async function putInstance(region: string, instanceId: string, state: string, cluster = process.env.CLUSTER) {
  const instance = { instanceId, state, instanceType: 'm7g.medium', launchedAt: new Date().toISOString() };
  const more = { address: `10.0.0.${instanceId.at(-1)}`, tags: { 'etcd-appliance:cluster': cluster } };
  const { context } = await localAws.region(region);
  documents<object>(context.database, 'ec2_instances').put(instanceId, { ...instance, ...more, securityGroupIds: [] });
}

export function awsTests(): void {
  test.each<[string, string, string, () => Promise<unknown>, unknown]>([
    ['ec2', 'DescribeInstances', 'InvalidInstanceID.NotFound', () => findInstance('i-1'), null],
    ['route53', 'GetHostedZone', 'NoSuchHostedZone', () => vpcsOfZone('Z1'), null],
    ['states', 'ListExecutions', 'StateMachineDoesNotExist', () => stopExecutions('arn', ''), undefined],
    ['ssm', 'DeleteParameter', 'ParameterNotFound', () => deleteParameter(home, 'name'), undefined],
    ['kms', 'ScheduleKeyDeletion', 'KMSInvalidStateException', () => deleteKey('key'), undefined],
  ])('of the errors of %s %s, only %s is an answer', async (service, operation, code, call, answer) => {
    const refusal = refuse(service, operation);
    await fails(call(), 'Refused');
    refusal.remove();
    refuse(service, operation, code);
    expect(await call()).toBe(answer);
  });

  test.each([
    [[], 'does not exist in eu-west-1'],
    [[{ MinSize: 0, MaxSize: 6 }], 'lacks its capacity'],
    [[{ MinSize: 0, DesiredCapacity: 3 }], 'lacks its capacity'],
    [[{ MaxSize: 6, DesiredCapacity: 3 }], 'lacks its capacity'],
  ])('the response %j is not taken for an empty group', async (AutoScalingGroups, message) => {
    const { operations } = localAws.services.autoscaling;
    jest.spyOn(operations, 'DescribeAutoScalingGroups').mockReturnValue({ AutoScalingGroups });
    await fails(readGroups(), 'Error', message);
    // These responses are incomplete on purpose.
    takeViolations();
  });

  test('the instances of the cluster include known ones that the list omits, but no terminated ones', async () => {
    setGroup([], { region: second });
    const [listed, terminated, omitted, unknown] = ['i-00000001', 'i-00000002', 'i-00000003', 'i-00000004'] as const;
    await putInstance(home, listed, 'stopped');
    await putInstance(home, terminated, 'terminated');
    await putInstance(second, omitted, 'running', 'untagged');
    expect(await clusterInstances([listed, terminated, omitted, omitted, unknown, 'foreign'])).toEqual([
      { instanceId: listed, region: home, state: 'stopped' },
      { instanceId: omitted, region: second, state: 'running' },
    ]);
    const refusal = refuse('ec2', 'DescribeInstances', 'Refused', home);
    expect(await findInstance(omitted)).toMatchObject({ region: second });
    await fails(clusterInstances(), 'Refused');
    refusal.remove();
    jest.spyOn(localAws.services.ec2.operations, 'DescribeInstances').mockReturnValue({ Reservations: [] });
    await fails(findInstance(listed), 'Error', `does not return the state of ${listed}`);
  });

  test('instances are terminated in their own region only', async () => {
    setGroup([], { region: second });
    const { operations } = (await localAws.region(second)).services.ec2;
    const terminate = jest.spyOn(operations, 'TerminateInstances').mockReturnValue({});
    refuse('ec2', 'TerminateInstances', 'Refused', home);
    await terminateInstances([{ instanceId: 'i-8', region: second, state: 'running' }]);
    expect(terminate.mock.calls).toEqual([[{ InstanceIds: ['i-8'] }, expect.anything()]]);
  });

  test('round trips are measured once each region has an instance in service with an address', async () => {
    await Promise.all([putInstance(home, 'i-1', 'running'), putInstance(second, 'i-8', 'running')]);
    setGroup(['i-8 Pending', 'i-9'], { region: second });
    await fails(run('chooseMeasuringInstances'), 'InstanceNotReachable', `in service yet in ${second} (`);
    setGroup(['i-8'], { region: second });
    expect((await run('chooseMeasuringInstances')).instances).toMatchObject([
      { instanceId: 'i-1', addresses: ['10.0.0.8'] },
      { instanceId: 'i-8', addresses: ['10.0.0.1'] },
    ]);
  });

  test('the security groups of the template and of the instances are read, each set once', async () => {
    const answer = (name: string, output: object) =>
      jest.spyOn(localAws.services.ec2.operations, name).mockReturnValue(output);
    const LaunchTemplateData = { SecurityGroupIds: ['sg-1', 'sg-gone'] };
    answer('DescribeLaunchTemplateVersions', { LaunchTemplateVersions: [{ LaunchTemplateData }] });
    const sets = [['sg-gone', 'sg-1'], ['sg-1'], []];
    const Instances = sets.map((ids) => ({ SecurityGroups: ids.map((GroupId) => ({ GroupId })) }));
    answer('DescribeInstances', { Reservations: [{ Instances }] });
    const IpPermissions = [{ IpProtocol: '-1', IpRanges: [{ CidrIp: '10.0.0.0/8' }] }];
    answer('DescribeSecurityGroups', { SecurityGroups: [{ GroupId: 'sg-1', IpPermissions }] });
    const inbound = [{ protocol: '-1', fromPort: 0, toPort: 65_535, block: '10.0.0.0/8' }];
    const open = { id: 'sg-1', inbound, outbound: [] };
    expect(await readSecurity(home, ['i-1'], { id: 'lt-1', version: '1' })).toEqual([
      { region: home, groups: [{ id: 'sg-gone', inbound: [], outbound: [] }, open] },
      { region: home, groups: [open] },
    ]);
  });

  test('the bootstrap record is replaced only until the cluster is created; an unreadable one is created', async () => {
    const of = (clusterToken: string) =>
      ({ cluster: process.env.CLUSTER, item: 'bootstrap', clusterToken }) as BootstrapRecord;
    expect(await writeCreatedOnce('early')).toBe(false);
    expect([await writeBootstrapOnce(of('a')), await writeBootstrapOnce(of('b'))]).toEqual([true, false]);
    expect([await replaceBootstrap(of('a'), of('b')), await replaceBootstrap(of('a'), of('c'))]).toEqual([true, false]);
    expect(await isNeverCreated()).toBe(true);
    const refusal = refuse('dynamodb', 'GetItem');
    expect(await isNeverCreated()).toBe(false);
    refusal.remove();
    expect([await writeCreatedOnce('first'), await writeCreatedOnce('again')]).toEqual([true, false]);
    expect([await replaceBootstrap(of('b'), of('c')), await isNeverCreated()]).toEqual([false, false]);
  });

  test('the dormant data and the authority are replaced only if they have not changed', async () => {
    const data = {} as Parameters<typeof replaceDormant>[1];
    for (const version of [1, 2]) {
      const [dormant, authority] = [await readItem('dormant'), await readAuthority()];
      for (const isWritten of [true, false]) {
        expect(await replaceDormant(dormant, data)).toBe(isWritten);
        expect(await replaceAuthority(authority, [])).toBe(isWritten);
      }
      expect([await readItem('dormant'), await readAuthority()]).toMatchObject([
        { token: version },
        { revision: version },
      ]);
    }
    expect(changes.filter((change) => change.startsWith('stale'))).toEqual([]);
  });

  test.each([
    [{}, false],
    [{ deletion: { dormantToken: 0 } }, true],
    [{ deletion: { dormantToken: 2 }, dormant: { token: 2 } }, true],
    [{ deletion: { dormantToken: 2 }, dormant: { token: 3 } }, false],
    [{ deletion: { dormantToken: 0, returnedAt: 'then' } }, false],
  ])('with %j, the cluster is deleted: %s', async (items, deleted) => {
    await given(items);
    expect(await isDeleted()).toBe(deleted);
  });

  test('ending a backup fences its member once', async () => {
    await endBackup();
    await given({ backup: { token: 1, busyUntilMs: 1 } });
    await endBackup();
    await endBackup();
    expect(await stored('backup')).toMatchObject({ token: 2, busyUntilMs: 0 });
  });

  test('an instance can request a limited number of certificates in each hour', async () => {
    const allowed: boolean[] = [];
    for (const hour of ['10', '10', '10', '11']) allowed.push(await countRequest('i-1', hour, 2));
    expect(allowed).toEqual([true, true, false, true]);
  });

  test('a public key is cached, but an error is not', async () => {
    const asked = jest.spyOn(localAws.services.kms.operations, 'GetPublicKey').mockReturnValueOnce({});
    await fails(publicKeyOf('key'), 'Error', 'lacks the public key');
    asked.mockReturnValueOnce({ PublicKey: Uint8Array.of(7) });
    for (const _ of [1, 2]) expect([...(await publicKeyOf('key'))]).toEqual([7]);
  });

  test('a bucket is emptied only if all its keys have one of the prefixes', async () => {
    await Promise.all(['agent/1', 'backups/1'].map((key) => putObject(key, 'content')));
    expect([await emptyBucket('etcd-test', ['agent/']), await listKeys('')]).toEqual([false, ['agent/1', 'backups/1']]);
    expect(await emptyBucket('etcd-test', ['agent/', 'backups/', 'releases/'])).toBe(true);
    expect(await listKeys('')).toEqual([]);
  });

  test.each([
    ['AccessDenied', 4],
    ['UnauthorizedOperation', 4],
    ['ScalingActivityInProgressFault', 4],
    ['Throttling', 1],
  ])('within 4 s, a call that fails with %s is made %d times', async (name, times) => {
    skipTimers(2_000);
    const work = jest.fn().mockRejectedValue({ name });
    await expect(onceGranted(work, 4_000)).rejects.toEqual({ name });
    expect(work).toHaveBeenCalledTimes(times);
  });
}
