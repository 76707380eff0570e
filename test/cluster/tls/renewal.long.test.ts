/** Renews short-lived certificates under an open-loop load. From etcd 3.2 on, no request fails. */

import { expect, test } from '@jest/globals';
import { getMinorFacts, latestPatch } from '#model/versions/minors.ts';
import type { TlsIdentity } from '../../../agent/clients/http.ts';
import { startLoad } from '../../../infra/local/rehearse/load.ts';
import { certificateOf } from '../support/authority.ts';
import { clientIdentity } from '../support/clientIdentity.ts';
import { createdCluster, type TestCluster, within } from '../support/cluster.ts';
import { settled } from '../support/group.ts';
import { setInRecord } from '../support/record.ts';
import { startedSince, startsOf } from '../support/upgrade.ts';

/**
 * 6 minutes. The signer backdates certificates by 5 minutes, so half of their lifetime of 11 minutes is over after 30
 * s. The agent then renews them in its next check, which it makes once a minute.
 */
const days = 6 / 1_440;
const renewedWithinMs = 150_000;

function shortenCertificates(template: string): string {
  // With the setting, the agents would renew these certificates because they are too short.
  return template
    .replaceAll(/(?<="CERTIFICATE_DAYS": ?")[^"]+/g, String(days))
    .replaceAll(/(?<="CertificateDays": ?")[^"]+/g, '0');
}

async function untilRenewed(cluster: TestCluster, identity: TlsIdentity): Promise<void> {
  const addresses = (await cluster.members()).map(({ address }) => address);
  const serials = () =>
    Promise.all(addresses.map(async (address) => (await certificateOf(address, identity))?.serialNumber));
  const before = await serials();
  await within(renewedWithinMs, 'every member has a new certificate', async () =>
    (await serials()).every((serial, index) => serial !== before[index]),
  );
}

test.each([
  ['3.1.20', 1],
  ['3.2.32', 2],
  [latestPatch('3.7'), 2],
])('etcd %s serves during %d renewals of its certificate', async (etcd, times) => {
  await using cluster = await createdCluster({
    members: 3,
    etcd,
    settings: { tls: true },
    revised: shortenCertificates,
  });
  const identity = await clientIdentity(cluster);
  // A halted operation can keep the lock for longer than the certificates live.
  await setInRecord(cluster, 'lock', 'holder', 'halted');
  const before = await startsOf(cluster);
  const addresses = (await cluster.members()).map(({ address }) => address);
  const load = await startLoad({ target: { addresses, version: etcd, identity }, everyMs: 20 });
  for (let time = 0; time < times; time++) await untilRenewed(cluster, identity);
  const { offered, failed, record } = await load.stop();
  const errors = [...new Set(record.attempts.flatMap(({ error }) => error ?? []))];
  expect(offered).toBeGreaterThan(500);
  const restarts = await startedSince(cluster, before);
  if (getMinorFacts(etcd).tls.reloads) expect([failed, errors, restarts]).toEqual([0, [], [0, 0, 0]]);
  else {
    // Each member restarts, which fails its pending writes.
    expect([failed < offered / 20, restarts]).toEqual([true, [1, 1, 1]]);
    // The last member shows its new certificate before it serves.
    await settled(cluster, 3);
  }
  for (const { status } of await cluster.members()) expect(status?.health).toEqual({ verdict: 'healthy' });
});
