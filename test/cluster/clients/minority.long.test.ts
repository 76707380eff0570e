/**
 * etcd's Go client with the three endpoints serves again while a member stays cut off. The seconds are asserted in
 * simulated time (test/simulation/cases/network/minorityCases.ts). `FIGURES=1` prints those of this run.
 */
import { expect, test } from '@jest/globals';
import { latestPatch } from '#model/versions/minors.ts';
import { startApplication } from '../../applications/application.ts';
import { goClient } from '../../applications/goClient.ts';
import { startLoad } from '../../applications/load.ts';
import { started } from '../../etcdVersions.ts';
import { whyNoGo } from '../../goProgram.ts';
import { onTestFinished } from '../../jest/lifecycle.ts';
import { createdCluster, statusOf, within } from '../support/cluster.ts';
import { whyNoDiscovery } from '../support/etcdDiscovery.ts';
import { leaderFirst, settled } from '../support/group.ts';
import { setAsideBy } from '../support/instanceFiles.ts';
import { cutFromPeers } from '../support/partitions.ts';

const why = whyNoGo() ?? (await whyNoDiscovery());
if (why !== null) process.stderr.write(`A member in the minority is not tested with the Go client: ${why}\n`);

/** A third of the writes reach each member, so that this many do not succeed by chance. */
const writesInRow = 100;

/** `unheard`: the member receives the leader's messages, and its own are dropped. */
const cases = (
  [
    ['3.2.32', 'leader', {}],
    ['3.3.27', 'follower', {}],
    ['3.4.15', 'leader', {}],
    [latestPatch('3.5'), 'unheard follower', {}],
    [latestPatch('3.6'), 'follower', { separateHttpPort: true }],
    [latestPatch('3.7'), 'leader', {}],
  ] as const
).filter(([etcd]) => started(etcd).length > 0);

(why === null ? test : test.skip).each(cases)('etcd %s, whose %s is cut off, with %j', async (etcd, role, settings) => {
  const cluster = await createdCluster({ members: 3, etcd, tls: true, links: true, settings });
  onTestFinished(cluster.close);
  const [leader, follower] = leaderFirst(await settled(cluster, 3));
  const { instanceId, address, status: before } = role === 'leader' ? leader : follower;
  const load = startLoad(await startApplication(cluster, goClient));
  async function servesSince(from: number): Promise<boolean> {
    const last = (await load.writes(from, Date.now())).slice(-writesInRow);
    return last.length === writesInRow && last.every(({ error }) => error === null);
  }
  await within(30_000, 'the client serves', () => servesSince(0));

  if (role === 'unheard follower') await cluster.localAws.links.set({ from: instanceId, to: 'peers', cut: true });
  else await cutFromPeers(cluster, instanceId);
  const cutAt = Date.now();
  await within(60_000, 'the client serves during the partition', () => servesSince(cutAt));
  const failed = (await load.writes(cutAt, Date.now())).filter(({ error }) => error !== null);
  // Otherwise the client had no connection to that member.
  expect(failed.length).toBeGreaterThan(0);
  await within(30_000, 'its agent reports the cut', async () =>
    (await statusOf(address))?.problems.some(({ heading }) => heading === 'member-cut-off'),
  );

  await cluster.localAws.links.reset();
  const after = (await settled(cluster, 3)).find((member) => member.instanceId === instanceId)?.status;
  expect(after?.member?.id).toBe(before?.member?.id);
  expect(after?.etcd).toMatchObject({ starts: (before?.etcd.starts ?? 0) + 1, crashes: before?.etcd.crashes });
  expect(setAsideBy(cluster, instanceId)).toEqual([]);
  expect(await load.stop()).toEqual({ lostWrites: [], lostEvents: [] });
  expect(load.application.incidents()).toEqual([]);
  if (process.env.FIGURES === undefined) return;
  const [sent, ended] = (['sentAt', 'endedAt'] as const).map((at) => Math.max(...failed.map((one) => one[at])) - cutAt);
  process.stdout.write(
    `${etcd}, ${role}: ${failed.length} writes failed; the last was sent ${sent} ms after the cut, and ended after ${ended} ms\n`,
  );
});
