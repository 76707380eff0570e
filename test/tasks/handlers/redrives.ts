/** The wait for health, and what a redrive changes in the tasks. The simulation redrives whole executions. */
import { expect, test } from '@jest/globals';
import { plainHop } from '../../../tasks/upgrade/decide/hop.ts';
import { commands } from '../../fakes/agents.ts';
import { changes, executionThat, fails, given, held, run, setGroup, three } from './runTask.ts';

const step = executionThat(`maintenance-${'0'.repeat(36)}`).replace('Operation', 'RotateInstances');

export function redriveTests(): void {
  test('the wait for health names the members and their releases, and fails for a lost one', async () => {
    await given();
    const version = expect.stringMatching(/^\d\.\d\.\d+$/);
    expect((await run('awaitHealthyCluster')).members).toMatchObject(three.map((member) => ({ member, version })));
    setGroup(['i-1', 'i-2', 'i-3 Terminating:Wait']);
    await fails(run('awaitHealthyCluster'), 'MemberNotHealthy', 'i-3');
  });

  test('each redrive gets one new token, and new ids for the same command', async () => {
    await given();
    const upgrade = { member: 'i-1', hop: plainHop('minor', '2.3.7', '3.0.17'), taskToken: 'token' };
    await run('upgradeMember', upgrade);
    for (const redrives of [1, 1, 2]) {
      const { token } = await run('takeLockAgain', { purpose: 'upgrade', redrives });
      expect(token).toBe(held.token + redrives);
      await run('upgradeMember', { ...upgrade, token }, { redrives });
    }
    expect(new Set(commands.map(({ id }) => id)).size).toBe(3);
  });

  test('a redrive does not take a lock that was freed during its plan', async () => {
    await given({ lock: { token: 3 } });
    await fails(run('takeLockAgain', { purpose: 'upgrade', redrives: 1 }), 'LockHeld', 'start a new execution');
    expect(changes).toEqual([]);
  });

  test('a redrive does not take the lock with a plan that was made after a loss', async () => {
    await given();
    await fails(run('takeLockAgain', { purpose: 'upgrade', redrives: 0, replans: 1 }, { redrives: 1 }), 'Redriven');
    expect(changes).toEqual([]);
  });

  test('a step of Maintenance does not resume, and names its parent', async () => {
    await given();
    const input = { AWS_STEP_FUNCTIONS_STARTED_BY_EXECUTION_ID: 'the-parent' };
    await fails(run('checkRotationRedrive', { input, execution: step }), 'Redriven', 'the-parent');
  });

  test('a redriven upgrade keeps neither its time limit nor a consent that it has not recorded', async () => {
    await given();
    const request = { action: 'upgrade', to: '3.6.17', v2Keys: 'delete', until: '2020-01-01T00:00:00.000Z' };
    expect(await run('checkUpgradeRedrive', { input: {}, request })).toEqual({
      action: 'upgrade',
      to: '3.6.17',
      v2Keys: 'keep',
    });
  });

  test.each([
    ['its own', { redrives: undefined }],
    ['its parent’s', { parent: { execution: held.execution } }],
  ])('a task changes nothing for an execution that does not send %s redrives', async (_, caller) => {
    await given();
    await fails(run('stopJoining', {}, caller as object), 'Redriven', 'before 2.0');
    expect(changes).toEqual([]);
  });
}
