import { describe, expect, test } from '@jest/globals';
import { mebibyte } from '#model/data/volumeSpace.ts';
import { formatFinding } from '#model/reports/findings.ts';
import { formatLockValue } from '#model/rules/adoptionSteps.ts';
import { adoptionTimeoutMs, buildAdoptionPlan } from '../../../tasks/adoption/decide/adoptionPlan.ts';
import { type AdoptionFacts, adoptionProblems } from '../../../tasks/adoption/decide/adoptionPreflight.ts';
import { allowing, factsWith, group, oldMember, record } from './facts.ts';

type Change = Parameters<typeof oldMember> extends [number, ...infer Rest] ? Rest : never;
const third = (...change: Change) => ({ members: [oldMember(1), oldMember(2), oldMember(3, ...change)] });
const all = (version: string) => ({
  members: [1, 2, 3].map((n) => oldMember(n, { version, clusterVersion: version })),
});
const given = (more: Partial<AdoptionFacts>) => factsWith({}, more);
const large = third({ databaseBytes: 641 * mebibyte });
const alone = (version: string) =>
  factsWith({ members: [oldMember(1, { version, clusterVersion: version, listed: ['1'] })] }, noGroup);
const noGroup = { adopt: { endpoints: ['http://10.0.0.1:2379'] }, oldGroups: [] };
const withTls = (version: string, users: 'v2' | 'withoutAgent') =>
  factsWith(
    { users, members: all(version).members.map((one) => ({ ...one, peerUrls: [`https://${one.address}:2380`] })) },
    { adopt: { endpoints: ['https://10.0.0.1:2379'] } },
  );

