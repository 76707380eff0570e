import { expect, jest, test } from '@jest/globals';
import { stopIfGivenUp } from '../../../../agent/duties/membership/stopGivenUp.ts';
import { partly } from '../../../partly.ts';
import { contextWith } from '../context.ts';

const members = ['i-1', 'i-2', 'i-3'].map((name) => ({
  id: name,
  name,
  isLearner: false,
  peerUrls: [`http://${name}:2380`],
  clientUrls: [`http://${name}:2379`],
}));

test.each<[string, string, readonly string[], boolean, Record<string, string>?]>([
  ['stops if it is cut off', 'far', [], true],
  ['stops if the others are a quorum', 'far', ['i-1', 'i-2', 'i-3'], true],
  ['runs while the quorum needs it', 'far', ['i-1', 'i-2'], false],
  ['runs while the others serve only through it', 'far', ['i-1', 'i-2', 'i-3'], false, { 'i-2': 'i-3', 'i-3': 'i-2' }],
  ['runs if that is another region', 'other', [], false],
])('after a region was given up, etcd %s', async (...[, givenUp, healthy, stops, lacking = {}]) => {
  const restart = jest.fn(async () => {});
  const toPeer = (address: string) => ({ healthy: healthy.includes(address), list: { members } });
  await stopIfGivenUp(
    contextWith({
      identity: { instanceId: 'i-1', address: 'i-1', region: 'far', homeRegion: 'home' },
      clock: { awsMs: () => 0 },
      record: {
        'given-up': async () => ({ regions: [givenUp] }),
        readPresence: async (name: string) => ({
          at: new Date(0).toISOString(),
          unreachable: [],
          unconnectedPeers: [lacking[name] ?? []].flat(),
        }),
      },
      supervisor: { pid: 1, restart },
      turns: { take: (_purpose, work) => work(partly({})) },
      etcd: { peers: async (addresses: readonly string[]) => addresses.map(toPeer) },
    }),
  );
  expect(restart).toHaveBeenCalledTimes(Number(stops));
});
