/** The tasks that record, stop and terminate the members of the old cluster. */
import { DynamoDBClient } from '@aws-sdk/client-dynamodb';
import { expect, jest, test } from '@jest/globals';
import { handler as checkRecovered } from '../../../tasks/recovery/cluster/checkRecovered.ts';
import * as find from '../../../tasks/recovery/cluster/findInstances.ts';
import * as tasks from '../../../tasks/recovery/cluster/members.ts';
import * as keys from '../../../tasks/recovery/keys/keys.ts';
import type { RecoveryReport } from '../../../tasks/recovery/tasks.ts';
import { withPauses } from '../../fakes/time.ts';
import { onTestFinished } from '../../jest/lifecycle.ts';
import { partly } from '../../partly.ts';
import {
  at,
  deny,
  fault,
  held,
  inGroup,
  instance,
  item,
  localAws,
  lock,
  member,
  now,
  one,
  record,
  sent,
  three,
  two,
} from '../localCluster.ts';
import {
  backup,
  copyOf,
  exists,
  folder,
  put,
  recovering,
  request,
  storeCopies,
  storedData,
  useLocalArchive,
} from './localArchive.ts';

useLocalArchive();

const plan = { ...request, cluster: 'etcd', members: [], archived: null, folder: null, steps: [] };
const begin = (more: object = {}) => tasks.beginRecovery({ ...held, plan: { ...plan, ...more } });
const terminate = (members: string[], seen = members) => tasks.terminateMembers({ ...held, members, seen });
const started = (...names: string[]) => Object.fromEntries(names.map((name) => [`started#${name}`, {}]));
const chosen = { token: 1, data: storedData(`${folder}data.tar.gz`, one) };

test('no task acts after its execution has lost the lock', async () => {
  member(one);
  await record({ lock: { ...lock, token: 6 }, recovering });
  const store = () => tasks.storeMemberData({ ...held, member: one, taskToken: 'task' });
  for (const task of [begin, store, () => terminate([one]), () => checkRecovered({ ...held, report: partly({}) })])
    await expect(task()).rejects.toMatchObject({ name: 'LockHeld' });
  expect(sent).toEqual({ commands: [], terminated: [] });
});

test('the old members include those that only the group or another member lists, but not new instances', async () => {
  member(one, { member: { members: [{ name: two }] } });
  member(two, {}, { tags: {} });
  member(three, { holdsData: false }, { tags: {} });
  inGroup(three);
  instance('i-00000004');
  await record({ lock, data: { findings: [{ name: two, times: 3 }] } });
  expect(await begin()).toEqual({ members: [one, two], seen: [one, three, two] });
  expect(await item('recovering')).toMatchObject({ ...recovering, members: [one, two], differing: [two] });
});

test.each<[string, Record<string, object>, object, string]>([
  ['releases an unused lock', {}, {}, 'PreflightFailed'],
  ['keeps the lock of another operation', { lock: { ...lock, since: 4 } }, {}, 'InstanceNotReachable'],
  ['keeps the lock of a halted recovery', {}, { folder }, 'InstanceNotReachable'],
  ['keeps the lock after an earlier attempt', { recovering }, {}, 'InstanceNotReachable'],
])('a member that does not answer stops the recovery, which %s', async (_what, items, more, name) => {
  instance(one);
  await record({ lock, ...started(one), ...items });
  await expect(begin(more)).rejects.toMatchObject(fault(name, `${one} may hold newer data`));
});

test.each<[string, () => unknown, object]>([
  ['the instances cannot be listed: denied', () => deny('ec2'), {}],
  ['the cluster answers reads and writes again', () => member(one, { answersReads: true }), {}],
  [`${one} may be serving clients`, () => member(one, { seesNoLeader: false }), {}],
  ['another recovery has ended', () => record({ recovering: { ...recovering, token: 4 } }), {}],
  [`the archive no longer has the state of ${at(5)}`, () => {}, { to: at(5) }],
  [`the archive no longer has the state of ${at(900)}`, () => backup(10, 1), { to: at(900) }],
  ['the archive cannot be read: denied', () => deny('s3'), { to: at(5) }],
])('a recovery does not begin if %s', async (text, prepare, more) => {
  await record({ lock });
  await prepare();
  await expect(begin(more)).rejects.toMatchObject(fault('PreflightFailed', text));
  expect((await item('recovering'))?.token).not.toBe(5);
});

test.each([
  ['pending', 'is queried for 45 seconds', [1_000, 2_000, 3_000, 0]],
  ['running', 'is queried until its agent answers', [1_000]],
  ['stopped', 'is not queried again', []],
])('a %s instance with data %s', async (state, _what, expected) => {
  member(one, {}, { state });
  await record(started(one));
  deny('ssm');
  const query = () => find.findInstances(held.execution);
  const [{ instances }, pauses] = await withPauses(query, () => {
    jest.setSystemTime(Date.now() + 15_000);
    localAws.services.disturbances.removeAll();
  });
  expect([instances, pauses]).toMatchObject([[{ instanceId: one }], expected]);
});

