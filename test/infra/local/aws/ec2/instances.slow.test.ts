/** EC2 instances: descriptions, reboots, and what remains of terminated and lost ones. */
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { DescribeInstancesCommand, paginateDescribeInstances } from '@aws-sdk/client-ec2';
import { afterEach, beforeEach, describe, expect, test } from '@jest/globals';
import { readStartTime } from '../../../../../agent/host/processes.ts';
import { type Instance, isNoLongerShown } from '../../../../../infra/local/aws/ec2/instance.ts';
import { processesOf, signalProcesses } from '../../../../../infra/local/aws/ec2/processes.ts';
import { openFolder } from '../../../../../infra/local/aws/regions/folder.ts';
import { documents } from '../../../../../infra/local/aws/wire/documents.ts';
import { openSmallAws, type SmallAws } from '../autoscaling/smallAws.ts';
import { errorOf, eventually, whole } from '../testAws.ts';

let small: SmallAws;
let instance: Instance;

/** Waits until the agent of each running instance is ready. */
async function booted(count: number): Promise<readonly Instance[]> {
  const { ec2 } = small.localAws.services;
  const found = await eventually(() => {
    const running = ec2.instances().filter(({ state }) => state === 'running');
    return (
      running.length === count && running.every((one) => existsSync(below(one, 'run/etcd-agent/ready'))) && running
    );
  });
  return found as readonly Instance[];
}

const below = ({ instanceId }: Instance, path: string) => join(small.folder, 'instances', instanceId, path);
const starts = () => readFileSync(below(instance, 'starts'), 'utf8').trim().split('\n').length;
const rebooted = () =>
  eventually(() => {
    const now = small.localAws.services.ec2.instances().find(({ instanceId }) => instanceId === instance.instanceId);
    return now?.rebooting === false && existsSync(below(instance, 'run/etcd-agent/ready'));
  });

beforeEach(async () => {
  small = await openSmallAws(1);
  [instance] = (await booted(1)) as [Instance];
});
afterEach(() => small.close());

describe('a reboot', () => {
  const reboot = () => small.ec2.rebootInstances({ InstanceIds: [instance.instanceId] });

  test('stops all processes and starts the agent again, with the same disk and address', async () => {
    const child = Number(readFileSync(below(instance, 'child'), 'utf8'));
    const before = processesOf(below(instance, '')).map(({ pid }) => pid);
    expect(before).toContain(child);
    await reboot();
    await rebooted();
    const [again] = await booted(1);
    expect(again).toMatchObject({ instanceId: instance.instanceId, address: instance.address, state: 'running' });
    expect(starts()).toBe(2);
    const after = processesOf(below(instance, '')).map(({ pid }) => pid);
    expect(after.filter((pid) => before.includes(pid))).toEqual([]);
    expect(after.length).toBeGreaterThan(0);
  });

  test("keeps its new agent if Node reports the old one's exit late", async () => {
    const machine = small.localAws.services.ec2.machine(instance.instanceId);
    const [oldPid, before] = [machine?.agentPid(), processesOf(below(instance, ''))];
    signalProcesses(before, 'SIGKILL');
    // Node reports no exit while its event loop stands still.
    while (before.some(({ pid }) => readStartTime(pid) !== null));
    await machine?.reboot();
    const newPid = machine?.agentPid();
    await eventually(() => !existsSync(`/proc/${oldPid}`));
    expect([newPid, machine?.agentPid()]).toEqual([expect.any(Number), newPid]);
  });

  test('continues after a restart of the local AWS', async () => {
    await small.restart(() => {
      const opened = openFolder(small.folder);
      documents<Instance>(opened.database, 'ec2_instances').put(instance.instanceId, { ...instance, rebooting: true });
      opened.close();
    });
    await rebooted();
    await booted(1);
  });

  test('requires a running instance', async () => {
    await small.localAws.services.ec2.terminate(instance.instanceId, 'a test');
    expect(await errorOf(reboot())).toBe('IncorrectState');
    const InstanceIds = ['i-0123456789abcdef0'];
    expect(await errorOf(small.ec2.rebootInstances({ InstanceIds }))).toBe('InvalidInstanceID.NotFound');
  });
});

test('an instance starts again after the Node of its first boot is gone', async () => {
  await small.restart(() => {
    const launcher = below(instance, 'usr/local/bin/etcd-agent');
    writeFileSync(launcher, readFileSync(launcher, 'utf8').replace(process.execPath, '/gone/node'));
  });
  await eventually(() => starts() === 2);
});

