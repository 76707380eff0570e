/** The tasks that watch the application's alarms before and during an upgrade. */

import { expect, jest, test } from '@jest/globals';
import { checkPatch } from '../../../tasks/maintenance/patchChecks.ts';
import { setAgents } from '../../fakes/agents.ts';
import { partly } from '../../partly.ts';
import { localAws } from '../localCluster.ts';
import { fails, given, run, stored, useObservedCluster } from './runTask.ts';

useObservedCluster();

const [from, to] = ['3.5.35', '3.5.36'];
const record = { token: 3, from, to, strategy: 'inPlace', v2Keys: 'keep', beganAt: 'then', done: [] };
const request = { action: 'upgrade', to, strategy: 'inPlace', v2Keys: 'keep' };

/** Names two alarms in the settings, of which the first has these fields. */
async function gateWith(alarm: object, items: Record<string, object | null>): Promise<void> {
  const MetricAlarms = [
    { AlarmName: 'errors', StateValue: 'OK', ...alarm },
    { AlarmName: 'latency', StateValue: 'OK' },
  ];
  jest.spyOn(localAws.services.cloudWatch.operations, 'DescribeAlarms').mockReturnValue({ MetricAlarms });
  await given({ settings: { alarmGate: { alarms: ['errors', 'latency'], bakeSeconds: 300 } }, ...items });
}

test('one firing alarm halts the upgrade, and the lock has the way back for earlier releases', async () => {
  await gateWith({ StateValue: 'ALARM' }, { upgrade: { ...record, bakeSeconds: 300, current: { from, to } } });
  await fails(run('checkAlarms', { isBeforeMembers: false }), 'ApplicationAlarm', '"errors"');
  const wayBack = { text: expect.stringContaining(from), input: { action: 'rollBack' } };
  expect(await stored('lock')).toMatchObject({ alarmHalt: { alarms: ['errors'], wayBack } });
});

test('the plan warns of an alarm that needs longer than the bake time', async () => {
  await gateWith({ Period: 300, EvaluationPeriods: 3 }, { lock: null, bootstrap: { createdAt: 'then' } });
  setAgents({ version: from });
  const { warnings } = await run('planUpgrade', { request });
  expect(warnings).toContainEqual(expect.stringMatching(/"errors" needs 15 min/));
  const ofWindow = await checkPatch(partly({ releases: {}, instances: [] }), [
    { name: 'patch', text: '', input: { to } },
  ]);
  expect(ofWindow.warnings).toContainEqual(expect.stringMatching(/"errors" needs 15 min/));
});