test('instances are wanted while the group has a capacity', async () => {
  const setCapacity = (desiredCapacity: number) =>
    void localAws.services.autoscaling.updateGroup('etcd-etcd', { desiredCapacity });
  setCapacity(1);
  onTestFinished(() => setCapacity(0));
  expect(await find.findInstances(held.execution)).toEqual({ instances: [], reports: [], isUnwanted: false });
});

test('foreign members are taken from the record only if no instance lists members', async () => {
  await record({ membership: { outside: { clusterId: 'c', names: ['b', 'a', one] } }, ...started(one) });
  const found = [
    find.findForeignMembers([]),
    find.findForeignMembers([], 'd'),
    find.findForeignMembers(['x', 'x'], 'c'),
  ];
  expect(await Promise.all(found)).toEqual([['a', 'b'], [], ['x']]);
});

test('a recovery is recorded before it reads the stored data, so that no instance starts with it since', async () => {
  await record({ lock });
  const send = jest.spyOn(DynamoDBClient.prototype, 'send');
  await begin();
  const calls = send.mock.calls.map(([{ input }]) => JSON.stringify(input));
  const order = calls.flatMap((call) => /"dormant"|recovered-5/.exec(call)?.[0] ?? []);
  expect(order).toEqual(['recovered-5', '"dormant"', 'recovered-5']);
});

const halted = { ...recovering, token: 4, members: [one, two], differing: [one, two] };

test('a resumed recovery keeps the terminated members, and tries data again that etcd did not load', async () => {
  member(two, { answersReads: true });
  await record({ lock, recovering: { ...halted, notLoaded: [one] } });
  await begin({ folder });
  const after = await item('recovering');
  expect([after?.token, after?.members, after?.differing, after?.notLoaded]).toEqual([5, [one, two], [one], undefined]);
});

test('a resumed recovery that has chosen its data does not stop the members of the new cluster', async () => {
  member(three);
  await record({ lock, recovering: { ...halted, chosenAt: at(1) }, dormant: { ...chosen, resumedAt: at(2) } });
  expect(await begin({ folder })).toEqual({ members: [], seen: [three] });
  expect(await item('recovering')).toMatchObject({ chosenAt: at(1), members: [one, two], dormantToken: 0 });
});

test('a new recovery forgets the members and the choice of the one before', async () => {
  member(three);
  const before = { ...halted, folder: 'data/etcd/recovered-4/', chosenAt: at(1) };
  await record({ lock, recovering: before, dormant: { ...chosen, resumedAt: at(2) } });
  await begin({ number: 2 });
  const after = await item('recovering');
  expect(after).toMatchObject({ folder, members: [three], differing: [], dormantToken: 1, resumedAt: at(2) });
  expect(after).not.toHaveProperty('chosenAt');
});

const undo = { from: [copyOf(one)] };
test.each<[string, object, object, boolean]>([
  ['is kept before an undo', undo, {}, true],
  ['is kept before a restore to a time', { to: at(1) }, {}, true],
  ['is not copied if it is restored itself', {}, {}, false],
  ['is not copied if the cluster has started with it', undo, { resumedAt: at(40) }, false],
  ['is not copied if the recovery has chosen it', { ...undo, folder }, chosen, false],
  ['is not copied if it is from the archive', undo, { data: { ...storedData(), log: [] } }, false],
])('the data of a cluster without members %s', async (_what, more, dormant, isKept) => {
  await Promise.all([put(storedData().key), 'to' in more && backup(10, 1)]);
  await record({
    lock,
    ...('folder' in more && { recovering }),
    dormant: { token: 2, data: storedData(), ...dormant },
  });
  await begin(more);
  const copy = await item('copy#');
  expect(copy && [copy.dormantToken, exists(copy.data.key)]).toEqual(isKept ? [2, true] : undefined);
  expect((await item('recovering'))?.members).toEqual(isKept ? ['i-last'] : []);
});

test('the data of a cluster without members is not copied if old members have stored theirs', async () => {
  await storeCopies([copyOf(one)], 2);
  await record({ lock, recovering: { ...halted, dormantToken: 2 }, dormant: { token: 2, data: storedData() } });
  await begin({ ...undo, folder });
  expect(await item('copy#i-last')).toBeUndefined();
});

test('a member gets an hour to store its data, with the fencing token', async () => {
  member(one);
  await record({ lock });
  await tasks.storeMemberData({ ...held, member: one, taskToken: 'task' });
  const command = { command: 'storeMemberData', id: `second/set-aside/${one}`, input: { timeoutMs: 3_600_000 } };
  expect(sent.commands).toEqual([{ ...command, instanceId: one, taskToken: 'task', fencingToken: 5 }]);
});

