/** What an instance starts after a boot. */
import { rmSync, writeFileSync } from 'node:fs';
import { expect, test } from '@jest/globals';
import { boot } from '../../../../agent/duties/boot/boot.ts';
import { markersOnRoot } from '../../../../agent/host/markers.ts';
import { partly } from '../../../partly.ts';
import { knownMember } from '../../model/members.ts';
import { inOrder, viewOf } from '../trace.ts';
import { bootstrap, files, type Instance, instance } from './bootedInstance.ts';

// After RecoverCluster, the old members exist only as copies of their disks. No instance may start with one.
test.each([
  ['starts with its own disk', 'i-1', '/releases/3.6.17/etcd', []],
  ['sets the data on a copy of the disk of another one aside', 'i-2', 'awaitingBootstrap', ['copied']],
])('an instance %s', async (_, instanceId, expected, reasons) => {
  const { record, holdMember, outcome, setAside, disk, transport } = instance(instanceId);
  holdMember();
  record.bootstrap.mockResolvedValue(null);
  expect(await outcome()).toContain(expected);
  expect([setAside(), disk.hasMember(), transport.secure.mock.calls]).toEqual([reasons, reasons.length === 0, []]);
});

test.each([
  ['plain', 'present', undefined],
  ['tls', 'secure', ['server.key', 'peer.key']],
] as const)(
  'a founder claims its start with the claim on its disk, and notes its member: %s',
  async (how, call, keys) => {
    const { context, record, disk, transport } = instance();
    transport.ofNewMembers.mockResolvedValue(how);
    const command = await boot(context);
    expect([command.keys, transport[call].mock.calls.length]).toEqual([keys, 1]);
    expect([disk.owner(), disk.member()]).toMatchObject(['i-1', { version: '3.5.36', clusterState: 'new' }]);
    record.readStarted.mockResolvedValue({ claim: disk.claim() });
    await boot(context);
    expect(record.claimStart.mock.calls).toEqual(Array(2).fill(['i-1', disk.claim(), 'z']));
  },
);

test('data without notes starts with the release of the bootstrap, and is not claimed again', async () => {
  const { writeLog, outcome, record, setAside } = instance();
  writeLog();
  expect([await outcome(), record.claimStart.mock.calls, setAside()]).toEqual(['/releases/3.5.36/etcd', [], []]);
});

const lost = 'awaitingJoin: the member i-1 was started before, on a disk that no longer exists';
const throttled = new Error('throttled');
test.each<[string, (one: Instance) => unknown]>([
  [lost, ({ record }) => record.readStarted.mockResolvedValue({ claim: 'other' })],
  [
    'awaitingJoin: the bootstrap record does not name i-1',
    ({ record }) => record.bootstrap.mockResolvedValue({ members: [] }),
  ],
  [lost, ({ record }) => record.claimStart.mockResolvedValue(false)],
  [
    'awaitingBootstrap: cannot decide what to start: throttled',
    (one) => one.record.readStarted.mockRejectedValue(throttled),
  ],
  ['starting: cannot decide what to start: throttled', ({ record }) => record.claimStart.mockRejectedValue(throttled)],
])('an empty disk forms no cluster: %s (%#)', async (phase, arrange) => {
  const one = instance();
  arrange(one);
  expect([await one.outcome(), one.disk.member()]).toEqual([phase, null]);
});

test('a member whose log is gone does not start again with its old claim', async () => {
  const { outcome, record, disk, writeLog, wal, setAside } = instance();
  record.readStarted.mockResolvedValue({ claim: disk.newClaim() });
  disk.noteRun();
  writeLog();
  expect(await outcome()).toBe('/releases/3.5.36/etcd');
  rmSync(wal, { recursive: true });
  expect([await outcome(), setAside()]).toEqual([lost, ['wiped']]);
});

test('a member starts without the record, but not without its certificates or after its data was stored', async () => {
  const { holdMember, outcome, record, transport, layout } = instance();
  holdMember({ tls: files });
  for (const call of Object.values(record).filter((one) => 'mock' in one)) call.mockRejectedValue(throttled);
  transport.secure.mockRejectedValueOnce(throttled);
  expect(await outcome()).toContain('there are no certificates yet: throttled');
  expect(await outcome()).toBe('/releases/3.6.17/etcd');
  writeFileSync(markersOnRoot(layout.state).storedData.path, '');
  expect(await outcome()).toMatch(/^leaving: the data of this member is the final backup/);
});

