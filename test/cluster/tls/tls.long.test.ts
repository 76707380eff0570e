/** TLS of every etcd minor on both ports. See docs/old-etcd.md, "TLS by etcd minor". */
import { X509Certificate } from 'node:crypto';
import type { SecureVersion } from 'node:tls';
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import { clientPort, clientUrl, peerPort } from '#model/dns/addresses.ts';
import { getMinorFacts } from '#model/versions/minors.ts';
import { compareVersions } from '#model/versions/versions.ts';
import { currentReleases } from '../../etcdVersions.ts';
import {
  createTestAuthority,
  type KeyAndCertificate,
  type TestAuthority,
} from '../../tasks/certificates/testAuthority.ts';
import { within } from '../support/cluster.ts';
import { fromElsewhere, type Intruder, intruders } from '../support/intruders.ts';
import { ask, offers, renew, startTlsCluster, type TlsCluster } from '../support/tlsMembers.ts';

const versions = [
  ...['2.0.5', '2.1.1', '2.2.5', '2.3.8'],
  ...['3.0.17', '3.1.20', '3.2.32', '3.3.27', '3.4.15', ...currentReleases],
];

const noMember = { instanceId: 'i-00000009', address: '127.0.0.1', domain: 'etcd.etcd.internal' };
let authority: TestAuthority;
let shown: Record<'agent' | 'peer', KeyAndCertificate>;
let strangers: readonly Intruder[];
let copied: Intruder;
beforeAll(async () => {
  authority = await createTestAuthority();
  shown = { agent: await authority.issue('client', noMember), peer: await authority.issue('peer', noMember) };
  strangers = await intruders(authority);
  copied = await fromElsewhere(authority);
});

const as = (who: keyof typeof shown) => ({ shown: shown[who], ca: authority.certificate });

/** Writes and reads a key through the v2 API, or through the JSON gateway of the v3 API if that works over TLS. */
async function writes(version: string, address: string): Promise<boolean> {
  const { gatewayPrefix, tls } = getMinorFacts(version);
  const url = clientUrl(address, true);
  if (tls.v3Api === 'none') {
    const form = { 'content-type': 'application/x-www-form-urlencoded' };
    const put = await ask(`${url}/v2/keys/a`, as('agent'), 'PUT', 'value=b', form);
    const got = await ask(`${url}/v2/keys/a?quorum=true`, as('agent'));
    return put.status < 300 && JSON.parse(got.body).node.value === 'b';
  }
  const key = Buffer.from('a').toString('base64');
  const put = await ask(`${url}${gatewayPrefix}/kv/put`, as('agent'), 'POST', JSON.stringify({ key, value: key }));
  const got = await ask(`${url}${gatewayPrefix}/kv/range`, as('agent'), 'POST', JSON.stringify({ key }));
  return put.status === 200 && JSON.parse(got.body).kvs?.[0]?.value === key;
}

describe.each(versions)('etcd %s', (version) => {
  const { tls } = getMinorFacts(version);
  const checksPeerAddress = compareVersions(version, '3.2.0') >= 0;
  let cluster: TlsCluster;
  let address: string;
  beforeAll(async () => {
    cluster = await startTlsCluster(version, authority);
    [{ address }] = cluster.members;
  });
  afterAll(() => cluster.stop());

  test('serves the agent with two members that use TLS', async () => {
    await within(40_000, 'a write', () => writes(version, address));
  });

  /** Counts the members' ports that accept the certificate. */
  async function accepting(one: KeyAndCertificate | null, ports: readonly number[]): Promise<number> {
    const urls = cluster.members.flatMap((member) => ports.map((port) => `https://${member.address}:${port}/version`));
    const answers = urls.map((url) =>
      ask(url, { shown: one, ca: authority.certificate }).then(
        () => 1,
        () => 0,
      ),
    );
    return (await Promise.all(answers)).reduce((sum: number, each) => sum + each, 0);
  }

  test('rejects connections without a valid certificate of the cluster, on both ports', async () => {
    expect([await accepting(shown.agent, [clientPort]), await accepting(shown.peer, [peerPort])]).toEqual([2, 2]);
    for (const { who, shown: one } of strangers)
      expect([who, await accepting(one, [clientPort, peerPort])]).toEqual([who, 0]);
    for (const port of [clientPort, peerPort]) {
      const plain = fetch(`http://${address}:${port}/version`).then(({ ok }) => ok);
      expect(await plain.catch(() => false)).toBe(false);
    }
  });

  test('checks the address and the common name of peer certificates if the minor supports it', async () => {
    expect(await accepting(copied.shown, [peerPort])).toBe(checksPeerAddress ? 0 : 2);
    expect(await accepting(shown.agent, [peerPort])).toBe(tls.peerCommonName ? 0 : 2);
    // No minor checks the address of a client.
    expect(await accepting(copied.shown, [clientPort])).toBe(2);
  });

  test('supports TLS 1.2 and 1.3, and older versions in some minors', async () => {
    const offered = async (port: number, who: 'agent' | 'peer') => {
      const accepted: SecureVersion[] = [];
      for (const one of ['TLSv1', 'TLSv1.1', 'TLSv1.2', 'TLSv1.3'] as const)
        if ((await offers(address, port, one, as(who))) !== null) accepted.push(one);
      return accepted;
    };
    const old = tls.oldest === '1.0' ? ['TLSv1', 'TLSv1.1'] : [];
    expect(await offered(clientPort, 'agent')).toEqual([...old, 'TLSv1.2', 'TLSv1.3']);
    expect(await offered(peerPort, 'peer')).toEqual([...old, 'TLSv1.2', 'TLSv1.3']);
  });

  test('uses a renewed certificate for the next connection, or only after a restart', async () => {
    const [member] = cluster.members;
    const made = new X509Certificate((await renew(member, authority)).certificate);
    const seen = await offers(address, clientPort, 'TLSv1.2', as('agent'));
    expect(seen?.serialNumber === made.serialNumber).toBe(tls.reloads);
  });
});