test('old members are terminated once, new instances stay, and a begun backup ends', async () => {
  instance(one, 'running', { tags: {} });
  instance(two, 'shutting-down');
  instance(three);
  await record({ lock, recovering, backup: { token: 1, busyUntilMs: 9 } });
  expect(await terminate([one, two])).toEqual({ left: 2, hasOthers: false });
  expect([sent.terminated, (await item('backup'))?.busyUntilMs]).toEqual([[one], 0]);
});

test.each<[string, Record<string, object>, string[], object, string[]]>([
  ['stops the termination, since its data is not stored', {}, [one], { left: 2, hasOthers: true }, []],
  ['is terminated if it was seen without data', {}, [one, two], { left: 2, hasOthers: false }, [one, two]],
  ['stays if it belongs to the new cluster', { dormant: chosen }, [one], { left: 1, hasOthers: false }, [one]],
])('another instance that has started etcd %s', async (_what, items, seen, result, terminated) => {
  for (const name of [one, two]) instance(name);
  await record({ lock, recovering, ...started(one, two), ...items });
  expect([await terminate([one], seen), sent.terminated]).toEqual([result, terminated]);
});

const unchanged = [undefined, at(1), ['archive']];
test.each<[string, object, boolean, boolean, unknown[]]>([
  [
    'ends when the cluster has started',
    { resumedAt: at(2), alarms: [], notLoaded: 2 },
    true,
    false,
    [now, at(1), ['archive']],
  ],
  ['waits after one failed start', { notLoaded: 1 }, false, false, unchanged],
  ['waits for the instance with the claim', { notLoaded: 2, claim: { instanceId: two } }, false, false, unchanged],
  ['chooses again after two failed starts', { notLoaded: 2 }, false, true, [undefined, undefined, ['archive', one]]],
])('the recovery %s', async (_what, dormant, serves, isUnusable, expected) => {
  const before = { ...recovering, chosenAt: at(1), notLoaded: ['archive'] };
  await record({ lock, recovering: before, dormant: { ...chosen, ...dormant } });
  expect(await checkRecovered({ ...held, report: partly({}) })).toEqual({
    serves,
    isUnusable,
    ...(serves && { report: {} }),
  });
  const after = await item('recovering');
  expect([after?.endedAt, after?.chosenAt, after?.notLoaded]).toEqual(expected);
});

const report = partly<RecoveryReport>({ cluster: 'etcd' });
const servingWith = (...alarms: string[]) => ({
  answersReads: true,
  health: { verdict: 'unhealthy', reasons: alarms, codes: alarms.map((alarm) => `alarm:${alarm}`) },
});

test.each([
  ['its first agent has recorded', { alarms: ['CORRUPT'] }],
  ['an earlier agent has not recorded', {}],
])('a recovery fails under the alarm CORRUPT, which %s, and ends once it is disarmed', async (_what, start) => {
  await record({ lock, recovering, dormant: { ...chosen, resumedAt: at(2), ...start } });
  expect(await checkRecovered({ ...held, report: partly({}) })).toMatchObject({ serves: false });
  member(one, servingWith('CORRUPT'));
  await expect(checkRecovered({ ...held, report: partly({}) })).rejects.toMatchObject(
    fault('MemberNotHealthy', 'refuses all writes'),
  );
  expect((await item('recovering'))?.endedAt).toBeUndefined();
  member(one, servingWith());
  expect(await checkRecovered({ ...held, report })).toEqual({ serves: true, isUnusable: false, report });
});

test('the report says what is refused under NOSPACE, and that the revisions are not raised', async () => {
  const shortfalls = [{ text: 'the revisions are not higher', heading: 'revisions-not-raised' }];
  await record({ lock, recovering, dormant: { ...chosen, resumedAt: at(2), alarms: ['NOSPACE'], shortfalls } });
  member(one, servingWith('NOSPACE'));
  const warnings = [expect.stringContaining('refuses other writes'), 'the revisions are not higher'];
  expect(await checkRecovered({ ...held, report })).toMatchObject({ serves: true, report: { warnings } });
});

test('restored keys are written only through a healthy member', async () => {
  const putKeys = () => keys.putKeys({ ...held, object: 'keys.json', taskToken: 'task' });
  member(one, { health: { verdict: 'unhealthy' } });
  const realNow = performance.now.bind(performance);
  const faster = jest.spyOn(performance, 'now').mockImplementation(() => 100 * realNow());
  await expect(putKeys()).rejects.toMatchObject(fault('PreflightFailed', 'no member accepts writes'));
  faster.mockRestore();
  // As at the end of an election.
  setTimeout(() => member(two), 500);
  expect(await putKeys()).toEqual({ commandId: `second/put-keys/${two}` });
  expect(sent.commands.at(-1)).toMatchObject({ instanceId: two, command: 'putKeys', input: { object: 'keys.json' } });
  const request = { prefix: 'a', put: true, dryRun: true, onlyMissing: true, withLeases: false };
  await keys.putKeys({ ...held, object: 'keys.json', request, taskToken: 'task' });
  expect(sent.commands.at(-1)?.input).toEqual({ object: 'keys.json', dryRun: true, onlyMissing: true });
});
