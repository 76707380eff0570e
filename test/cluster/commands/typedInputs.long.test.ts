/** State machines with inputs as operators type them. All forms: test/tasks/input/requests.test.ts. */
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, expect, test } from '@jest/globals';
import { latestPatch } from '#model/versions/minors.ts';
import { archived } from '../support/archive.ts';
import { succeeds, type TestCluster } from '../support/cluster.ts';
import { recover, upgrade } from '../support/executions.ts';
import { createdWith, startedSince, startsOf } from '../support/upgrade.ts';

let cluster: TestCluster;
afterAll(() => cluster?.close());

test('a dry run in quotes changes nothing, and a minor is upgraded to the release of the plan', async () => {
  cluster = await createdWith('3.5.31', 1);
  const before = await startsOf(cluster);
  const typed = { Comment: 'Insert your JSON here', to: ' v3.5 ' };
  const plan = JSON.parse((await succeeds(upgrade(cluster, { ...typed, dryRun: 'true' }))).output ?? '');
  expect(plan).toMatchObject({ from: '3.5.31', to: latestPatch('3.5') });
  expect(await startedSince(cluster, before)).toEqual([0]);
  const report = JSON.parse((await succeeds(upgrade(cluster, { ...typed, dryRun: 'false' }))).output ?? '');
  expect(report).toMatchObject({ to: plan.to, hops: [{ to: plan.to }] });
});

test('the plan of a recovery names the time that a relative one stands for', async () => {
  // The first backup must be older than the time that is asked for.
  await archived(cluster);
  await sleep(1_000);
  const plan = JSON.parse((await succeeds(recover(cluster, { to: '1s ago', dryRun: 'true' }))).output ?? '');
  expect(plan.to).toMatch(/^\d{4}-.*Z$/);
  expect(plan.ways).toContainEqual(expect.objectContaining({ kind: 'amend', input: { to: plan.to } }));
});

test('a huge input is refused with its size', async () => {
  const end = await upgrade(cluster, { to: 'x'.repeat(200_000) });
  expect(end).toMatchObject({ error: 'InvalidInput', cause: expect.stringContaining('input has 200009 bytes') });
});
