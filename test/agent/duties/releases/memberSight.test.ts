/** One release of the agent follows another only if it can see etcd. */
import { hash } from 'node:crypto';
import { utimesSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { expect, jest, test } from '@jest/globals';
import { createReleaseTaking } from '../../../../agent/duties/releases/takeRelease.ts';
import { markersOnRoot } from '../../../../agent/host/markers.ts';
import { newFolder } from '../../../folders.ts';
import { partly } from '../../../partly.ts';
import { contextWith } from '../context.ts';

const peers = { nothing: [], 'an unhealthy member': [{ healthy: false }], 'a healthy member': [{ healthy: true }] };
type Seen = keyof typeof peers;

/** An instance of a cluster whose last deployment has this bundle. */
function instance(bundle = 'new') {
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
        readSettings: async () => ({ agentSha256: wanted }),
        readLock: async () => null,
        readAgentRelease: async () => null,
        replaceAgentRelease: async () => true,
      },
    });
    const [end, prove] = [jest.fn(), jest.fn()];
    const trial = { isOn: () => running === wanted, prove };
    const round = createReleaseTaking(host, partly({ running, end, trial, works: () => true, acceptedAfterMs: 0 }));
    return { round: () => round(false), end, prove, reports: host.reports };
  }

  async function accepts(seen: Seen): Promise<boolean> {
    const { round, prove } = agent(wanted, () => seen);
    await round();
    return prove.mock.calls.length > 0;
  }
  return { agent, accepts, layout, download, markers: markersOnRoot(layout.state) };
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

test.each([
  [2, false],
  [600, true],
])(
  'after an earlier release that noted progress %i s before, a blind one is accepted: %s',
  async (seconds, expected) => {
    const { accepts, layout, markers } = instance();
    writeFileSync(join(layout.agentReleases, 'next.cjs'), 'new');
    markers.progress.write(partly({}));
    utimesSync(markers.progress.path, 0, Date.now() / 1_000 - seconds);
    expect(await accepts('nothing')).toBe(expected);
  },
);

const separately = { arguments: ['--listen-client-http-urls=https://10.0.0.1:2382'] };

test('a release without separateHttpPort is taken only once etcd runs without it', async () => {
  const { agent, markers, download } = instance('an earlier release');
  markers.startedWith.write(partly(separately));
  const { round, end, reports } = agent('old', () => 'a healthy member');
  for (const _ of [1, 2]) await round();
  expect([end.mock.calls, download.mock.calls.length]).toEqual([[], 1]);
  expect(reports.all()).toMatchObject([{ text: expect.stringContaining('lacks the setting separateHttpPort') }]);
  markers.startedWith.write(partly({ arguments: [] }));
  await round();
  expect(end).toHaveBeenCalled();
});

test('a release with separateHttpPort is taken at once', async () => {
  const { agent, markers } = instance("flags = ['listen-client-http-urls']");
  markers.startedWith.write(partly(separately));
  const { round, end } = agent('old', () => 'a healthy member');
  await round();
  expect(end).toHaveBeenCalled();
});
