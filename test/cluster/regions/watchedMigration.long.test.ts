/** An operator watches a real migration on the page. The screenshots are in test-output/page. */
import { expect } from '@jest/globals';
import { latestPatch } from '#model/versions/minors.ts';
import { type Answers, expectAnswers } from '../../infra/local/page/questions.ts';
import { onTestFinished } from '../../jest/lifecycle.ts';
import { succeeds, testRegions } from '../support/cluster.ts';
import { openPage, takeScreenshot, testWithBrowser } from '../support/page.ts';
import { changeRegions, gatheredAtHome, spread, startRegionChange } from '../support/regionMembers.ts';
import { createWithRegions } from './regionChanges.ts';

const [home, second] = testRegions;
const idle = { well: /Healthy.*5 of 5/, member: /None$/, toDo: /^No\./ };

testWithBrowser('the page is true from 5 + 0 to 4 + 1, and back', async () => {
  const cluster = await createWithRegions([5, 0], latestPatch('3.5'), 70);
  onTestFinished(() => cluster.close());
  const page = await openPage(cluster);
  let number = 0;
  async function see(answers: Answers): Promise<void> {
    await expectAnswers(page, answers);
    await takeScreenshot(page, `migration-${++number}`);
  }
  const hold = (state: RegExp) => cluster.localAws.services.lambda.hold(state);
  /** Keeps the execution in a state, since a local step can be shorter than the page's poll. */
  async function seeAt(held: ReturnType<typeof hold>, running: RegExp, member: string): Promise<void> {
    // The status has a problem while the numbers of members and instances differ.
    await see({ well: /(\d) of \1 voters up/, running, member: new RegExp(member), toDo: /^(No|Not now)\./ });
    held.release();
  }

  await changeRegions(cluster, { ...spread(4, 1), maxRoundTripMs: 10 });
  await page
    .getByRole('status', { name: 'Execution status' })
    .getByText(/^Refused: .*round trip/)
    .waitFor();
  await see({ ...idle, toDo: /No\. .*refused/ });

  const out = /5 \+ 0 to 4 \+ 1/;
  const [measuring, joining, leaving] = [hold(/"changeTiming"/), hold(/"awaitNewMember"/), hold(/"awaitMemberGone"/)];
  const execution = await startRegionChange(cluster, spread(4, 1));
  await seeAt(measuring, /5 \+ 0 to 4 \+ 1(?!.*waits.*join)/, `None\\. i-\\w+ in ${second} measures`);
  await see({
    well: /[45] of 5/,
    running: out,
    member: new RegExp(`i-\\w+ in ${home}\\. It restarts`),
    toDo: /^(No|Not now)\./,
  });
  await seeAt(joining, out, `i-\\w+ in ${second}\\. It joins`);
  await seeAt(leaving, out, `i-\\w+ in ${home}\\. It leaves`);
  const { timing } = JSON.parse((await succeeds(cluster.ended(execution))).output ?? '');
  await see(idle);
  await page.getByRole('button', { name: 'Details' }).click();
  expect(await page.getByRole('dialog').textContent()).toMatch(
    new RegExp(`${timing.electionTimeoutMs} ms.* ${timing.roundTripMs} ms`),
  );
  await page.keyboard.press('Escape');
  expect(await page.getByRole('article', { name: second }).locator('.member').allTextContents()).toEqual([
    expect.stringMatching(/^1[a-c]-/),
  ]);

  const back = /4 \+ 1 to 5 \+ 0/;
  const [returning, ending] = [hold(/"awaitNewMember"/), hold(/"awaitMemberGone"/)];
  const reversal = await startRegionChange(cluster, gatheredAtHome(5));
  await seeAt(returning, back, `i-\\w+ in ${home}\\. It joins`);
  await seeAt(ending, back, `i-\\w+ in ${second}\\. It leaves`);
  await succeeds(cluster.ended(reversal));
  await see(idle);
});
