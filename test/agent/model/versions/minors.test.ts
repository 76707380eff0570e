import { expect, test } from '@jest/globals';
import { canShorten, sameTiming, timingArguments } from '#model/process/timing.ts';
import {
  chooseLadderSnapshotCount,
  getHopFacts,
  mayBeDowngrading,
  takesPartInDowngrades,
  whyKnownBad,
  whyNoWayBack,
} from '#model/versions/hops.ts';
import {
  getDataApi,
  getMinorFacts,
  type MinorFacts,
  needsV2Flag,
  servesTls,
  servesV2Api,
} from '#model/versions/minors.ts';
import { minors } from '#model/versions/versions.ts';

test.each([
  ['3.3.27', [false, true, true]],
  ['3.4.45', [true, false, true]],
  ['3.5.36', [true, false, true]],
  ['3.6.17', [false, false, false]],
])('whether %s needs a flag for the v2 API, and serves that API without and with it', (version, expected) =>
  expect([needsV2Flag(version), servesV2Api(version), servesV2Api(version, true)]).toEqual(expected),
);

test('3.0 serves the v2 API until the cluster version is 3.0', () =>
  expect(['2.3.0', '3.0.0', null].map((cluster) => getDataApi('3.0.17', cluster))).toEqual(['v2', 'v3', 'v3']));

test('TLS works from 2.0.5 on, and a shorter election timeout from 3.5.0 on', () => {
  expect(['2.0.4', '2.0.5'].map(servesTls)).toEqual([false, true]);
  expect(['3.4.45', '3.5.0'].map(canShorten)).toEqual([false, true]);
});

test('3.0 cannot be rolled back to 2.3, but to an older patch', () => {
  const isClosed = (older: string) => whyNoWayBack('3.0.17', older) !== null;
  expect(['2.3.8', '3.0.16', '3.1.0'].map(isClosed)).toEqual([true, false, false]);
});

test.each([
  { heartbeatIntervalMs: 100, electionTimeoutMs: 2_000 },
  { heartbeatIntervalMs: 150, electionTimeoutMs: 1_000 },
])('a timing with one changed value is not the default: %j', (timing) => {
  expect(sameTiming(timing)).toBe(false);
  expect(timingArguments('3.5.36', timing)).toContain(`--election-timeout=${timing.electionTimeoutMs}`);
});

test('releases before 2.0.3 and 3.5.3 are known to be bad', () =>
  expect(['1.0.0', '2.0.2', '2.0.3', '3.4.45', '3.5.2', '3.5.3'].filter(whyKnownBad)).toEqual(['2.0.2', '3.5.2']));

test('an upgrade takes fewer raft snapshots from 16 MiB and from 128 MiB of data on', () =>
  expect([15, 16, 127, 128].map((mib) => chooseLadderSnapshotCount(mib * 1024 ** 2))).toEqual([
    100, 1_000, 1_000, 5_000,
  ]));

test.each<[string, string, string, (facts: MinorFacts) => boolean]>([
  ['the v2 API by default', '2.0', '3.3', (facts) => facts.v2ByDefault],
  ['--strict-reconfig-check', '2.3', '3.7', (facts) => facts.strictReconfigCheck],
  ['--enable-v2', '3.2', '3.5', (facts) => facts.enableV2],
  ['--logger', '3.4', '3.7', (facts) => facts.logger],
  ['arm64', '3.4', '3.7', (facts) => facts.arm64],
  ['learners', '3.4', '3.7', (facts) => facts.learners],
  ['TLS and HTTP on one port', '3.0', '3.7', ({ tls }) => tls.onePort],
  ['the v3 API over TLS with every build', '3.1', '3.7', ({ tls }) => tls.v3Api === 'yes'],
  ['certificates that change without a restart', '3.2', '3.7', ({ tls }) => tls.reloads],
  ['--peer-cert-allowed-cn', '3.3', '3.7', ({ tls }) => tls.peerCommonName],
])('etcd has %s from %s to %s', (_what, first, last, has) => {
  const expected = minors.filter((minor) => minor >= first && minor <= last);
  expect(minors.filter((minor) => has(getMinorFacts(`${minor}.0`)))).toEqual(expected);
});

test('each hop has its requirements', () => {
  const rows = minors.flatMap((minor) =>
    Object.entries(getHopFacts(minor)).map(
      ([name, { value }]) => `${minor} ${name}${value === true ? '' : ` ${value}`}`,
    ),
  );
  expect(rows.sort()).toEqual([
    '2.1 leastPatch 2.0.3',
    ...['3.0 noWayBack', '3.0 swapOnly'],
    ...['3.1 raftSnapshot', '3.1 v3Key'],
    '3.3 leastPatchWithAuth 3.2.31',
    ...['3.5 authOff', '3.5 raftSnapshot', '3.5 v3Key'],
    ...['3.6 downgrade', '3.6 emptyV2Store', '3.6 leastPatch 3.5.32', '3.6 raftSnapshot', '3.6 v2ApiOff'],
    ...['3.7 downgrade', '3.7 leastPatch 3.6.11', '3.7 raftSnapshot'],
  ]);
});

test('members take part in a downgrade from 3.5.32 on', () =>
  expect(['3.5.31', '3.5.32', '3.6.0'].map(takesPartInDowngrades)).toEqual([false, true, true]));

test.each([
  ['3.6.17', '3.5.0', true],
  ['3.6.17', '3.6.0', false],
  ['3.6.17', null, false],
  ['3.5.36', '3.4.0', false],
  ['9.0.0', '3.7.0', false],
])('a member with %s and the cluster version %s may be in a downgrade: %s', (version, cluster, expected) =>
  expect(mayBeDowngrading(version, cluster)).toBe(expected),
);
