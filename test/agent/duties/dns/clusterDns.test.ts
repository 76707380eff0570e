import { expect, test } from '@jest/globals';
import { buildDnsFacts, reconcileDns } from '../../../../agent/duties/dns/clusterDns.ts';
import type { Dns, ReconcileFacts } from '../../../../agent/duties/runtime/services/dns.ts';
import type { ClusterState } from '../../../../agent/duties/runtime/view/clusterView.ts';
import { partly } from '../../../partly.ts';
import { knownMember } from '../../model/members.ts';

function cluster(more: object = {}) {
  const state = partly<ClusterState>({
    settings: { hostedZone: { id: 'Z1', name: 'etcd.internal' }, recordTtlSeconds: 10 },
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
      return { verdict: 'changed' };
    },
  });
  const served = () => facts.at(-1)?.members.flatMap(({ name, healthy }) => (healthy ? [name] : []));
  return { state, dns, facts, served };
}

test('the records have the configured zone, the addresses of the instances and the port of the release', async () => {
  const { dns, state, facts } = cluster();
  await reconcileDns(dns, state);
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
  ['has not started', { members: [knownMember('i-1', { name: '' }), knownMember('i-2')] }, {}],
  ['restarts', {}, { drained: 'i-1' }],
])('clients do not get a member that %s', async (_, more, exceptions) => {
  const { dns, state, served } = cluster(more);
  await reconcileDns(dns, state, exceptions);
  expect(served()).toEqual(['i-2']);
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
  const { state } = cluster({ adoption });
  expect(buildDnsFacts({ ...state, settings: { ...state.settings, legacyNames } } as ClusterState).oldNames).toEqual(
    oldNames,
  );
});

test('under the lock, the names of an adopted cluster still follow the members', () => {
  const { state } = cluster({ adoption: switched });
  const adopted = { ...state, settings: { ...state.settings, legacyNames } } as ClusterState;
  expect(buildDnsFacts(adopted, { paused: true }).oldNames).toMatchObject(legacyNames);
});

test('clients do not get a member with a very slow disk while the others have a quorum', async () => {
  const slow = { ...knownMember('i-1'), diagnosis: { condition: 'slow', cause: 'disk', measuredMs: 5_000 } };
  const { dns, state, served } = cluster({ members: [slow, knownMember('i-2'), knownMember('i-3')] });
  await reconcileDns(dns, state);
  expect(served()).toEqual(['i-2', 'i-3']);
});

test("the writer learns of the lock, of urgency, of a takeover and of the view's age", () => {
  const { state } = cluster({ ageMs: () => 7, settings: { hostedZone: {}, takeoverRequestedAt: 'then' } });
  const facts = buildDnsFacts(state, { paused: true, urgent: true });
  expect(facts).toMatchObject({ paused: true, urgent: true, takeoverRequestedAt: 'then' });
  expect(facts.ageMs?.()).toBe(7);
});

test('a silent region is wanted only if the settings give it members', () => {
  const listed = ['home', 'silent', 'empty'].map((region) => ({ region, members: region === 'empty' ? 0 : 1 }));
  const { state } = cluster({
    settings: { hostedZone: {}, regions: listed },
    regions: listed.map(({ region }) => ({ region, group: null, wanted: region === 'home' ? 2 : null })),
  });
  expect(buildDnsFacts(state).wantedRegions).toEqual(['home', 'silent']);
});