describe('the preflight of an adoption', () => {
  test.each<[string, AdoptionFacts]>([
    ['a healthy cluster', factsWith()],
    ['etcd 2.3', factsWith(all('2.3.0'))],
    ['different patch releases', factsWith(third({ version: '3.2.1' }))],
    ['its own lock key', factsWith({ lockValue: formatLockValue('etcd', 0) })],
    ['data that fits the tmpfs', factsWith(third({ residentBytes: 640 * mebibyte }))],
    ['more data, if the operator says so', factsWith(large, { ignore: ['memory'] })],
    ['more data in a cluster without the v2 API', factsWith({ ...large, servesV2: false })],
    ['a clock that is 3 s off', factsWith(third({ clockAheadMs: 3_000 }))],
    ['a TTL of one hour', factsWith({ oldNames: { records: [{ ...record, ttlSeconds: 3_600 }], problem: '' } })],
    ['no old names', factsWith({ oldNames: { records: [], problem: '' } }, { legacyNames: undefined })],
    ['a group by its name', given({ adopt: { ...noGroup.adopt, group: 'old-group' } })],
    ['a member without an IPv4 address', factsWith(third({}, { ipv4: '' }), noGroup)],
    ['one member of 3.4', alone('3.4.15')],
    ['users with TLS', withTls('3.2.0', 'withoutAgent')],
  ])('accepts %s', (_, facts) => expect(adoptionProblems(facts)).toEqual({ lasting: [], passing: [] }));

  const endpoints = ['c1', 'c2'].map((clusterId, n) => ({ url: `http://h${n}:2379`, clusterId, problem: '' }));
  test.each<[string, AdoptionFacts]>([
    ['different clusters: http://h0:2379 to c1, http://h1:2379 to c2', factsWith({ endpoints })],
    ["http://10.1.0.2:2379 of this stack's own", given({ adopt: { endpoints: ['http://10.1.0.2:2379'] } })],
    ['adopt.stack is old, but eu-west-1 has no stack', given({ oldGroups: [] })],
    ['adopt.group is g, but', given({ oldGroups: [], adopt: { ...noGroup.adopt, group: 'g' } })],
    ['has several Auto Scaling groups', given({ oldGroups: [group, { ...group, addresses: new Map() }] })],
    ['set clientCidrs', given({ admitsClients: false })],
    ['sg-1 does not allow the old members at 10.0.0.2, 10.0.0.3', given({ security: allowing('10.0.0.1/32') })],
    ['sg-1 does not allow the old members at 10.0.0.1,', given({ security: allowing('10.0.0.0/24', 2379) })],
    ['runs etcd 2.2.5: upgrade it', factsWith(all('2.2.5'))],
    ['versions 3.2 and 3.3', factsWith(third({ version: '3.3.27' }))],
    ['versions 3.2 and 3.1', factsWith(third({ clusterVersion: '3.1.0' }))],
    ['i-7 holds the key /_upgrade_lock', factsWith({ lockValue: 'i-7' })],
    [
      'old3 (10.0.0.3) holds up to 641 MiB, and its WAL needs up to 384 MiB, which may fill a tmpfs of 1024 MiB',
      factsWith(large),
    ],
    ['holds up to 641 MiB', factsWith(third({ residentBytes: 641 * mebibyte }), { ignore: ['clients'] })],
    ['has 641 MiB, and quotaMiB is 700', factsWith(large, { quotaMiB: 700, ignore: ['memory'] })],
    ['must both use TLS, or neither', factsWith(third({}, { peerUrls: ['https://10.0.0.3:2380'] }))],
    ['2 old members share the host 10.0.0.2', factsWith(third({}, { address: '10.0.0.2:4001' }))],
    ['has one member', alone('3.3.27')],
    ['has auth on', factsWith({ users: 'withoutAgent' })],
    ['has auth on', withTls('3.1.20', 'withoutAgent')],
    ['has auth on', withTls('3.2.0', 'v2')],
    ['old3 (10.0.0.3) has no instance', given({ oldGroups: [{ ...group, addresses: without('i-3') }] })],
    ['i-4 of old-group is not a member', given({ oldGroups: [{ ...group, addresses: withMore('i-4') }] })],
    ['Z1, which the agents cannot read: denied', factsWith({ oldNames: { records: [], problem: 'denied' } })],
    ['Z1 has no record such as', factsWith({ oldNames: { records: [], problem: '' } })],
    ['at most 3600 s', factsWith({ oldNames: { records: [{ ...record, ttlSeconds: 3_601 }], problem: '' } })],
    ['must be a simple', factsWith({ oldNames: { records: [{ ...record, routing: 'other' }], problem: '' } })],
    ['must be a simple record', factsWith({ oldNames: { records: [{ ...record, ttlSeconds: null }], problem: '' } })],
  ])('refuses: %s', (text, facts) => {
    const { lasting, passing } = adoptionProblems(facts);
    expect([lasting.map(formatFinding), passing]).toEqual([[expect.stringContaining(text)], []]);
  });

  const silent = { url: 'http://10.0.0.3:2379', clusterId: '', problem: 'timeout' };
  test.each<[string, AdoptionFacts]>([
    ['only 3 of 5 new instances exist', given({ members: 5 })],
    ['on i-1, the agent cannot', given({ members: 1, surveys: [{ instanceId: 'i-1', result: null, problem: '' }] })],
    ['on i-new1, i-new2, i-new3, no release', factsWith({ releaseProblem: 'no release' })],
    [
      'the endpoint http://10.0.0.3:2379',
      factsWith({ ...third({}, { clientProblem: 'timeout' }), endpoints: [silent] }),
    ],
    [
      'the peer port of old3 (10.0.0.3) does not answer (timeout): check',
      factsWith(third({}, { peerProblem: 'timeout' })),
    ],
    ['#tls-and-users', factsWith(third({}, { clientProblem: 'bad certificate', state: null }))],
    ['has not finished joining', factsWith(third({}, { isLearner: true }))],
    ['has not finished joining', factsWith(third({}, { name: '' }))],
    ['is not healthy: no leader', factsWith(third({ readProblem: 'no leader' }))],
    ['lists other members', factsWith(third({ listed: ['3'] }))],
    ['the alarm NOSPACE', factsWith(third({ alarms: ['NOSPACE'] }))],
    [
      'the client port of old1',
      factsWith({ members: [oldMember(1, {}, { clientProblem: 'timeout', state: null })] }, noGroup),
    ],
    ['is 3 s off', factsWith(third({ clockAheadMs: 3_001 }))],
    ['is 4 s off', factsWith(third({ clockAheadMs: -4_000 }))],
  ])('waits, then refuses: %s', (text, facts) =>
    expect(adoptionProblems(facts)).toEqual({ lasting: [], passing: [expect.stringContaining(text)] }),
  );
});

