/** The tasks of ClusterBootstrap that read and write the record, against the local AWS. */
import { expect, jest, test } from '@jest/globals';
import { documents } from '../../../infra/local/aws/wire/documents.ts';
import { handler } from '../../../tasks/bootstrap/index.ts';
import { findInstances, markCreated, readClusterRecord, writeBootstrapRecord } from '../../../tasks/bootstrap/steps.ts';
import { rethrowExplained } from '../explained.ts';
import {
  at,
  deny,
  execution,
  fault,
  inGroup,
  instance,
  item,
  items,
  localAws,
  member,
  now,
  one,
  record,
  sent,
  three,
  two,
  useLocalCluster,
} from '../localCluster.ts';

useLocalCluster({
  TLS: 'true',
  REGION_MEMBERS: '2',
  INSTANCES_IN_SERVICE_TIMEOUT_SECONDS: '600',
  MEMBER_HEALTHY_TIMEOUT_SECONDS: '900',
});

const found = [{ instanceId: one, zone: 'a', address: '10.0.0.1' }];
const write = (execution: string, isRestored = false) =>
  writeBootstrapRecord({ execution, found, isRestored, etcdVersion: '3.5.36' });
const membership = { clusterId: 'c', etcdVersion: '3.5.36', members: [one], leader: one };
const mark = (execution: string) => markCreated({ execution, membership });
const run = (task: string, input: object) => {
  jest.spyOn(process.stdout, 'write').mockReturnValue(true);
  return handler({ task, input: { execution, ...input }, state: 'State', redrives: 0, execution }).catch(
    rethrowExplained,
  );
};

test('the deadline for the instances counts from the start of an execution for this cluster', async () => {
  const check = (cluster: string) => run('checkRequest', { request: { cluster }, startTime: at(0) });
  expect(await check('etcd')).toEqual({ cluster: 'etcd', instancesDeadline: at(600) });
  await expect(check('other')).rejects.toMatchObject(fault('InvalidInput', 'not the cluster of this stack'));
});

test('the setting adopt prevents the creation of an empty cluster, but not the start of an existing one', async () => {
  await record({ settings: { adopt: {} } });
  await expect(readClusterRecord({}).catch((error) => error.facts.ways)).resolves.toMatchObject([
    { machine: 'AdoptCluster' },
  ]);
  await expect(readClusterRecord({})).rejects.toMatchObject(fault('PreflightFailed', 'has the setting adopt'));
  await record({ bootstrap: { createdAt: at(0), members: [] } });
  expect(await readClusterRecord({})).toMatchObject({ state: 'created' });
});

test('the command that waits for a member is sent to its instance, and is looked up with the same id', async () => {
  member(one);
  const input = { attempt: 2, member: { name: 'first', instanceId: one } };
  const wanted = { members: ['first', 'second'], etcdVersion: '3.5.36' };
  const id = 'second/awaitHealthy/first/2';
  expect(await run('awaitMemberHealth', { ...input, ...wanted, taskToken: 'task' })).toEqual({ commandId: id });
  await run('describeMember', input);
  expect(sent.commands).toEqual([
    { instanceId: one, command: 'awaitHealthy', id, input: { ...wanted, timeoutMs: 900_000 }, taskToken: 'task' },
    { instanceId: one, command: 'describe', id: `${id}/describe/${Date.now()}`, input: { commandId: id } },
  ]);
});

test('the search waits until the deadline for the group, and for the address of each instance', async () => {
  const waiting = { verdict: 'waiting', instances: [] };
  instance(one);
  inGroup(one);
  expect(await findInstances({ deadline: at(3_601) })).toMatchObject(waiting);
  await expect(findInstances({ deadline: now })).rejects.toMatchObject(fault('InstancesNotInService', '1 of 2'));
  inGroup(two);
  expect(await findInstances({ deadline: at(3_601) })).toMatchObject(waiting);
  instance(two);
  expect(await findInstances({ deadline: now })).toMatchObject({ verdict: 'ready', instances: [...found, {}] });
  deny('autoscaling');
  expect(await findInstances({ deadline: at(3_601) })).toEqual({ ...waiting, reason: 'denied' });
});

test.each([
  [[three], `Terminate ${three} as well`],
  [[], 'EC2 has not terminated all of its instances yet'],
])('with %j left in the group, the message is: %s', async (staying, text) => {
  instance(one, 'shutting-down');
  inGroup(...staying);
  await record({ bootstrap: { members: [one, two, three].map((instanceId) => ({ instanceId })) } });
  await expect(readClusterRecord({})).rejects.toMatchObject(fault('BootstrapMemberMissing', text));
});

test('the first execution writes the record and one audit entry, and later ones use that record', async () => {
  instance(one);
  inGroup(one);
  expect(await readClusterRecord({})).toMatchObject({ state: 'absent' });
  for (const execution of ['first', 'first', 'second']) await write(execution);
  expect(await readClusterRecord({})).toMatchObject({ state: 'written', names: [one] });
  expect(await item('bootstrap')).toMatchObject({
    writtenBy: 'first',
    members: [{ peerUrl: 'https://10.0.0.1:2380' }],
  });
  expect(await items('audit#')).toMatchObject([{ who: 'first', after: [one] }]);
});

test('restored data counts as a created cluster, so that no member forms an empty one', async () => {
  expect(await write('first', true)).toMatchObject({ state: 'created', names: [one] });
});