describe('a terminated instance', () => {
  test('is shown for an hour without an address, and is unknown after that', async () => {
    const { ec2 } = small.localAws.services;
    await ec2.terminate(instance.instanceId, 'a test');
    const described = new DescribeInstancesCommand({ InstanceIds: [instance.instanceId] });
    const { Reservations } = await small.ec2.send(described);
    expect(Reservations?.[0]?.Instances?.[0]).toMatchObject({ State: { Name: 'terminated' } });
    expect(Reservations?.[0]?.Instances?.[0]).not.toHaveProperty('PrivateIpAddress');
    const table = documents<Instance>(small.localAws.context.database, 'ec2_instances');
    const gone = table.get(instance.instanceId) as Instance;
    table.put(instance.instanceId, { ...gone, terminatedAt: new Date(Date.now() - 3_600_000).toISOString() });
    expect(await errorOf(small.ec2.send(described))).toBe('InvalidInstanceID.NotFound');
    expect(ec2.instances().map(({ instanceId }) => instanceId)).not.toContain(instance.instanceId);
  });

  test('is forgotten an hour after its termination, not before', () => {
    const terminatedAt = '2026-01-01T00:00:00.000Z';
    const at = Date.parse(terminatedAt);
    expect(isNoLongerShown({ ...instance, terminatedAt }, at + 3_599_999)).toBe(false);
    expect(isNoLongerShown({ ...instance, terminatedAt }, at + 3_600_000)).toBe(true);
    expect(isNoLongerShown(instance, at + 3_600_000)).toBe(false);
  });

  test.each<[string, () => Promise<unknown>]>([
    ['terminated', () => small.ec2.terminateInstances({ InstanceIds: [instance.instanceId] })],
    ['lost', () => small.localAws.services.ec2.lose(instance.instanceId)],
  ])('that was %s leaves no process and no disk', async (_how, end) => {
    await end();
    await eventually(() => small.localAws.services.ec2.instances()[0]?.state === 'terminated');
    expect(processesOf(below(instance, ''))).toEqual([]);
    expect(existsSync(below(instance, ''))).toBe(false);
    await booted(1);
  });

  test.each([false, true])('with SkipOsShutdown %s has shut its programs down, or not', async (SkipOsShutdown) => {
    await small.ec2.terminateInstances({ InstanceIds: [instance.instanceId], SkipOsShutdown });
    await eventually(() => small.localAws.services.ec2.instances()[0]?.state === 'terminated');
    expect(existsSync(`${below(instance, '')}.shutdowns`)).toBe(!SkipOsShutdown);
    await booted(1);
  });
});

describe('DescribeInstances', () => {
  test('are described oldest first', async () => {
    small.localAws.services.autoscaling.updateGroup('members', { desiredCapacity: 6 });
    const all = await eventually(() => {
      const instances = small.localAws.services.ec2.instances();
      return instances.length === 6 && instances;
    });
    const { Reservations = [] } = await whole(paginateDescribeInstances, small.ec2, {});
    expect(Reservations.map(({ Instances }) => Instances?.[0]?.InstanceId)).toEqual(
      (all as readonly Instance[]).map(({ instanceId }) => instanceId),
    );
  });

  test('reject the whole request for one unknown or invalid id', async () => {
    const known = instance.instanceId;
    const [one, two] = ['i-0123456789abcdef0', 'i-0123456789abcdef1'];
    const refusal = (...InstanceIds: string[]) =>
      small.ec2.describeInstances({ InstanceIds }).catch(({ name, message }: Error) => [name, message]);
    const notFound = 'InvalidInstanceID.NotFound';
    expect(await refusal(known, one)).toEqual([notFound, `The instance ID '${one}' does not exist`]);
    expect(await refusal(known, one, two)).toEqual([notFound, `The instance IDs '${one}, ${two}' do not exist`]);
    for (const odd of ['old-1', 'i-1', 'I-0123456789abcdef0', ''])
      expect(await refusal(known, one, odd)).toEqual(['InvalidInstanceID.Malformed', `Invalid id: "${odd}"`]);
  });

  test('reject invalid page sizes', async () => {
    const describe = (input: object) => errorOf(small.ec2.describeInstances(input));
    expect(await describe({ MaxResults: 4 })).toBe('InvalidParameterValue');
    expect(await describe({ MaxResults: 5, InstanceIds: [instance.instanceId] })).toBe('InvalidParameterCombination');
  });
});