test('a member that RecoverCluster replaces starts only after that operation has ended', async () => {
  const { holdMember, outcome, record, context } = instance();
  holdMember();
  const { recovery } = markersOnRoot(context.layout.state);
  recovery.write({ token: 4, data: partly({ key: 'k' }) });
  record.lock.mockResolvedValueOnce({ holder: 'arn:recover', token: 4 }).mockRejectedValueOnce(throttled);
  expect(await outcome()).toBe('leaving: arn:recover has stored the data of this member and replaces it');
  expect([await outcome(), recovery.read()?.data]).toEqual([expect.stringContaining('throttled'), { key: 'k' }]);
  record.lock.mockResolvedValue({ holder: 'arn:other', token: 5 });
  expect([await outcome(), recovery.read()]).toEqual(['/releases/3.6.17/etcd', null]);
});

test('an instance joins with new certificates, and not while the cluster waits for stored data', async () => {
  const { outcome, record, transport, phases } = instance();
  record.bootstrap.mockResolvedValue({ ...bootstrap, createdAt: 'Monday' });
  transport.ofNewMembers.mockResolvedValue('tls');
  record.dormant.mockResolvedValueOnce(null).mockResolvedValue({ data: { key: 'k' } });
  expect(await outcome()).toBe('joining: the cluster has changed: checking again');
  expect([phases[0], transport.secure.mock.calls]).toEqual([expect.stringMatching(/^joining: .*has to join$/), []]);
  Object.assign(record, { recovering: async () => ({ token: 1, folder: 'other/' }) });
  record.lock.mockResolvedValue({ holder: 'arn:recover', token: 1 });
  expect(await outcome()).toBe('joining: RecoverCluster chooses other data');
});

test('an instance backs off to at most 2 s while it waits, and retries an installation', async () => {
  const { outcome, record, releases, clock, phases } = instance();
  for (let count = 0; count < 7; count++) record.bootstrap.mockResolvedValueOnce(null);
  releases.installed.mockReturnValue(null);
  releases.install.mockRejectedValueOnce(throttled);
  clock.sleep.mockResolvedValue(null);
  expect(await outcome()).toBe('/new/etcd');
  const pauses: number[] = clock.sleep.mock.calls.flat();
  expect(pauses[0]).toBeLessThan(pauses[1] ?? 0);
  expect(Math.max(...pauses)).toBe(2_000);
  expect(phases.slice(7, 9)).toEqual([
    'installingRelease: etcd 3.5.36 is being installed',
    'installingRelease: throttled',
  ]);
});

test('the reason for waiting is logged when it changes, as an error if the instance cannot join', async () => {
  const { outcome, record, clock, log } = instance();
  record.bootstrap.mockImplementation(inOrder(null, null, { members: [] }));
  clock.sleep.mockImplementation(inOrder<null>(null, null, null, new Error('the instance waits')));
  await outcome();
  expect(log.mock.calls.map(([event, { phase }, level]) => [event, phase, level])).toEqual([
    ['waiting', 'awaitingBootstrap', 'info'],
    ['waiting', 'awaitingJoin', 'error'],
  ]);
});

test.each([
  ['before it has begun', null, { adopt: { endpoints: [] } }, /^awaitingAdoption: it is not prepared/],
  ['after its rollback', { ...bootstrap, adopted: true }, null, /^awaitingAdoption: the adoption was rolled back/],
])('an instance waits for an adoption %s', async (_, recorded, settings, phase) => {
  const { outcome, record, transport } = instance();
  Object.assign(transport, { trustOldCluster: inOrder(throttled) });
  record.bootstrap.mockResolvedValue(recorded);
  record.settings.mockResolvedValue(settings);
  expect(await outcome()).toMatch(phase);
});

test('an instance that has joined notes its member, and starts the release of the cluster', async () => {
  const { outcome, record, disk, context } = instance();
  record.bootstrap.mockResolvedValue({ ...bootstrap, createdAt: 'Monday', adopted: true });
  record.adoption.mockResolvedValue({ phase: 'joining' });
  disk.register({ memberId: 'id-10.0.0.1', started: false });
  const members = [knownMember('i-2'), knownMember('10.0.0.1', { name: '', healthy: false })];
  const etcd = { peers: inOrder([]), servesV2: inOrder(false) };
  Object.assign(context, { etcd, readClusterView: inOrder(viewOf(members, { version: '3.6.17' })) });
  expect(await outcome()).toBe('/releases/3.6.17/etcd');
  expect([disk.owner(), disk.member()]).toMatchObject(['i-1', { clusterState: 'existing', clusterToken: 'token' }]);
});