test('a missing record, or one without members, is a conflict', async () => {
  await expect(mark('first')).rejects.toMatchObject(fault('RecordConflict', 'does not exist'));
  await record({ bootstrap: { createdAt: at(0), members: [] } });
  await expect(write('first')).rejects.toMatchObject(fault('RecordConflict', 'has no members'));
});

test('an adopted cluster counts as created, once its old members have left', async () => {
  const bootstrap = { createdAt: at(0), members: [], adopted: true };
  await record({ bootstrap, adoption: { phase: 'rolledBack' } });
  await expect(readClusterRecord({})).rejects.toMatchObject(fault('PreflightFailed', 'was rolled back'));
  await record({ adoption: { phase: 'adopted' } });
  expect([await readClusterRecord({}), await write('first')]).toMatchObject([
    { state: 'created' },
    { state: 'created' },
  ]);
});

test('the table is protected against deletion only after the cluster was created', async () => {
  const tables = documents<{ protected?: boolean }>(localAws.context.database, 'dynamodb_protection');
  tables.put('etcd-etcd', { ...tables.get('etcd-etcd'), protected: false });
  await expect(mark('first')).rejects.toMatchObject(fault('RecordConflict', 'does not exist'));
  expect(tables.get('etcd-etcd')?.protected).toBe(false);
  await record({ bootstrap: {} });
  await mark('first');
  expect(tables.get('etcd-etcd')?.protected).toBe(true);
});

test('a cluster is marked as created once', async () => {
  await record({ bootstrap: {} });
  for (const execution of ['first', 'second']) expect(await mark(execution)).toEqual({ createdAt: now });
  expect([await items('audit#'), await items('deletion')]).toMatchObject([
    [{ event: 'membership', who: 'first', after: membership }],
    [],
  ]);
});

test.each([
  [3, { dormant: { token: 3 } }],
  [0, {}],
])(
  'a cluster that returns after its deletion with token %d no longer counts as deleted',
  async (dormantToken, more) => {
    await record({ bootstrap: { createdAt: at(0) }, deletion: { dormantToken }, ...more });
    expect(await mark('first')).toEqual({ createdAt: at(0) });
    expect(await item('deletion')).toMatchObject({ dormantToken, returnedAt: now });
  },
);

test('members are confirmed only if they report the same cluster', async () => {
  const report = (member: string) => ({
    ...membership,
    member,
    clusterId: member,
    isLeader: false,
    memberId: 'a',
    clusterVersion: '3.5.0',
    waitedMs: 0,
    members: [one, two],
  });
  inGroup(one, two);
  const confirmed = run('confirmMembership', { members: [report(one), report(two)], record: {} });
  await expect(confirmed).rejects.toMatchObject(fault('MembersDisagree', 'different cluster ids'));
  expect(await run('confirmMembership', { members: [{ ...report(one), members: [one] }], record: {} })).toMatchObject({
    clusterId: one,
  });
});

test('a clone accepts NOSPACE, and its output says what is refused and what fell short', async () => {
  member(one);
  const shortfalls = [{ text: 'the revisions are not higher' }];
  await record({ dormant: { data: {}, resumedAt: at(0), alarms: ['NOSPACE'], shortfalls } });
  const wanted = { member: { name: one, instanceId: one }, members: [], etcdVersion: null };
  await run('awaitMemberHealth', { ...wanted, attempt: 1, taskToken: 'task' });
  expect(sent.commands).toMatchObject([{ input: { isRestored: true } }]);
  inGroup(one);
  const members = [{ member: one, members: [one], hasNoSpace: true }];
  const warnings = [expect.stringContaining('refuses other writes'), 'the revisions are not higher'];
  expect(await run('confirmMembership', { members, record: {} })).toMatchObject({ warnings });
});

const firstMembers = [one, two, three].map((instanceId) => ({ instanceId, zone: 'a' }));

test('a bootstrap continues without one of three members, but not after the loss of another', async () => {
  inGroup(one, two);
  const left = await run('dropLostMembers', { record: { members: firstMembers } });
  expect(left).toMatchObject({ members: firstMembers.slice(0, 2), lost: [three] });
  instance(two, 'terminated');
  await expect(run('dropLostMembers', { record: left })).rejects.toMatchObject(fault('BootstrapMemberMissing', three));
});

test.each([
  ['no quorum has started', {}, [one], [one], `Terminate ${one}`],
  ['a quorum may have served', {}, [one], [two, three], `keep ${one}`],
  ['the cluster had data before', { state: 'created' }, [one], [], 'Terminate no instance'],
  ['no instance is left', {}, [], [], 'has not terminated all'],
])('the advice after a lost majority destroys no data: %s', async (_, more, left, started, advice) => {
  inGroup(...left);
  await record(Object.fromEntries(started.map((id) => [`started#${id}`, {}])));
  const dropped = run('dropLostMembers', { record: { members: firstMembers, ...more } });
  await expect(dropped).rejects.toMatchObject(fault('BootstrapMemberMissing', advice));
});

test('a member that was lost before its start gets a claim, so that the agents remove it', async () => {
  await record({ bootstrap: { members: firstMembers } });
  await markCreated({ execution, membership: { ...membership, lost: [three] } });
  expect(await items('started#')).toMatchObject([{ item: `started#${three}`, zone: 'a' }]);
});
