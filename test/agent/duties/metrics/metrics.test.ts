import fs, { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { beforeEach, expect, jest, test } from '@jest/globals';
import { AwsCallError } from '../../../../agent/clients/aws/awsErrors.ts';
import { createMetrics, keepPublishing, type Metrics } from '../../../../agent/duties/metrics/metrics.ts';
import { formatEndpoint } from '../../../../agent/host/connections.ts';
import { layoutBelow } from '../../../../agent/host/layout.ts';
import type { Description } from '../../../../agent/protocol.ts';
import { replace } from '../../../fakes/builtins.ts';
import { answerRequests } from '../../../fakes/http.ts';
import { useTimersWithSleep } from '../../../fakes/time.ts';
import { newFolder } from '../../../folders.ts';
import { quietAgent } from '../../description.ts';
import { startEtcdStub } from '../../etcdStub.ts';
import { knownMember } from '../../model/members.ts';
import { awsAnswering, contextWith } from '../context.ts';

type Fields = Readonly<Record<string, unknown>>;

const identity = {
  instanceId: 'i-00000001',
  address: '127.0.0.1',
  zone: 'a',
  region: 'eu-west-1',
  cluster: 'etcd',
  table: 't',
  bucket: 'b',
  signerArn: '',
  homeRegion: 'eu-west-1',
};

let root: string;
let records: Fields[];
let called: { target: string; input: Fields }[];
let answers: (Error | null)[];
let viewReads: number;
let description: Description;

beforeEach(() => {
  root = newFolder();
  records = [];
  called = [];
  answers = [];
  viewReads = 0;
  description = {
    ...identity,
    ...quietAgent,
    member: { id: 'a', clusterId: 'c', clusterVersion: '3.5.0', isLeader: false, leaderId: 'b', members: [] },
  };
});

const fails = () => Promise.reject(new Error('throttled'));
const hangs = () => new Promise<never>(() => {});
const withoutTable = (read: () => Promise<never>) => ({
  settings: read,
  lock: read,
  bootstrap: read,
  'restore-test': read,
  archive: read,
  readCertifiedClients: read,
});

function start({ record, ...more }: Fields & { readonly record?: object } = {}): Metrics {
  const aws = awsAnswering(async (_service, target, input) => {
    called.push({ target, input: { ...input } });
    const answer = answers.shift() ?? null;
    if (answer !== null) throw answer;
    return {};
  });
  return createMetrics(
    contextWith({
      identity,
      layout: layoutBelow(root),
      aws,
      clock: { awsMs: () => 600_000, sleep: hangs },
      record: { ...withoutTable(fails), settings: async () => ({}), ...record },
      readClusterView: async () => {
        viewReads++;
        return { state: null, reason: 'no member answers a linearizable read' };
      },
      log: (event, fields = {}) => void (event === 'metrics' && records.push(fields)),
      describe: async () => description,
      ...more,
    }),
  );
}

const last = () => records.at(-1) ?? {};
const seesLeader = (leaderId: string | null) => {
  const { member } = description;
  description = { ...description, member: member && { ...member, leaderId } };
};

test.each([
  ['other', 1],
  ['lockHeld', 0],
] as const)("while the leader's repairs pause for the reason %s, DnsUnknown is %i", async (code, DnsUnknown) => {
  const { member } = description;
  description = {
    ...description,
    member: member && { ...member, isLeader: true },
    dns: { verdict: 'inSync', reason: 'all names are right' },
    housekeeping: { at: 'then', paused: 'no view', code, findings: [] },
  };
  await start().publish();
  expect(records).toContainEqual(expect.objectContaining({ DnsUnknown }));
});

test('the log and the log group get the same record', async () => {
  await start().publish();
  expect(records).toHaveLength(1);
  expect(last()).toMatchObject({ Cluster: 'etcd', Member: 'i-00000001', MemberHealthy: 1, HasLeader: 1 });
  const [{ target, input } = { target: '', input: {} }] = called;
  expect(target).toBe('PutLogEvents');
  expect(input).toMatchObject({ logGroupName: '/etcd-appliance/etcd', logStreamName: 'i-00000001' });
  const [event] = input.logEvents as { message: string; timestamp: number }[];
  expect(JSON.parse(event?.message ?? '')).toEqual(last());
});

test.each([
  ['2.3.8', false, 0],
  ['3.3.27', false, 0],
  ['2.3.8', true, 1],
  ['3.5.36', false, 1],
])('etcd %s names a leader, and answers reads: %s. HasLeader is %i', async (version, answersReads, HasLeader) => {
  description = { ...description, answersReads, etcd: { ...description.etcd, version } };
  await start().publish();
  expect(last()).toMatchObject({ HasLeader });
});

const notApplied = { problems: [{ text: '', heading: 'users-not-applied' }] };
const rejected = { member: null, health: { verdict: 'unhealthy', reasons: ['rejected'], codes: ['authRejected'] } };

test.each([
  ['is on', true, 400, {}, 0],
  ['is off', true, 200, {}, 1],
  ['is unknown', true, 503, {}, undefined],
  ['is on, and the users are not applied', true, 400, notApplied, 1],
  ['is on, and rejects the agent', true, 400, rejected, 1],
  ['is off, and not wanted', undefined, 200, notApplied, undefined],
])('a follower reports that auth %s', async (_, auth, status, more, value) => {
  Object.assign(description, more);
  answerRequests(() => [status, status === 400 ? 'etcdserver: user name is empty' : '{}']);
  const record = { settings: async () => ({ auth }) };
  await start({ record, disk: { member: () => ({ version: '3.5.36' }) } }).publish();
  expect(last().AuthNotEnforced).toBe(value);
});

test('the agent creates a missing log stream', async () => {
  answers = [new AwsCallError('ResourceNotFoundException', 'no stream')];
  await start().publish();
  expect(called.map(({ target }) => target)).toEqual(['PutLogEvents', 'CreateLogStream', 'PutLogEvents']);
});

test("the leader publishes the archive's lag also without a view of the cluster", async () => {
  description = { ...description, member: { isLeader: true }, archiveBehindMs: 90_000 } as Description;
  await start({ record: { settings: async () => null }, readClusterView: async () => ({ state: null }) }).publish();
  expect(last().ArchiveBehind).toBe(90);
});

test('the log gets the record even if CloudWatch rejects it', async () => {
  answers = [new AwsCallError('AccessDeniedException', 'no')];
  await expect(start().publish()).rejects.toThrow('AccessDeniedException: no');
  expect(records).toHaveLength(1);
});

test('leader changes are counted between two records, also brief ones', async () => {
  const metrics = start();
  await metrics.publish();
  expect(last()).toHaveProperty('LeaderChanges', 0);
  for (const leader of ['b', 'c', null, 'c', 'b']) metrics.saw(leader);
  await metrics.publish();
  expect(last()).toHaveProperty('LeaderChanges', 2);
  seesLeader('d');
  await metrics.publish();
  expect(last()).toHaveProperty('LeaderChanges', 1);
  seesLeader(null);
  await metrics.publish();
  expect(last()).toMatchObject({ LeaderChanges: 0, HasLeader: 0 });
});

test('restarts and crashes are reported once, including those of agents that exited before they could', async () => {
  const crashed = (crashes: number) => {
    description = { ...description, etcd: { ...description.etcd, crashes } };
  };
  await start().publish();
  expect(last()).toMatchObject({ AgentRestarts: 0, EtcdCrashes: 0 });
  crashed(2);
  start();
  const metrics = start();
  await metrics.publish();
  expect(last()).toMatchObject({ AgentRestarts: 2, EtcdCrashes: 2 });
  await metrics.publish();
  expect(last()).toMatchObject({ AgentRestarts: 0, EtcdCrashes: 0 });
  crashed(3);
  await start().publish();
  expect(last()).toMatchObject({ AgentRestarts: 1, EtcdCrashes: 1 });
  const next = start();
  for (const crashes of [3, 3, 4, 4, 0]) {
    crashed(crashes);
    await next.publish();
  }
  const counts = records.slice(-5).map(({ AgentRestarts, EtcdCrashes }) => `${AgentRestarts} ${EtcdCrashes}`);
  expect(counts).toEqual(['1 0', '0 0', '0 1', '0 0', '0 0']);
});

test('only the leader reads the cluster view; without one, its record omits the cluster’s metrics', async () => {
  const metrics = start();
  await metrics.publish();
  expect(viewReads).toBe(0);
  const { member } = description;
  description = { ...description, member: member && { ...member, isLeader: true } };
  await metrics.publish();
  expect([viewReads, records.length]).toEqual([1, 2]);
});

test('an agent that has left publishes nothing', async () => {
  description = { ...description, phase: 'left' };
  await start().publish();
  expect(records).toEqual([]);
});

test('the lifetime of the certificates is reported in seconds, also if the disk is full', async () => {
  mkdirSync(join(layoutBelow(root).state, 'starts.json.new'), { recursive: true });
  description = {
    ...description,
    member: null,
    tls: {
      endsAt: '1970-01-01T00:11:00Z',
      lifetimeSeconds: 240,
      names: [],
      takenBack: { withdrawals: 0, revocations: 0 },
    },
  };
  await start().publish();
  expect(last()).toMatchObject({ CertificateLifeLeft: 60, CertificateLifeLeftPercent: 25, IsLeader: 0 });
});

const findings = [{ kind: 'deadMember', text: 'i-2 is dead' }];
test.each<[string, object, object, Fields]>([
  [
    'what its duties have found',
    { housekeeping: { paused: null, findings }, dns: { verdict: 'notOurs' }, data: { odd: [1], split: [2, 3] } },
    {},
    { MembersWanted: 3, DeadMembers: 1, DnsNotOurs: 1, DifferingMembers: 3, LockHeld: 0, RestoreUntestedFor: 600 },
  ],
  [
    'the last restore test and a held lock',
    { restoreTestedAt: '1970-01-01T00:09:00Z' },
    { lock: async () => ({ holder: 'upgrade-1' }) },
    { RestoreUntestedFor: 60, LockHeld: 1 },
  ],
  ['a name at a former member', { dns: { verdict: 'inSync', targets: [{ isStranded: true }] } }, {}, { DnsNotOurs: 1 }],
  ['a failed restore test', {}, { 'restore-test': async () => ({ failure: {} }) }, { RestoreTestFailed: 1 }],
  ['no failed restore test', {}, {}, { RestoreTestFailed: 0 }],
  ['nothing about an unknown restore test', {}, { 'restore-test': fails }, { RestoreTestFailed: undefined }],
  [
    'no value that is unknown',
    { housekeeping: { paused: 'the lock is held', findings } },
    { lock: fails, bootstrap: fails },
    { Voters: 1, DeadMembers: undefined, LockHeld: undefined, RestoreUntestedFor: undefined, NoSpaceAlarms: undefined },
  ],
])('the leader publishes %s for the cluster', async (_, described, reads, expected) => {
  description = { ...description, member: { isLeader: true }, ...described } as Description;
  const state = { members: [knownMember('i-1')], regions: [{ wanted: 3 }], peers: [] };
  const readBootstrap = async () => ({ createdAt: '1970-01-01T00:00:00Z' });
  const none = async () => null;
  const record = {
    settings: none,
    lock: none,
    'restore-test': none,
    archive: none,
    bootstrap: readBootstrap,
    ...reads,
  };
  const readClusterView = async () => ({ state });
  await start({ identity: { ...identity, address: '127.0.0.1:1' }, record, readClusterView }).publish();
  expect(records.map(({ Member }) => Member)).toEqual(['i-00000001', undefined]);
  expect(Object.fromEntries(Object.keys(expected).map((name) => [name, last()[name]]))).toEqual(expected);
});

test('the leader publishes the alarms that its etcd reports', async () => {
  description = { ...description, member: { isLeader: true } } as Description;
  const address = await startEtcdStub(1, () => ({ errors: ['memberID:1 alarm:NOSPACE'] }));
  const readClusterView = async () => ({ state: { members: [], regions: [], peers: [], version: '3.5.36' } });
  const record = {
    settings: async () => null,
    lock: fails,
    bootstrap: fails,
    archive: fails,
    'restore-test': fails,
  };
  await start({ identity: { ...identity, address }, record, readClusterView }).publish();
  expect(last().NoSpaceAlarms).toBe(1);
});

test.each([
  ['fail', fails],
  ['hang', hangs],
])('CloudWatch gets the records while the reads of DynamoDB %s', async (_, read) => {
  description = { ...description, member: { isLeader: true, leaderId: 'a' }, archiveBehindMs: 90_000 } as Description;
  await start({ record: withoutTable(read), readClusterView: read, clock: { sleep: async () => {} } }).publish();
  expect(JSON.stringify(called)).toMatch(/PutLogEvents.*HasLeader.*ArchiveBehind/);
});

test('a failed read of the settings adds no metric that they exclude', async () => {
  const readSettings = jest
    .fn()
    .mockResolvedValueOnce({ onlyMetrics: ['HasLeader'] })
    .mockImplementation(fails);
  const metrics = start({ record: { settings: readSettings } });
  for (const _ of [1, 2]) await metrics.publish();
  expect(last()).toMatchObject({ _aws: { CloudWatchMetrics: [{ Metrics: [{ Name: 'HasLeader' }] }] } });
});

test.each([
  ['awaitingBootstrap', false, 20, undefined],
  ['awaitingBootstrap', false, 90, 0],
  ['awaitingAdoption', false, 90, undefined],
  ['starting', true, 0, 0],
])('in the phase %s, with data %s, HasLeader after %i minutes is %s', async (phase, holdsData, minutes, value) => {
  description = { ...description, member: null, phase, holdsData } as Description;
  let nowMs = 0;
  const metrics = start({ clock: { monotonicMs: () => nowMs, sleep: hangs } });
  nowMs = minutes * 60_000;
  await metrics.publish();
  expect(last().HasLeader).toBe(value);
});

test('a nearly full data volume has no spare space, and one that fails hides no other metric', async () => {
  let failing = '';
  replace(fs, 'statfsSync', (path: string) => {
    if (path === failing) throw new Error('EIO');
    return { bavail: 1_000, bsize: 4_096 };
  });
  await start().publish();
  expect(last().DataVolumeSpare).toBeLessThan(0);
  failing = layoutBelow(root).dataVolume;
  await start().publish();
  expect([last().DataVolumeSpare, last().RootVolumeFree]).toEqual([undefined, 4_096_000]);
});

test('the first agent reports the crashes of etcd before its first record', async () => {
  description = { ...description, etcd: { ...description.etcd, crashes: 1 } };
  await start().publish();
  expect(last()).toMatchObject({ AgentRestarts: 0, EtcdCrashes: 1 });
});

/** Makes the kernel list these hosts at the client port until the test ends. */
function connected(hosts: () => readonly string[]): void {
  const { readFileSync } = fs;
  const row = (address: string) =>
    `0: ${formatEndpoint({ ...identity, port: 2379 })} ${formatEndpoint({ address, port: 50_000 })}`;
  const read = (path: string) => (path === '/proc/net/tcp' ? hosts().map(row).join('\n') : readFileSync(path, 'utf8'));
  replace(fs, 'readFileSync', read);
}

const agents = { instances: [{ address: '10.0.0.2' }] };
const none = undefined;
test.each([
  ['are the hosts other than agents since the last record', {}, 'both', agents, [none, 1, 0], [['10.9.0.1']]],
  ['do not exist once the member serves only TLS', {}, 'tls', agents, [none, 0, 0], []],
  ['are unknown without a view of the cluster', {}, 'plain', null, [none, none, none], []],
  ['are not counted without the setting legacyNames', none, 'plain', agents, [none, none, none], []],
])('clients without TLS %s', async (_, legacyNames, transport, state, counts, logged) => {
  description = { ...description, transport } as Description;
  let hosts: readonly string[] = [];
  connected(() => hosts);
  const log = jest.fn();
  const record = { settings: async () => ({ legacyNames }) };
  // The other agent's instance is newer than the last answer of EC2.
  let known = state && { instances: [] as object[] };
  async function readClusterView(need: string) {
    if (need === 'fresh') known = state;
    return { state: known };
  }
  const metrics = start({ record, readClusterView, log });
  await metrics.publish();
  for (hosts of [['10.9.0.1', '127.0.0.1'], ['10.9.0.1'], ['10.0.0.2']]) metrics.saw('b');
  await metrics.publish();
  await metrics.publish();
  const fields = (event: string) => log.mock.calls.flatMap(([name, one]) => (name === event ? [one] : []));
  expect(fields('metrics').map(({ PlainClients }) => PlainClients)).toEqual(counts);
  expect(fields('clients without TLS').map(({ clients }) => clients)).toEqual(logged);
});

test('the agent publishes after 5 s and then in the middle of each minute, also after failures', async () => {
  useTimersWithSleep();
  const atMs: number[] = [];
  void keepPublishing({ saw: () => {}, publish: fails }, contextWith({ log: () => void atMs.push(Date.now()) }));
  await jest.advanceTimersByTimeAsync(100_000);
  expect(atMs).toEqual([5_000, 30_000, 90_000]);
});

test('the leader publishes a metric for each client whose certificate ends, also while it cannot read them', async () => {
  const states = { valid: {}, endsSoon: {}, ended: {}, dismissed: { state: 'ended', dismissed: true } };
  const clients = Object.entries(states).map(([name, more]) => ({ name, state: name, notAfter: 'then', ...more }));
  const readCertifiedClients = jest.fn().mockResolvedValueOnce(clients).mockImplementationOnce(fails);
  const metrics = start({ record: { readCertifiedClients } });
  await metrics.publish();
  description = { ...description, member: { isLeader: true } } as Description;
  readCertifiedClients.mockResolvedValue([]);
  for (const _ of [1, 2, 3]) await metrics.publish();
  const sent = called.map(({ input }) =>
    (input.logEvents as { message: string }[]).map((one) => JSON.parse(one.message)),
  );
  const named = ['ended', 'endsSoon'];
  expect(sent.map((all) => all.flatMap(({ Client }) => Client ?? []))).toEqual([[], named, named, []]);
  expect(sent[1]?.at(-1)).toMatchObject({
    _aws: {
      CloudWatchMetrics: [{ Dimensions: [['Cluster', 'Client']], Metrics: [{ Name: 'ClientCertificateEnding' }] }],
    },
    Cluster: 'etcd',
    ClientCertificateEnding: 1,
  });
});
