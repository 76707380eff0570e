/** From the text of an alarm to a recovered cluster, with nothing but lines that are pasted into a shell. */

import { afterAll, beforeAll, expect } from '@jest/globals';
import { Stack } from 'aws-cdk-lib';
import { alarmText } from '../../../infra/cdk/monitoring/alarmText.ts';
import { parseSettings } from '../../../infra/cdk/settings/settings.ts';
import { resolveEtcdctl } from '../../../infra/local/etcd/resolve.ts';
import { type ClientHost, openClientHost } from '../../applications/clientHost.ts';
import { testIf } from '../../jest/lifecycle.ts';
import { codeLinesIn } from '../../pages.ts';
import { countAt, etcd, loseQuorum, writeAll } from '../support/archive.ts';
import { createdCluster, eventually, type TestCluster, within } from '../support/cluster.ts';
import { whyNoDiscovery } from '../support/etcdDiscovery.ts';
import { settled } from '../support/group.ts';

const testWithDiscovery = testIf((await whyNoDiscovery()) === null);

let cluster: TestCluster;
let host: ClientHost;
beforeAll(async () => {
  cluster = await createdCluster({ members: 3, etcd, tls: true });
  host = openClientHost(cluster);
});
afterAll(() => cluster?.close());

const paste = (...lines: readonly string[]) => host.run(lines.join('\n'));
const commandsOf = async (heading: string) => codeLinesIn(await paste(`npx etcd-appliance runbook ${heading}`));

/** Returns the commands in the alarm NoLeader. */
function alarmCommands(): readonly string[] {
  const stack = new Stack(undefined, 'Cluster', { env: { region: cluster.localAws.context.region } });
  return alarmText(stack, parseSettings({}), 'NoLeader', 'no member has a leader').match(/^(export|npx) .*/gm) ?? [];
}

testWithDiscovery('an operator recovers from a permanent loss of the quorum', async () => {
  await writeAll(cluster, 'orders', 20);
  const [kept] = await settled(cluster, 3, 300_000);
  if (kept === undefined) throw new Error('the cluster has no member');
  await loseQuorum(cluster, kept);

  const began = performance.now();
  const [set = '', status = '', runbook = ''] = alarmCommands();
  const heading = 'quorum-permanently-lost';
  expect(await paste(runbook)).toContain(`(#${heading})`);
  await eventually('the diagnosis', async () => (await paste(set, `${status} || true`)).includes(heading));
  const [recover] = await commandsOf(heading);
  // Without a terminal, the option is the answer to the question.
  await paste(set, `${recover} --yes`);
  await eventually('no problem', () => paste(set, status));
  process.stderr.write(`recovered after ${Math.round((performance.now() - began) / 1_000)} s\n`);

  expect(await countAt(cluster, 'orders')).toEqual([20, 20, 20]);
});

testWithDiscovery('an operator sets up etcdctl, and frees space with it', async () => {
  host.install(await resolveEtcdctl(), 'etcdctl');
  const [set = '', status = ''] = alarmCommands();
  // The section's other way out is larger instances.
  const freeing = (await commandsOf('no-space')).filter((line) => line.startsWith('etcdctl '));
  const lines = [...(await commandsOf('set-up-etcdctl')), 'PREFIX=orders/', ...freeing];
  expect(await paste(set, `export TMPDIR=${host.folder}`, ...lines)).toContain('compacted revision');
  const text = await paste(set, status);
  expect(text).toMatch(/^Found (no problem|\d+ alarms?)\b/m);
  // The alarms of the lost quorum clear some minutes after the recovery.
  await within(600_000, 'no alarm', async () => (await paste(set, status)).includes('No problems found.'));
});
