/** The cluster record as one agent reaches it. */

import type { ClusterRecord } from '../../../../agent/clients/aws/record.ts';
import { type ItemFakes, withRead } from '../../../partly.ts';
import type { Life } from '../life.ts';
import type { World } from '../world.ts';
import { call } from './calls.ts';
import { cluster } from './recordStore.ts';

export function recordFor(world: World, life: Life): ClusterRecord {
  const { store, watch } = world;
  const inDynamo = <T>(work: () => T) => call(world, life, 'dynamodb', work);
  const record: Partial<ClusterRecord> & ItemFakes = {
    bootstrap: () => inDynamo(() => store.bootstrap),
    readStarted: (member) => inDynamo(() => store.started.get(member) ?? null),
    settings: () => inDynamo(() => store.settings),
    lock: () => inDynamo(() => store.lock),
    membership: () => inDynamo(() => store.turn),
    relievedMembers: async () => [],
    readPresence: async () => null,
    noteDuties: () => inDynamo(() => undefined),
    noteLeaving: () => inDynamo(() => true),
    isLeaving: () => inDynamo(() => false),
    // Simulated groups always want members.
    dormant: () => inDynamo(() => null),
    backup: () => inDynamo(() => null),
    data: () => inDynamo(() => null),
    readLog: () => inDynamo(() => null),
    archive: () => inDynamo(() => null),
    claimStart: (member, claim, zone) =>
      inDynamo(() => {
        const there = store.started.get(member);
        if (there === undefined)
          store.started.set(member, { cluster, item: `started#${member}`, claim, zone, claimedAt: '' });
        return there === undefined || there.claim === claim;
      }),
    replaceTurn: (before, after) =>
      inDynamo(() => {
        const { turn } = store;
        const same = before === null ? turn === null : turn?.token === before.token && turn.holder === before.holder;
        if (!same) return false;
        if (after.holder !== undefined) life.token = after.token;
        store.turn = { cluster, item: 'membership', ...after };
        watch.say('RECORD', `turn of ${after.holder ?? 'no agent'}`, {
          by: life.instanceId,
          purpose: after.purpose,
          token: after.token,
        });
        return true;
      }),
    audit: (entry) =>
      inDynamo(() => {
        store.audit.push(entry);
        const { token = life.token } = (entry.before ?? {}) as { token?: number };
        store.told.add(token);
      }),
  };
  return withRead(record) as ClusterRecord;
}
