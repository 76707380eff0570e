/** The command, `status` and the page say what a real upgrade waits for. The screenshots are in test-output/page. */

import { expect } from '@jest/globals';
import { latestPatch } from '#model/versions/minors.ts';
import { expectAnswers } from '../../infra/local/page/questions.ts';
import { onTestFinished } from '../../jest/lifecycle.ts';
import { createAlarms, fireAt, gated, metricAlarm, setAlarm } from '../support/alarmGate.ts';
import { createdCluster } from '../support/cluster.ts';
import { keepEndpoints, kill, startCli } from '../support/commands.ts';
import { hangEtcd } from '../support/instanceFaults.ts';
import { openPage, takeScreenshot, testWithBrowser } from '../support/page.ts';

const [older, newer] = [latestPatch('3.6'), latestPatch('3.7')];

testWithBrowser('a paused member hangs as the step of the next one begins', async () => {
  const cluster = await createdCluster({ members: 3, etcd: older });
  onTestFinished(cluster.close);
  keepEndpoints(cluster);
  const page = await openPage(cluster);
  const held = cluster.localAws.services.lambda.hold(/Upgrade member 3 of 3/);
  const command = startCli(cluster, 'upgrade', '--to', newer);
  onTestFinished(() => kill(command.child));
  const [, second = ''] = await command.printed(/(i-\w+): upgrade, 2 of 3/);
  const [, third] = await command.printed(/(i-\w+).*: upgrade, 3 of 3/);

  const paused = await startCli(cluster, 'pause', '--instance', second, '--reason', 'debugging').ended;
  expect(paused.text).toMatch(/RollingUpgrade is running, and continues.*\n.*\n.* upgrade --data \S+ --stop/);
  const { status } = (await cluster.members()).find(({ instanceId }) => instanceId === second) ?? {};
  const hung = hangEtcd(status?.etcd.pid as number);
  held.release();

  const wait = `${second} to become healthy: it is hung`;
  await command.printed(new RegExp(`waiting for ${wait}`));
  expect((await startCli(cluster, 'status').ended).text).toMatch(
    new RegExp(`Upgrade member 3 of 3.*\nWaits for +${wait}`),
  );
  await expectAnswers(page, {
    well: /Degraded/,
    running: new RegExp(wait),
    member: new RegExp(`Waiting for ${second}.*member 3 of 3, ${third}`),
    toDo: new RegExp(`Yes.*${second}`),
  });
  expect(await page.locator('.member.failed').textContent()).toMatch(new RegExp(`${second.slice(-4)}.*hung`));
  await takeScreenshot(page, 'upgrade-wait');

  hung.end();
  expect(await command.ended).toMatchObject({ code: 0 });
});

testWithBrowser('an alarm fires in the bake time of the first member, and in that of the last', async () => {
  const cluster = await createdCluster({
    members: 3,
    etcd: older,
    settings: { ...gated, upgradeAlarms: [metricAlarm] },
  });
  onTestFinished(cluster.close);
  createAlarms(cluster.localAws);
  keepEndpoints(cluster);
  const page = await openPage(cluster);
  const readStatus = async () => (await startCli(cluster, 'status').ended).text;
  const command = startCli(cluster, 'upgrade', '--to', newer, '--bake-time', '5m');
  onTestFinished(() => kill(command.child));

  const baking = new RegExp(`bake time.*${metricAlarm}`, 'i');
  await command.printed(baking);
  expect(await readStatus()).toMatch(baking);
  await expectAnswers(page, { well: /Healthy/, running: baking, member: /None\. Done: member 1 of 3/, toDo: /^No\./ });
  await takeScreenshot(page, 'upgrade-bake-time');

  await setAlarm(cluster, 'ALARM');
  expect((await command.ended).text).toMatch(new RegExp(`${metricAlarm}.*--roll-back`, 's'));
  const halted = { well: /3 of 3/, running: /Halted/, member: /None/, toDo: /Yes.*way out/ };
  const bestWay = page.getByRole('list', { name: 'Ways out' }).getByRole('listitem').first();
  await expectAnswers(page, halted);
  await bestWay.filter({ hasText: 'Roll back' }).waitFor();
  await page.getByRole('status', { name: 'Execution status' }).getByText(metricAlarm).waitFor();
  await takeScreenshot(page, 'upgrade-alarm-halt');

  await setAlarm(cluster, 'OK');
  void fireAt(cluster, 'after 3 of 3');
  const { text } = await startCli(cluster, 'upgrade', '--resume', '--bake-time', '1').ended;
  const status = await readStatus();
  await expectAnswers(page, halted);
  await bestWay.filter({ hasText: new RegExp(`Downgrade.*${older}`) }).waitFor();
  await page.locator('.cause', { hasText: metricAlarm }).waitFor();
  await takeScreenshot(page, 'upgrade-alarm-halt-last');
  expect(text).toContain('upgrade, 3 of 3');
  expect(text).toContain(`--to ${older}`);
  expect(status).toMatch(new RegExp(`${metricAlarm}.*\n.*#upgrade-halted\n +To downgrade to etcd ${older}`));
  expect(`${text}${status}${await page.locator('.attention').textContent()}`).not.toMatch(
    /--roll-back|rollBack|Roll back/,
  );
});
