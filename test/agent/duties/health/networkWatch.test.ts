import { expect, test } from '@jest/globals';
import { createNetworkWatch } from '../../../../agent/duties/health/networkWatch.ts';
import { answerRequests } from '../../../fakes/http.ts';
import { partly } from '../../../partly.ts';
import { knownMember } from '../../model/members.ts';
import { contextWith } from '../context.ts';

const [own, other] = ['127.0.0.2', '127.0.0.3'];

test('pauses of the agent are no slow network, also if they end during the measurement', async () => {
  let nowMs = 0;
  answerRequests((url) => {
    // The pause begins once the agent waits for its answers.
    if (url.includes(other)) queueMicrotask(() => (nowMs += 300));
    return [200, JSON.stringify({ etcdserver: '3.5.36', etcdcluster: '3.5.0' })];
  });
  const members = [knownMember('i-2', { region: 'eu-west-1', peerUrls: [`http://${other}:2380`] })];
  const watch = createNetworkWatch(
    contextWith({
      identity: { instanceId: 'i-1', region: 'eu-west-1', address: own },
      clock: { monotonicMs: () => nowMs },
      readClusterView: async () => partly({ state: { members } }),
      async observe() {
        nowMs += 1_000;
        return { member: { members }, status: { serverVersion: '3.5.36' } };
      },
    }),
  );
  await watch.round();
  await watch.round();
  expect(watch.state()).toEqual({ roundTripMs: 0, slowForMs: 0 });
});
