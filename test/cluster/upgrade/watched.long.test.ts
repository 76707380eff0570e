/**
 * An operator watches a real upgrade on the page: a dry run, a halt, a stop and two redrives. The screenshots are in
 * test-output/page.
 */
import { expect } from '@jest/globals';
import { latestPatch } from '#model/versions/minors.ts';
import { expectAnswers } from '../../infra/local/page/questions.ts';
import { onTestFinished } from '../../jest/lifecycle.ts';
import { createdCluster, succeeds } from '../support/cluster.ts';
import { startUpgrade, upgrade } from '../support/executions.ts';
import { settled } from '../support/group.ts';
import { pause } from '../support/instanceFaults.ts';
import { skipWaitForSilentMember } from '../support/lambdas.ts';
import { openPage, takeScreenshot, testWithBrowser } from '../support/page.ts';
import { lockOf } from '../support/record.ts';
import { expectUpgraded } from '../support/upgrade.ts';

const older = latestPatch('3.6');
const newer = latestPatch('3.7');

const to = newer;

testWithBrowser('the page and the console show what is true at each point of an upgrade', async () => {
  const cluster = await createdCluster({ members: 3, etcd: older });
  onTestFinished(cluster.close);
  const page = await openPage(cluster);
  const shoot = (name: string) => takeScreenshot(page, `upgrade-${name}`);
  const state = (label: string) => page.getByRole('button', { name: new RegExp(`^${label}(, \\d+ retr.*)?$`) });

  const planned = await succeeds(upgrade(cluster, { to, dryRun: true }));
  expect(JSON.parse(planned.output ?? '').summary).toMatch(
    new RegExp(`^Dry run: nothing is changed.*${older} to ${newer}`),
  );
  await page.getByRole('button', { name: 'History' }).click();
  await page.getByRole('link', { name: 'Dry run' }).click();
  await page.getByRole('heading', { name: new RegExp(`Dry run: Upgrade from ${older}`) }).waitFor();
  await page.locator('.plan', { hasText: 'Plan: upgrade cluster' }).waitFor();
  await expectAnswers(page, { well: /Healthy/, member: /None/, toDo: /^No\./ });
  expect(await page.getByRole('button', { name: /^Plan again/ }).count()).toBe(0);
  await shoot('dry-run');

  // The second member's instance must hang before its agent gets the command.
  const held = cluster.localAws.services.lambda.hold(/Upgrade member 2 of 3/);
  const execution = await startUpgrade(cluster, { to, pauseBetweenMembersSeconds: 5 });
  await state('Upgrade member 2 of 3: running').waitFor();
  const { instanceId = '', next = '' } = (await lockOf(cluster))?.step ?? {};
  skipWaitForSilentMember(cluster.localAws);
  const frozen = await pause(cluster.localAws, instanceId);
  held.release();
  const member = new RegExp(`(?=.*member 2 of 3).*${instanceId}.*Next after it: ${next}`);
  await expectAnswers(page, {
    well: /Degraded.*2 of 3/,
    running: new RegExp(`${newer}.*waits for ${instanceId}`),
    member,
    toDo: /Not now/,
  });
  await shoot('running');

  const { cause } = await cluster.ended(execution);
  expect(cause).toMatch(
    new RegExp(`^Halted at member 2 of 3 \\(${instanceId}\\): its agent does not answer\\..*Redrive`),
  );
  await state('Upgrade member 2 of 3: failed').waitFor();
  await expectAnswers(page, { well: /Degraded.*2 of 3/, running: /Halted.*Failed here/, member, toDo: /Yes.*way out/ });
  await shoot('halted');

  await frozen.end();
  await settled(cluster, 3);
  await page.getByRole('button', { name: 'Redrive (continue)', exact: true }).click();
  await page.getByRole('button', { name: 'Stop…' }).click();
  await page.locator('.state.running[aria-label^="Pause before the next member"]').waitFor();
  await page.getByRole('button', { name: 'Stop it' }).click();
  await expectAnswers(page, {
    well: /Degraded.*halted/,
    running: /Stopped/,
    member: /ended at member/,
    toDo: /Yes.*way out/,
  });
  await shoot('stopped');

  await page.getByRole('button', { name: 'Redrive (continue)', exact: true }).click();
  await state('Cluster upgraded: succeeded').waitFor();
  await state('Upgrade halted with the lock held: failed, but continued').waitFor();
  await state('Plan again: succeeded').waitFor();
  await expectAnswers(page, {
    well: /Healthy/,
    running: /Cluster upgraded/,
    member: /None/,
    toDo: /No\. .*earlier halt/,
  });
  // Only the hop with the hung instance has failed, and not the one that was stopped.
  await page.getByRole('button', { name: 'History' }).click();
  await page.locator('.executions li').first().waitFor();
  expect(await page.locator('.executions .mark.failed').count()).toBe(1);
  await shoot('redriven');
  const { output = '' } = await succeeds(cluster.ended(execution));
  expect(JSON.parse(output).summary).toMatch(new RegExp(`runs etcd ${newer}.*${older}`));
  await expectUpgraded(cluster, to, 3);
});
