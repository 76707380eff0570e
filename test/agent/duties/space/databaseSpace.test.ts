import { expect, test } from '@jest/globals';
import type { MemberDatabase } from '#model/data/fragmentation.ts';
import type { ClusterState } from '../../../../agent/duties/runtime/view/clusterView.ts';
import { createDefragmentation } from '../../../../agent/duties/space/defragment.ts';
import { partly } from '../../../partly.ts';
import { startEtcdStub } from '../../etcdStub.ts';
import { knownMember } from '../../model/members.ts';
import { contextWith } from '../context.ts';
import { freeTurns } from '../freeTurns.ts';

let calls: string[];
function addressOf(): Promise<string> {
  calls = [];
  return startEtcdStub(1, (path) => {
    calls.push(path);
    return { header: { revision: '70' }, dbSize: '5' };
  });
}

test.each([
  [5, ['/maintenance/defragment', '/maintenance/status']],
  [3, []],
])('with one of %i members down, a member is defragmented only if the others are a quorum', async (size, expected) => {
  const address = await addressOf();
  const others = Array.from({ length: size - 1 }, (_, index) => knownMember(`i-${index}`, { healthy: index > 0 }));
  const members = [knownMember('i-full', { peerUrls: [`http://${address}:2380`] }), ...others];
  const peers = [{ address, version: '3.5.36', clusterVersion: '3.5.0', healthy: true }];
  const { run } = createDefragmentation(
    contextWith({
      record: { audit: async () => {} },
      turns: freeTurns(),
      readClusterView: async () => ({ state: { members, peers } }),
    }),
  );
  await run(partly<MemberDatabase>({ memberId: 'id-i-full', name: 'i-full', database: null }), null);
  expect(calls).toEqual(expected);
});

test('a database counts as full at the quota that the members run with, not at the configured one', async () => {
  const address = await addressOf();
  const { stored } = createDefragmentation(
    contextWith({
      tuning: { current: () => ({ quotaMiB: 4 }) },
    }),
  );
  const members = [knownMember('i-1', { peerUrls: [`http://${address}:2380`] })];
  const peers = [{ address, version: '3.2.32', clusterVersion: '3.2.0', healthy: true }];
  const state = partly<ClusterState>({ members, peers, settings: { quotaMiB: 2 } });
  expect((await stored(state))[0]?.database).toMatchObject({ bytes: 5, quotaBytes: 4 * 1024 ** 2 });
});
