/** One release of the agent follows another only if it can see etcd. */
import { hash } from 'node:crypto';
import { Readable } from 'node:stream';
import { expect, jest, test } from '@jest/globals';
import { createReleaseTaking } from '../../../../agent/duties/releases/takeRelease.ts';
import { newFolder } from '../../../folders.ts';
import { partly } from '../../../partly.ts';
import { contextWith } from '../context.ts';

const peers = { nothing: [], 'an unhealthy member': [{ healthy: false }], 'a healthy member': [{ healthy: true }] };
type Seen = keyof typeof peers;

/** An instance of a cluster whose last deployment has a new bundle. */
function instance() {
  const bundle = 'new';
  const [layout, wanted] = [{ agentReleases: newFolder(), state: newFolder() }, hash('sha256', bundle)];
  const download = jest.fn(async () => Readable.from([Buffer.from(bundle)]));

  function agent(running: string, sees: () => Seen) {
    const host = contextWith({
      identity: { instanceId: 'i-1' },
      layout,
      download,
      volume: { fault: () => null },
      etcd: { peers: async () => peers[sees()] },
      record: {
        settings: async () => ({ agentSha256: wanted }),
        lock: async () => null,
        agentRelease: async () => null,
        replaceAgentRelease: async () => true,
      },
    });
    const [end, prove] = [jest.fn(), jest.fn()];
    const trial = { isOn: () => running === wanted, prove };
    const round = createReleaseTaking(host, partly({ running, end, trial, works: () => true, acceptedAfterMs: 0 }));
    return { round: () => round(false), prove };
  }

  async function accepts(seen: Seen): Promise<boolean> {
    const { round, prove } = agent(wanted, () => seen);
    await round();
    return prove.mock.calls.length > 0;
  }
  return { agent, accepts };
}

test.each<[Seen, Seen, boolean]>([
  ['a healthy member', 'nothing', false],
  ['a healthy member', 'an unhealthy member', false],
  ['an unhealthy member', 'nothing', false],
  ['a healthy member', 'a healthy member', true],
  ['an unhealthy member', 'an unhealthy member', true],
  ['nothing', 'nothing', true],
])('after an agent that saw %s, one that sees %s is accepted: %s', async (before, now, isAccepted) => {
  const { agent, accepts } = instance();
  await agent('old', () => before).round();
  expect(await accepts(now)).toBe(isAccepted);
});
