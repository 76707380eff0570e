/**
 * The bootstrap record of a cluster that was never created is replaced only when all of its instances are terminated.
 */
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { documents } from '../../../infra/local/aws/wire/documents.ts';
import { readItem } from '../../../tasks/aws/record.ts';
import { readClusterRecord as read, writeBootstrapRecord as write } from '../../../tasks/bootstrap/steps.ts';
import { withPauses } from '../../fakes/time.ts';
import { createGroup, openTasksAws, putItem, type TasksAws } from '../localTasks.ts';

let aws: TasksAws;
beforeAll(async () => {
  const record = { CLUSTER: 'etcd', TABLE: 'etcd-etcd', GROUP: 'etcd-etcd', REGIONS: 'eu-west-1' };
  aws = await openTasksAws({ ...record, TLS: 'false' });
  createGroup(aws.localAws, 0);
});
afterAll(() => aws.close());

/** EC2 no longer knows the first instance. */
const [unknown, known, another] = ['i-00000001', 'i-00000002', 'i-00000003'] as const;
const old = { clusterToken: 'old', members: [unknown, known].map((id) => ({ name: id, instanceId: id })) };
/** Sets the state of the second instance in EC2. The local EC2 itself cannot stop instances. */
function setState(state: string): void {
  const instance = { instanceId: known, state, instanceType: 'm7g.medium', launchedAt: new Date().toISOString() };
  const table = documents<object>(aws.localAws.context.database, 'ec2_instances');
  table.put(known, { ...instance, securityGroupIds: [], tags: {} });
}
/**
 * Writes a record with another instance.
 * @returns the names in the record afterwards
 */
async function membersAfterWriting(): Promise<readonly string[] | undefined> {
  const found = [{ instanceId: another, zone: 'a', address: '10.0.0.3' }];
  await write({ execution: 'second', found, isRestored: false, etcdVersion: '3.5.36' });
  return (await readItem('bootstrap'))?.members.map(({ name }) => name);
}

test.each(['running', 'stopped', 'shutting-down'])(
  'an instance that is %s keeps the record, because its etcd may run',
  async (state) => {
    setState(state);
    await putItem(aws, 'bootstrap', old);
    await expect(read({})).rejects.toMatchObject({ name: 'BootstrapMemberMissing' });
    expect(await membersAfterWriting()).toEqual([unknown, known]);
  },
);

test('the record of a created cluster is kept', async () => {
  setState('terminated');
  await putItem(aws, 'bootstrap', { ...old, createdAt: '2026-01-01T00:00:00Z' });
  expect(await read({})).toMatchObject({ state: 'created' });
  expect(await membersAfterWriting()).toEqual([unknown, known]);
});

test('new instances form the cluster when all instances of the record are terminated', async () => {
  setState('terminated');
  // The group lists them until their lifecycle hooks are completed.
  const listed = documents<object>(aws.localAws.context.database, 'autoscaling_instances');
  for (const instanceId of [unknown, known])
    listed.put(instanceId, {
      instanceId,
      group: 'etcd-etcd',
      lifecycleState: 'Terminating:Wait',
      zone: 'eu-west-1a',
      health: 'Healthy',
      launchTemplate: {},
    });
  await putItem(aws, 'bootstrap', old);
  const [found, pauses] = await withPauses(async () => [await read({}), await membersAfterWriting()]);
  expect(found).toEqual([{ state: 'absent', members: [], names: [], etcdVersion: null }, [another]]);
  expect(pauses).toHaveLength(2);
});

test('the record is kept if EC2 reports a running instance when it is queried again', async () => {
  setState('terminated');
  await putItem(aws, 'bootstrap', old);
  const [members] = await withPauses(membersAfterWriting, () => setState('running'));
  expect(members).toEqual([unknown, known]);
});
