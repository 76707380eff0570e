/** RecoverCluster reads which foreign voters can continue the cluster after the loss of every instance. */
import { expect, test } from '@jest/globals';
import type { OutsideMembers } from '#model/record/record.ts';
import { noteForeignVoters } from '../../../../agent/duties/membership/foreignVoters.ts';
import type { MembershipTurns } from '../../../../agent/duties/runtime/membershipTurns.ts';
import type { ClusterState } from '../../../../agent/duties/runtime/view/clusterView.ts';
import type { Peer } from '../../../../agent/duties/runtime/view/peers.ts';
import { partly } from '../../../partly.ts';
import { knownMember } from '../../model/members.ts';
import { freeTurns } from '../freeTurns.ts';

test('the leader notes foreign voters when they change, and when they are gone', async () => {
  let outside: OutsideMembers | null = null;
  const notes: (OutsideMembers | null)[] = [];
  const take: MembershipTurns['take'] = async (purpose, work, note) => {
    outside = note?.outside ?? null;
    notes.push(outside);
    return freeTurns().take(purpose, work);
  };
  const learner = knownMember('learner', { foreign: true, isLearner: true });
  for (const names of [[], ['old-1'], ['old-1'], ['old-2', 'old-1'], ['old-1', 'old-2'], [], []]) {
    const foreign = names.map((name) => knownMember(name, { foreign: true }));
    const peers = ['10.0.0.1', ...names].map((address) => partly<Peer>({ address }));
    const instances = partly<ClusterState['instances']>([{ address: '10.0.0.1' }]);
    const state = { clusterId: 'c', members: [knownMember('i-1'), learner, ...foreign], instances, peers, outside };
    await noteForeignVoters(state, { turns: { ...freeTurns(), take } });
  }
  expect(notes).toEqual([
    { clusterId: 'c', names: ['old-1'], addresses: ['old-1'] },
    { clusterId: 'c', names: ['old-1', 'old-2'], addresses: ['old-1', 'old-2'] },
    null,
  ]);
});
