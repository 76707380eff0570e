import { describe, expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import { clientUrl, formatInitialCluster, peerUrl } from '#model/dns/addresses.ts';
import {
  buildEtcdArguments,
  type MemberSpec,
  toBesidePortFields,
  toStart,
  withStart,
} from '#model/process/arguments.ts';
import { latestPatch } from '#model/versions/minors.ts';
import { minors } from '#model/versions/versions.ts';
import { forAll } from '../../../forAll.ts';

const spec = (version: string, more: Partial<MemberSpec> = {}): MemberSpec => ({
  name: 'i-1',
  version,
  dataDir: '/var/lib/etcd/data',
  address: '10.0.0.1',
  members: [
    { name: 'i-2', peerUrl: peerUrl('10.0.0.2') },
    { name: 'i-1', peerUrl: peerUrl('10.0.0.1') },
  ],
  clusterToken: 'token',
  clusterState: 'new',
  ...more,
});

describe('addresses', () => {
  test('are on the ports registered for etcd', () => {
    expect([clientUrl('10.0.0.1'), peerUrl('10.0.0.1')]).toEqual(['http://10.0.0.1:2379', 'http://10.0.0.1:2380']);
    expect([clientUrl('10.0.0.1', true), peerUrl('10.0.0.1', true)]).toEqual([
      'https://10.0.0.1:2379',
      'https://10.0.0.1:2380',
    ]);
  });

  test('of the initial cluster do not depend on the order of the members', () => {
    const member = fc.record({ name: fc.stringMatching(/^i-[0-9a-f]{8}$/), peerUrl: fc.ipV4().map(peerUrl) });
    forAll(fc.uniqueArray(member, { selector: ({ name }) => name, maxLength: 7 }), fc.nat(), (members, turn) => {
      const at = members.length === 0 ? 0 : turn % members.length;
      expect(formatInitialCluster([...members.slice(at), ...members.slice(0, at)])).toBe(formatInitialCluster(members));
    });
  });
});

describe('the command line', () => {
  test.each(minors)('of %s has the flags of that minor and no others', (minor) => {
    const version = latestPatch(minor);
    const flags = buildEtcdArguments(spec(version)).map((flag) => flag.split('=')[0]);
    expect(new Set(flags).size).toBe(flags.length);
    expect(flags.includes('--strict-reconfig-check')).toBe(!['2.0', '2.1', '2.2'].includes(minor));
    expect(flags.includes('--logger')).toBe(minors.indexOf(minor) >= minors.indexOf('3.4'));
    expect(flags).not.toContain('--enable-v2');
  });

  test('has the name, the addresses and the members', () => {
    expect(buildEtcdArguments(spec('3.5.36')).slice(0, 9)).toEqual([
      '--name=i-1',
      '--data-dir=/var/lib/etcd/data',
      '--listen-peer-urls=http://10.0.0.1:2380',
      '--listen-client-urls=http://10.0.0.1:2379',
      '--initial-advertise-peer-urls=http://10.0.0.1:2380',
      '--advertise-client-urls=http://10.0.0.1:2379',
      '--initial-cluster=i-1=http://10.0.0.1:2380,i-2=http://10.0.0.2:2380',
      '--initial-cluster-token=token',
      '--initial-cluster-state=new',
    ]);
  });

  const tls = {
    server: { certificate: '/c/server.pem', key: '/c/server-key.pem' },
    peer: { certificate: '/c/peer.pem', key: '/c/peer-key.pem' },
    trusted: '/c/ca.pem',
  };

  test.each(minors)('of %s with TLS requires certificates from clients and peers, at https addresses', (minor) => {
    const version = latestPatch(minor);
    const plain = buildEtcdArguments(spec(version));
    const given = buildEtcdArguments(spec(version, { tls }));
    const flags = given.map((flag) => flag.split('=')[0]);
    expect(new Set(flags).size).toBe(flags.length);
    for (const name of ['listen-peer', 'listen-client', 'initial-advertise-peer', 'advertise-client'])
      expect(given.find((flag) => flag.startsWith(`--${name}-urls=`))).toContain('=https://10.0.0.1:');
    const common = [
      '--cert-file=/c/server.pem',
      '--key-file=/c/server-key.pem',
      '--peer-cert-file=/c/peer.pem',
      '--peer-key-file=/c/peer-key.pem',
    ];
    const authorities =
      minor === '2.0'
        ? ['--ca-file=/c/ca.pem', '--peer-ca-file=/c/ca.pem']
        : [
            '--trusted-ca-file=/c/ca.pem',
            '--client-cert-auth=true',
            '--peer-trusted-ca-file=/c/ca.pem',
            '--peer-client-cert-auth=true',
          ];
    const named = ['2.0', '2.1', '2.2', '2.3', '3.0', '3.1', '3.2'].includes(minor)
      ? []
      : ['--peer-cert-allowed-cn=etcd-appliance-peer'];
    expect(given.filter((flag) => /cert|key|ca-file/.test(flag))).toEqual([...common, ...authorities, ...named]);
    expect(plain.filter((flag) => /cert|key-file|ca-file|https/.test(flag))).toEqual([]);
  });

  test('admits any name of a peer only while the cluster has old members', () =>
    expect(buildEtcdArguments(spec('3.5.36', { tls, admitsOldPeers: true })).join()).not.toContain('allowed-cn'));

  test('enables the v2 API on request, in the minors that have the flag', () => {
    const enables = (minor: string) =>
      buildEtcdArguments(spec(`${minor}.5`, { v2Api: true })).includes('--enable-v2=true');
    expect(minors.filter(enables)).toEqual(['3.2', '3.3', '3.4', '3.5']);
  });

  test.each([
    [100, ['--snapshot-count=100']],
    [0, []],
  ])('of a restart with the snapshot count %i has %j', (snapshotCount, flags) => {
    const before = spec('3.5.36', { tuning: { snapshotCount: 5_000 } });
    const after = withStart(before, { ...toStart(before), snapshotCount });
    expect(buildEtcdArguments(after).filter((flag) => flag.includes('snapshot'))).toEqual(flags);
    expect(toStart(after)).toEqual({ version: '3.5.36', snapshotCount, v2Api: false, transport: 'plain' });
  });

  test('has tuning flags only if they are set', () => {
    const tuning = { snapshotCount: 10_000 };
    expect(buildEtcdArguments(spec('2.3.8', { tuning }))).toEqual(expect.arrayContaining(['--snapshot-count=10000']));
    expect(buildEtcdArguments(spec('2.3.8')).join()).not.toContain('snapshot');
  });
});

test('an adopted cluster keeps the additional port with any release', () => {
  expect(toBesidePortFields({ etcdVersion: '3.5.36', adopted: true })).toEqual({ keepsBeside: true });
  expect(toBesidePortFields({ etcdVersion: '3.5.36' })).toEqual({});
});
