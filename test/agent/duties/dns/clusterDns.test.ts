import { expect, test, vi } from 'vitest';
import {
  awaitUnusedTarget,
  createDraining,
  dnsFacts,
  drainMember,
  reconcileDns,
} from '../../../../agent/duties/dns/clusterDns.ts';
import type { Dns, DnsState, ReconcileFacts } from '../../../../agent/duties/dns/dns.ts';
import type { ClusterState } from '../../../../agent/duties/view/clusterView.ts';
import { partly } from '../../../partly.ts';
import { knownMember } from '../../etcd/members.ts';
import { contextWith } from '../context.ts';

function cluster(more: object = {}, recordTtlSeconds = 10, verdict: DnsState['verdict'] = 'changed') {
  const seen = partly<ClusterState>({
    settings: { hostedZone: { id: 'Z1', name: 'etcd.internal' }, recordTtlSeconds },
    members: [knownMember('i-1'), knownMember('i-2')],
    instances: [1, 2].map((host) => ({ instanceId: `i-${host}`, address: `10.0.0.${host}` })),
    regions: [{ region: 'r', group: null }],
    version: '2.3.8',
    transport: 'both',
    ...more,
  });
  const facts: ReconcileFacts[] = [];
  const dns = partly<Dns>({
    async reconcile(given) {
      facts.push(given);
      return { verdict };
    },
  });
  const served = () => facts.at(-1)?.members.flatMap(({ name, healthy }) => (healthy ? [name] : []));
  return { seen, dns, facts, served };
}

test('the records have the configured zone, the addresses of the instances and the port of the release', async () => {
  const { dns, seen, facts } = cluster();
  await reconcileDns(dns, seen);
  const members = [1, 2].map((host) => ({ address: `10.0.0.${host}`, healthy: true }));
  expect(facts).toMatchObject([{ zoneId: 'Z1', ttlSeconds: 10, securePort: 2381, regions: ['r'], members }]);
});

const instances = ['Terminating:Wait', 'InService'].map((state, at) => ({
  instanceId: `i-${at + 1}`,
  lifecycleState: state,
}));
test.each([
  ['leaves', {}, { leaving: 'i-1' }],
  ['is being terminated', { regions: [{ group: { instances } }] }, {}],
  ['another agent has drained', { drained: 'i-1' }, {}],
  ['has differing data', { members: [knownMember('i-1', { differs: true }), knownMember('i-2')] }, {}],
])('clients do not get a member that %s', async (_, more, exceptions) => {
  const { dns, seen, served } = cluster(more);
  await reconcileDns(dns, seen, exceptions);
  expect(served()).toEqual(['i-2']);
});

test.each([
  ['changed', 10, 11_000],
  ['inSync', 3_600, 300_000],
  ['unknown', 10, 0],
  ['notOurs', 10, 0],
] as const)(
  'with records that are %s and a TTL of %i s, a drained member waits %i ms',
  async (verdict, ttl, waitMs) => {
    const { dns, seen, served } = cluster({}, ttl, verdict);
    expect(await drainMember({ ...createDraining(dns, 'i-1'), log: () => {} }, seen)).toBe(waitMs);
    expect(served()).toEqual(['i-2']);
  },
);

test('a member that cannot be drained does not wait', async () => {
  const drain = () => Promise.reject(new Error('throttled'));
  expect(await drainMember({ drain, log: () => {} }, cluster().seen)).toBe(0);
});

test.each([
  ['i-1', ['i-1', 'i-2']],
  ['i-2', ['i-1']],
])('an agent undrains only its own member while the turn names %s', async (drained, expected) => {
  const { dns, seen, served } = cluster({ drained });
  await createDraining(dns, 'i-1').undrain(seen);
  expect(served()).toEqual(expected);
});

const legacyNames = { domain: 'old.internal', hostedZoneId: 'Z0' };
const switched = { phase: 'serving', hasSwitched: true };
test.each([
  [
    'are written after the switch',
    legacyNames,
    switched,
    { ...legacyNames, adoption: switched, listed: ['i-1', 'i-2'] },
  ],
  ['stay before the switch', legacyNames, { phase: 'joining' }, undefined],
  ['stay without an adoption', legacyNames, null, undefined],
  ['stay without their setting', undefined, switched, undefined],
])('the names of an adopted cluster %s', (_, legacyNames, adoption, oldNames) => {
  const { seen } = cluster({ adoption });
  expect(dnsFacts({ ...seen, settings: { ...seen.settings, legacyNames } } as ClusterState).oldNames).toEqual(oldNames);
});

test('without a load balancer, a member does not wait for its target', async () => {
  const drainTarget = vi.fn();
  await awaitUnusedTarget({ ...contextWith({}), drainTarget }, cluster().seen, () => expect.fail('it waits'));
  expect(drainTarget).not.toHaveBeenCalled();
});
