/** The first screen in each phase of an upgrade. test/cluster/upgrade/watched.release.test.ts has a real one. */
import { expect } from '@jest/globals';
import { parentField } from '../../../../tasks/input/machineInput.ts';
import { describeInChromium } from './chromium.ts';
import { expectAnswers, laptop } from './questions.ts';
import { inOrder, machineCalled, member } from './rehearsal.ts';

const [, second, third] = [1, 2, 3].map((number) => member(number).instanceId) as [string, string, string];
const step = { position: 'member 2 of 3', instanceId: second, next: third };
const atSecond = new RegExp(`(?=.*member 2 of 3).*${second}.*Next after it: ${third}`);

describeInChromium('the first screen', (see) => {
  see(
    'answers the four questions before, during and after an upgrade that halts',
    async ({ page, rehearsal }) => {
      await expectAnswers(page, { well: /Healthy/, running: /Nothing/, member: /None/, toDo: /No$/ });

      const holder = rehearsal.start('tonight', '{"to": "3.7"}', machineCalled('RollingUpgrade'));
      const hop = { hop: { from: '3.6.17', to: '3.7.4' }, [parentField]: holder };
      rehearsal.start('inner', JSON.stringify(hop), machineCalled('UpgradeHop'));
      const holdLock = (status: string) =>
        rehearsal.setUpkeep({
          ...inOrder,
          lock: { held: { holder, purpose: 'RollingUpgrade', takenAt: null, status, step } },
        });
      holdLock('RUNNING');
      rehearsal.setMembers([member(1), member(2, { health: 'converging' }), member(3)]);
      await expectAnswers(page, { well: /Degraded.*quorum/, running: /3\.7.*lock/, member: atSecond, toDo: /Not now/ });
      await page.locator('.executions li li').getByText('from 3.6.17 to 3.7.4').waitFor();
      await page.getByRole('button', { name: 'Stop…' }).click();
      expect(await page.locator('.stop').textContent()).toMatch(/no lost member is replaced.*Redrive/);

      rehearsal.end(holder, 'FAILED', {});
      holdLock('FAILED');
      rehearsal.setMembers([member(1), member(2), member(3)]);
      const toDo = /Yes.*Redrive.*no lost member is replaced/;
      await expectAnswers(page, { well: /Degraded.*lock/, running: /Nothing.*halted/, member: atSecond, toDo });
    },
    { viewport: laptop },
  );

  see(
    'shows a pause of the agents',
    async ({ page, rehearsal }) => {
      rehearsal.setUpkeep({ ...inOrder, paused: ['paused by an operator until noon'] });
      await page.locator('header').getByText('until noon').waitFor();
      await expectAnswers(page, { well: /Healthy/, running: /Nothing/, member: /None/, toDo: /No.*paused/ });
    },
    { viewport: laptop },
  );
});
