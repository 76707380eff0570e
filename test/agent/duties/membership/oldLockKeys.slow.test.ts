/** The lock keys of the STUPS appliance, in a real etcd. */
import { afterAll, beforeAll, beforeEach, expect, test } from '@jest/globals';
import type { AdoptionRecord } from '#model/record/adoption.ts';
import { formatLockValue, oldLockKeys } from '#model/rules/adoptionSteps.ts';
import { readV2Key, readV2State, writeV2Key } from '../../../../agent/clients/etcd/etcdLockKeys.ts';
import {
  holdLockKeys,
  releaseLockKeys,
  whyOldLeaderMayRemove,
} from '../../../../agent/duties/membership/oldLockKeys.ts';
import type { ClusterState } from '../../../../agent/duties/runtime/view/clusterView.ts';
import { callV2 } from '../../../../infra/local/aws/predecessor/appliance.ts';
import { eventually } from '../../../cluster/support/cluster.ts';
import { ownAddress } from '../../../loopback.ts';
import { partly } from '../../../partly.ts';
import { type EtcdServer, startEtcd } from '../../etcdServer.ts';
import { knownMember } from '../../model/members.ts';
import { contextWith } from '../context.ts';
import { freeTurns } from '../freeTurns.ts';

let server: EtcdServer;
beforeAll(async () => {
  server = await startEtcd('2.3.8', ownAddress(1));
  await eventually('a write', () => writeV2Key(server.address, '/first', '', false).then(() => true));
});
afterAll(() => server.stop());
beforeEach(async () => {
  for (const key of oldLockKeys) await callV2(server.address, 'DELETE', `keys${key}`);
});

const ours = formatLockValue('etcd', 0);
const values = () => Promise.all(oldLockKeys.map((key) => readV2Key(server.address, key)));

/** @param names `o` is an old member, `n` a new one */
function stateIn(phase: string, names = 'on', needsLockKey = true): ClusterState {
  return partly<ClusterState>({
    adoption: { phase: phase as AdoptionRecord['phase'], old: { needsLockKey } },
    members: [...names].map((name) => knownMember(name, { foreign: name === 'o' })),
    peers: [{ address: server.address, healthy: true }],
    instances: [],
  });
}

/** @param inTurn the state that the agent finds once it has the turn */
const agent = (inTurn: ClusterState) =>
  contextWith({
    identity: { cluster: 'etcd' },
    turns: freeTurns(),
    record: { audit: async () => {} },
    clock: { awsMs: () => 0 },
    readClusterView: async () => ({ state: inTurn }),
  });

test.each([
  ['preparing', 'o', true, ours],
  ['removing', 'on', true, ours],
  ['leaving', 'on', true, ours],
  ['removing', 'n', true, null],
  ['leaving', 'o', true, null],
  ['adopted', 'on', true, null],
  ['joining', 'on', false, null],
])('in the phase %s with the members %s (appliance: %s), the keys have %s', async (phase, names, needs, value) => {
  const state = stateIn(phase, names, needs);
  await holdLockKeys(state, agent(state));
  expect(await values()).toEqual([value, value]);
});

test('an agent with an old view does not write the keys after a rollback', async () => {
  await holdLockKeys(stateIn('leaving'), agent(stateIn('releasing', 'o')));
  expect(await values()).toEqual([null, null]);
});

test('the key of an old upgrade is neither replaced nor deleted, and no member joins meanwhile', async () => {
  for (const key of oldLockKeys) await writeV2Key(server.address, key, 'i-old', false);
  const state = stateIn('joining');
  await holdLockKeys(state, agent(state));
  expect(await values()).toEqual(['i-old', ours]);
  expect(await whyOldLeaderMayRemove(state, 'etcd', 60_000)).toContain('i-old holds');
  expect(await releaseLockKeys(state, agent(state))).toBeNull();
  expect(await values()).toEqual(['i-old', null]);
});

test('members join without the key if no old leader can remove them', async () => {
  const states = [stateIn('joining'), stateIn('removing', 'n'), stateIn('joining', 'on', false)];
  const reasons = await Promise.all(states.map((state) => whyOldLeaderMayRemove(state, 'etcd', 0)));
  expect(reasons).toEqual([expect.stringContaining('does not exist'), null, null]);
});

test('the v2 API is open', async () => expect(await readV2State(server.address)).toBe('open'));
