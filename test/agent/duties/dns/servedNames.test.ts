import { expect, test } from '@jest/globals';
import { lastingNames } from '#model/dns/endpointNames.ts';
import { createServedNames } from '../../../../agent/duties/dns/servedNames.ts';

test('a certificate is read until it has all names, and a failed handshake keeps what is known', async () => {
  const domain = 'etcd.etcd.internal';
  const world = { nowMs: 0, names: null as readonly string[] | null, handshakes: 0 };
  const servedNames = createServedNames({ monotonicMs: () => world.nowMs }, async () => {
    world.handshakes++;
    return world.names && { names: world.names, serial: null, offersHttp2: true };
  });
  const members = [{ name: 'i-1', address: '10.0.0.1', healthy: true, learner: false, region: null }];
  async function read(names: readonly string[] | null, laterMs = 5_000) {
    Object.assign(world, { names, nowMs: world.nowMs + laterMs });
    const [member] = await servedNames({ members, transport: 'tls', securePort: 2379 }, `${domain}.`);
    return [member?.certified?.length ?? null, world.handshakes];
  }
  expect(await read(null)).toEqual([null, 1]);
  expect(await read([domain])).toEqual([1, 2]);
  expect(await read(lastingNames(domain))).toEqual([4, 3]);
  expect(await read(lastingNames(domain))).toEqual([4, 3]);
  expect(await read(null, 3_600_000)).toEqual([4, 4]);
  expect(await read([domain])).toEqual([1, 5]);
});

test("the note of a member's agent stands in for a certificate that cannot be read", async () => {
  const servedNames = createServedNames({ monotonicMs: () => 0 }, async () => null);
  const member = { name: 'i-1', address: '10.0.0.1', healthy: true, learner: false, region: null };
  const members = [{ ...member, notedNames: ['etcd.etcd.internal'] }];
  expect(await servedNames({ members, transport: 'tls', securePort: 2379 }, 'etcd.etcd.internal.')).toMatchObject([
    { certified: ['etcd.etcd.internal.'] },
  ]);
});
