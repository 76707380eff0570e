import { expect, test } from '@jest/globals';
import type { StopPurpose } from '#model/rules/stopping.ts';
import { resultAfter, useTimersWithSleep } from '../../../fakes/time.ts';
import { knownMember } from '../../model/members.ts';
import { interventionsWith } from '../interventionsWith.ts';
import { old, pass, supervised } from './supervised.ts';

async function running() {
  useTimersWithSleep();
  const { interventions } = interventionsWith({});
  const { supervisor } = supervised(null, null, {}, { interventions });
  await supervisor.keepRunning(old);
  const restarts = (purpose: StopPurpose) =>
    resultAfter(
      5_000,
      supervisor.restart(purpose).then(
        () => true,
        () => false,
      ),
    );
  function check(purpose: StopPurpose, healthy = true): Promise<string | null> {
    const members = [knownMember('a'), knownMember('b'), knownMember('c', { healthy })];
    return interventions.clearStop({ purpose, facts: { ownId: 'id-a', members } });
  }
  return { supervisor, restarts, check };
}

test.each<StopPurpose>(['settings', 'hung', 'operationStep', 'removal', 'cutOff'])(
  'the supervisor stops etcd for %s once after its check, and never without',
  async (purpose) => {
    const { supervisor, restarts, check } = await running();
    expect([await restarts(purpose), supervisor.supervision.starts]).toEqual([false, 1]);
    await check(purpose);
    expect([await restarts(purpose), await restarts(purpose), supervisor.supervision.starts]).toEqual([true, false, 2]);
  },
);

test('a check that has failed, is old or has another purpose allows no stop', async () => {
  const { restarts, check } = await running();
  await check('settings', false);
  await check('defragmentation');
  expect(await restarts('settings')).toBe(false);
  await pass(120_000);
  expect(await restarts('defragmentation')).toBe(false);
});

test('the return from failed flags needs no check', async () => {
  expect(await (await running()).restarts('failedFlags')).toBe(true);
});
