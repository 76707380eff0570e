import { X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { createServer } from 'node:tls';
import { afterEach, expect, jest, test } from '@jest/globals';
import { clientPort } from '#model/dns/addresses.ts';
import { lastingNames } from '#model/dns/endpointNames.ts';
import { presentToEtcd, reachEtcd } from '../../../../agent/clients/etcd/etcdHttp.ts';
import { HandshakeFailed } from '../../../../agent/clients/http.ts';
import { createTransport } from '../../../../agent/duties/certificates/transport.ts';
import { newFolder } from '../../../folders.ts';
import { partly } from '../../../partly.ts';
import { createTestAuthority } from '../../../tasks/certificates/testAuthority.ts';
import { contextWith } from '../context.ts';

test('a member that serves HTTP and TLS is checked for TLS too, since agents fall back to HTTP', async () => {
  const address = '127.20.250.1';
  const authority = await createTestAuthority();
  const place = { instanceId: 'i-1', address, domain: 'etcd.etcd.internal' };
  const [own, server] = [await authority.issue('client', place), await authority.issue('server', place)];
  let [alsoPlain, serial] = [true, 'AB'];
  const disk = { member: () => ({ version: '3.5.36', tls: {}, ...(alsoPlain && { alsoPlain }) }) };
  const transport = createTransport(
    contextWith({ identity: { address }, layout: { state: '/nowhere' }, disk }),
    partly({ identity: () => ({ ...own, authorities: authority.certificate }), serverSerial: () => serial }),
    partly({}),
    partly({}),
  );
  expect(await transport.refusesTls()).toBe(true);
  const etcd = createServer({ key: server.key, cert: server.certificate }).listen(clientPort, address);
  await once(etcd, 'listening');
  expect(await transport.refusesTls()).toBe(false);
  expect(await transport.isShown()).toBe(false);
  serial = new X509Certificate(server.certificate).serialNumber;
  expect(await transport.isShown()).toBe(true);
  etcd.close();
  alsoPlain = false;
  expect(await transport.refusesTls()).toBe(false);
});

afterEach(() => presentToEtcd(null));

const specs = { none: null, plain: {}, both: { tls: {}, alsoPlain: true }, tls: { tls: {} } } as const;
const [noOld, oldCa] = [
  { authorities: '', chain: '' },
  { authorities: 'old CA', chain: '' },
];
const signedBy = (issuer: string, serial = '1') => ({ trusted: [issuer], issuer, serials: [serial] });

function agent(serves: keyof typeof specs, item: object | null = null, version = '3.5.36', trust = async () => noOld) {
  const certificates = {
    files: { trusted: 'trusted.crt' },
    onDisk: jest.fn((): object | null => signedBy('a')),
    identity: () => ({}),
    ensure: jest.fn(async () => false),
    renew: jest.fn(async () => {}),
    removeOldKeys: jest.fn(),
    serverNames: () => ['etcd.zone.internal'],
    endsAtMs: () => 0,
    lifetimeMs: () => 60_000,
    problems: () => [{ text: 'not renewed' }],
  };
  const record = {
    transport: jest.fn(async () => item),
    bootstrap: jest.fn(async (): Promise<object | null> => ({ members: [{ peerUrl: 'https://10.0.0.1:2380' }] })),
    settings: jest.fn(async (): Promise<object> => ({ cluster: 'etcd', hostedZone: { name: 'zone.internal' } })),
  };
  const disk = { member: () => specs[serves] && { version, ...specs[serves] } };
  const state = newFolder();
  const log = jest.fn();
  const transport = createTransport(
    contextWith({ identity: {}, record, disk, layout: { state }, log }),
    partly(certificates),
    { trust },
    { refresh: async () => {}, current: () => null, prepareStart: async (_, takenBack) => ({ flags: [], takenBack }) },
  );
  return { certificates, record, disk, state, log, transport };
}

/** Returns the schemes that a call of etcd tries. */
async function schemes(): Promise<string> {
  const tried: string[] = [];
  const send = async (origin: string) => {
    tried.push(new URL(origin).protocol.slice(0, -1));
    throw new HandshakeFailed('no TLS');
  };
  await reachEtcd('10.0.0.2', send).catch(() => {});
  return tried.join(' ');
}

test.each<[keyof typeof specs, object | null, string]>([
  ['none', null, 'http'],
  ['plain', null, 'http'],
  ['both', null, 'https http'],
  ['tls', null, 'https'],
  ['plain', { settled: 'plain' }, 'http'],
  ['plain', { settled: 'plain', moving: {} }, 'https http'],
  ['plain', { settled: 'tls' }, 'https http'],
  ['none', { settled: 'tls' }, 'https'],
  ['tls', { settled: 'both' }, 'https http'],
  ['tls', { settled: 'tls', moving: {} }, 'https http'],
  ['tls', { settled: 'tls' }, 'https'],
])('the agent of a member that serves %s, with the record %j, calls etcd by %s', async (serves, item, expected) => {
  const { transport, certificates } = agent(serves, item);
  await (item === null ? transport.present() : transport.refresh());
  expect(await schemes()).toBe(expected);
  certificates.onDisk.mockReturnValue(null);
  transport.present();
  expect(await schemes()).toBe('http');
});

test('clients follow the cluster, and the member its own disk; each is the fallback of the other', async () => {
  const [member, none] = [agent('both', { settled: 'plain', moving: {} }), agent('none')];
  const known = () => [member, none].flatMap(({ transport }) => [transport.own(), transport.ofClients()]);
  expect(known()).toEqual(['both', 'both', 'plain', 'plain']);
  expect([await member.transport.ofNewMembers(), await none.transport.ofNewMembers()]).toEqual(['both', 'tls']);
  await none.transport.refresh();
  expect(known()).toEqual(['both', 'plain', 'tls', 'tls']);
  expect([member, none].map(({ record }) => record.bootstrap.mock.calls.length)).toEqual([0, 1]);
});

test.each([
  ['secure', false, 0],
  ['secureWithNewCertificates', false, 1],
  ['secureWithNewCertificates', true, 0],
] as const)(
  '%s presents the certificates (just issued: %s), and ignores %i failed renewals',
  async (how, are, count) => {
    const { transport, certificates } = agent('tls');
    certificates.ensure.mockResolvedValueOnce(are).mockRejectedValue(new Error('none is valid'));
    certificates.renew.mockRejectedValue(new Error('no signer'));
    expect([await transport[how](), await schemes()]).toEqual([certificates.files, 'https']);
    expect(certificates.renew).toHaveBeenCalledTimes(count);
    await expect(transport[how]()).rejects.toThrow('none is valid');
  },
);

test('certificates of a wanted authority are requested only if needed, and those of another are an error', async () => {
  const { transport, certificates } = agent('tls');
  await transport.obtain(signedBy('a'));
  expect([certificates.ensure.mock.calls, certificates.renew.mock.calls, await schemes()]).toEqual([[[]], [], 'https']);
  await expect(transport.obtain(signedBy('b'))).rejects.toThrow('another CA than requested');
  certificates.onDisk.mockReturnValue(null);
  certificates.renew.mockImplementation(async () => void certificates.onDisk.mockReturnValue(signedBy('b')));
  await transport.obtain(signedBy('b'));
});

test('certificates are renewed for the domain of the cluster, also if the record does not answer', async () => {
  const { transport, certificates, record } = agent('tls');
  await transport.renew();
  record.settings.mockRejectedValue(new Error('throttled'));
  certificates.ensure.mockResolvedValue(true);
  await transport.renew();
  expect([certificates.ensure.mock.calls, await schemes()]).toEqual([
    [
      [lastingNames('etcd.zone.internal'), noOld, undefined],
      [[], noOld, undefined],
    ],
    'https',
  ]);
  expect([transport.state(), transport.problems()]).toEqual([
    {
      endsAt: '1970-01-01T00:00:00.000Z',
      lifetimeSeconds: 60,
      names: ['etcd.zone.internal'],
      takenBack: { withdrawals: 0, revocations: 0 },
      listedRevocations: 0,
    },
    [{ text: 'not renewed' }],
  ]);
});

test('a member without TLS ignores the certificates on its disk', async () => {
  const { transport, certificates } = agent('plain');
  await transport.renew();
  await transport.prepareStart('3.5.36');
  expect(transport.isStale()).toBe(false);
  expect([certificates.ensure.mock.calls, transport.state(), transport.problems()]).toEqual([[], null, []]);
  expect([transport.startedWith(), transport.read('3.5.36')]).toEqual([null, { started: null, onDisk: 'a' }]);
});

test.each([
  ['3.5.36', 'another authority', true, signedBy('b')],
  ['3.5.36', 'a renewal', false, signedBy('a', '2')],
  ['3.1.20', 'a renewal', true, signedBy('a', '2')],
  ['3.1.20', 'a lost certificate', false, null],
])('etcd %s needs a restart after %s: %s', async (version, _, isStale, onDisk) => {
  const { transport, certificates, state } = agent('tls', null, version);
  expect(transport.isStale()).toBe(false);
  await transport.prepareStart('3.5.36');
  certificates.onDisk.mockReturnValue(onDisk);
  expect(transport.isStale()).toBe(isStale);
  // A full disk does not prevent the start.
  mkdirSync(join(state, 'started-with-certificates.json.new'));
  await transport.prepareStart('3.5.36');
});

test.each([
  ['plain', 'tls'],
  ['tls', 'plain'],
] as const)(
  'a start that serves %s has no certificates to compare once the member serves %s',
  async (before, after) => {
    const { transport, disk } = agent(before);
    await transport.prepareStart('3.5.36');
    disk.member = agent(after).disk.member;
    expect([transport.startedWith(), transport.isStale()]).toEqual([null, false]);
  },
);

test('an instance without a member removes the keys of an old CA too', async () => {
  const { transport, certificates } = agent('none');
  await transport.renew();
  expect(certificates.removeOldKeys).toHaveBeenCalled();
});

test('an instance without a member shows no certificate', async () => {
  const { transport, certificates } = agent('none');
  Object.assign(certificates, { serverSerial: () => 'AB' });
  expect(await transport.isShown()).toBe(false);
});

test.each<[string, string, object | null, object | null, string]>([
  ['an old cluster with TLS', 'https', null, null, 'https'],
  ['an old cluster without TLS', 'http', null, null, 'http'],
  ['the record of the transport, not the old cluster', 'https', { settled: 'plain' }, null, 'http'],
  ['the first members, not the old cluster', 'https', null, { members: [] }, 'http'],
])('with the setting adopt, calls follow %s', async (_, scheme, item, born, expected) => {
  const { transport, record, certificates } = agent('none', item, '3.5.36', async () => oldCa);
  record.bootstrap.mockResolvedValue(born);
  record.settings.mockResolvedValue({ adopt: { endpoints: [`${scheme}://old:2379`] } });
  await transport.trustOldCluster();
  const requested = expected === 'https' ? [[undefined, oldCa]] : [];
  expect([await schemes(), certificates.ensure.mock.calls]).toEqual([expected, requested]);
});

test('a renewal names the load balancer and the old CA, and continues if the old secret cannot be read', async () => {
  const trust = jest.fn().mockResolvedValueOnce(oldCa).mockRejectedValue(new Error('denied'));
  const { transport, record, certificates } = agent('tls', null, '3.5.36', trust);
  const hostedZone = { name: 'zone.internal' };
  record.settings.mockResolvedValue({ cluster: 'etcd', hostedZone, loadBalancer: { dnsName: 'nlb.aws' } });
  for (const _ of [1, 2]) await transport.renew();
  const names = [...lastingNames('etcd.zone.internal'), 'nlb.aws'];
  expect(certificates.ensure.mock.calls).toEqual([
    [names, oldCa],
    [names, undefined],
  ]);
  // Unchanged certificates are not presented again.
  expect(await schemes()).toBe('http');
});