describe('a certificate that one side does not trust', () => {
  const rejected = '80B1:error:0A000418:SSL routines:ssl3_read_bytes:tlsv1 alert unknown ca:rec_layer_s3.c:916:';
  const unknown = 'unable to verify the first certificate';
  const atEndpoints = (problem: string, more = {}) => ({
    members: [],
    endpoints: [1, 2, 3].map((n) => ({ url: `https://10.0.0.${n}:2379`, clusterId: '', problem, ...more })),
  });
  const atPeers = (peerProblem: string) => ({ members: [1, 2, 3].map((n) => oldMember(n, {}, { peerProblem })) });

  test.each([
    [/old members do not trust the new CA \(.*crossSigned/, atEndpoints(rejected)],
    [/do not trust the new CA for peers.*old3.*--peer-cert-allowed-cn/, atPeers(rejected)],
    [/do not accept the field certificate/, atEndpoints(rejected, { hasLoginFailed: true })],
    [/lacks the CA of the old members/, atEndpoints(unknown)],
    [/lacks the CA of the old peers/, atPeers(unknown)],
  ])('has one reason for all instances and members: %s', (reason, survey) => {
    const { passing } = adoptionProblems(factsWith(survey));
    expect(passing).toEqual([expect.stringMatching(reason)]);
    expect(passing.join()).not.toContain('SSL routines');
  });
});

function without(instanceId: string) {
  return new Map([...group.addresses].filter(([id]) => id !== instanceId));
}

function withMore(instanceId: string) {
  return new Map([...group.addresses, [instanceId, '10.0.0.9']]);
}

describe('the plan of an adoption', () => {
  test('has the lowest release, and suspends only the processes that run', () => {
    const { old, steps, warnings } = buildAdoptionPlan(factsWith(third({ version: '3.2.1' }), { members: 5 }));
    expect(old).toMatchObject({ clusterId: 'c1', etcdVersion: '3.2.1', transport: 'plain', records: [record] });
    const members = [1, 2, 3].map((n) => ({ name: `old${n}`, address: `10.0.0.${n}`, instanceId: `i-${n}` }));
    const suspends = ['Launch', 'ReplaceUnhealthy', 'HealthCheck', 'AlarmNotification', 'ScheduledActions'];
    expect(old).toMatchObject({
      needsLockKey: true,
      needsUser: false,
      members,
      group: { name: 'old-group', suspends },
    });
    expect(steps).toEqual([
      `Suspend ${suspends.join(', ')} of old-group.`,
      'Write /_upgrade_lock and /_self_maintenance_lock, so that an old leader removes no new member.',
      'Add 5 members with etcd 3.2.1, one by one. All 3 old members stay.',
      'Back up a new member to the archive.',
      'Point the DNS records below release.example.org to the new members, and wait for their TTL.',
      'Show the old members that still serve clients.',
      'Wait for the confirmation. From then on there is no way back.',
      'Remove the old members, one by one, the leader last.',
      expect.stringContaining('set the size of old-group to 0'),
    ]);
    expect(warnings).toEqual([expect.stringContaining('may stay down'), expect.stringContaining('causes an election')]);
  });

  test('writes no lock key to a cluster with TLS', () => {
    const { old, steps, warnings } = buildAdoptionPlan({ ...withTls('3.3.0', 'withoutAgent'), legacyNames: undefined });
    expect(old).toMatchObject({ transport: 'tls', needsLockKey: false, needsUser: true });
    expect(steps.map((step) => step.split(' ')[0]).join(' ')).toBe(
      'Suspend Create Add Back Transfer Show Wait Remove Restart Leave',
    );
    expect(steps.at(-3)).toBe('Remove the old members, one by one.');
    expect(warnings).toEqual([]);
  });

  test('comes from an instance that has reached the old cluster', () => {
    const { surveys } = factsWith({ members: [] });
    expect(buildAdoptionPlan(given({ surveys: [...surveys, ...factsWith().surveys] }))).toEqual(
      buildAdoptionPlan(factsWith()),
    );
    expect(() => buildAdoptionPlan(given({ surveys }))).toThrow('no instance has reached the old cluster');
  });

  test('gives each step more time than a member has, and minutes more for a large quota', () => {
    expect(adoptionTimeoutMs(900_000, 0)).toBeGreaterThan(900_000);
    expect(adoptionTimeoutMs(900_000, 625)).toBeGreaterThan(adoptionTimeoutMs(900_000, 0) + 240_000);
  });

  test('warns without a group, and without the old names of members that are named after instances', () => {
    const members = [1, 2, 3].map((n) => oldMember(n, {}, { name: `i-0000000${n}` }));
    expect(buildAdoptionPlan(factsWith({ members }, { ...noGroup, legacyNames: undefined })).warnings.join()).toMatch(
      /STUPS.*names no stack or group.*legacyNames is missing/,
    );
  });

  test('does not speak of STUPS for another cluster with the v2 API, but still protects the new members', () => {
    const facts = factsWith(large, { ...noGroup, legacyNames: undefined });
    expect(adoptionProblems(facts)).toEqual({ lasting: [], passing: [] });
    expect(JSON.stringify(buildAdoptionPlan(facts))).not.toMatch(/STUPS|legacyNames/);
    expect(buildAdoptionPlan(facts).old?.needsLockKey).toBe(true);
  });
});
