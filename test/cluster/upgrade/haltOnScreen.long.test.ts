/** An operator stops a real upgrade from 2.3, reads the halt, and rolls back. The screenshots are in test-output/page. */
import { expect } from '@jest/globals';
import { expectAnswers, planAndStart } from '../../infra/local/page/questions.ts';
import { onTestFinished } from '../../jest/lifecycle.ts';
import { createdCluster, succeeds } from '../support/cluster.ts';
import { keepEndpoints, startCli, startOnTerminal } from '../support/commands.ts';
import { startUpgrade, stop, upgrade } from '../support/executions.ts';
import { beforeState } from '../support/lambdas.ts';
import { openPage, takeScreenshot, testWithBrowser } from '../support/page.ts';
import { expectUpgraded } from '../support/upgrade.ts';

const [from, to] = ['2.3.8', '3.0.17'];

testWithBrowser('the terminal and the page lead out of a halt', async () => {
  const cluster = await createdCluster({ members: 3, etcd: from });
  onTestFinished(cluster.close);
  keepEndpoints(cluster);
  const onTerminal = (...words: readonly string[]) => startOnTerminal([...words, '--data', cluster.folder]);
  await succeeds(upgrade(cluster, { to, dryRun: true }));
  const execution = await startUpgrade(cluster, { to });
  await beforeState(cluster.localAws, 'Choose the next member (after 1 of 3)', () => stop(cluster, execution));

  const { text } = await onTerminal('status', '--verbose').ended;
  expect(text).toMatch(/To roll back.*:\s+^ +npx etcd-appliance upgrade --data \S+ --roll-back\r?$/m);
  const asking = onTerminal('upgrade', '--roll-back');
  await asking.printed(/terminated[\s\S]*Continue\?/);
  asking.child.stdin?.write('n\n');
  expect((await asking.ended).code).toBe(2);

  const page = await openPage(cluster);
  await expectAnswers(page, { well: /Degraded/, running: /Stopped/, member: /None/, toDo: /Yes.*way out/ });
  await takeScreenshot(page, 'halt-ways');
  await page.getByRole('button', { name: /^Roll back.*…$/ }).click();
  await takeScreenshot(page, 'halt-filled');
  await planAndStart(page);
  await page.locator('.verdict', { hasText: /Changing.*4 of 4/ }).waitFor();
  await takeScreenshot(page, 'halt-changing');
  await expectAnswers(page, { well: /Healthy/, running: /Cluster rolled back/, member: /None/, toDo: /No/ });
  await expectUpgraded(cluster, from, 3);
  expect((await startCli(cluster, 'status').ended).stdout).toContain(`rolled back to ${from}`);
  expect(text).toMatch(/SUCCEEDED +\S*RollingUpgrade .*\(dry run\)/);
});
