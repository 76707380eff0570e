/** Sequences in which a disk has the only copy of a write. The hooks have the timeout of the product. */
import { test } from '@jest/globals';
import type { Plan, Strike } from './plan.ts';
import { runPlan } from './runPlan.ts';

const strike = (what: Strike['what'], victims: readonly number[], afterSeconds = 0) => ({
  afterSeconds,
  what,
  victims,
});
const calm: Plan = { seed: 1, members: 3, withoutS3Seconds: 0, strikes: [], sequel: 'nothing', awayDays: 0 };
/** The member that is left lacks the last writes, and so does the archive. */
const majorityStops = {
  withoutS3Seconds: 90,
  strikes: [strike('stop', [2]), strike('stop', [0, 1], 10), strike('return', [2])],
};
const failedBootstrap = { bootstrapFailsAt: 'Confirm the membership', hookSeconds: 150 };

test.each<[string, Partial<Plan>]>([
  ['a scheduler stops all instances for a week', { strikes: [strike('stop', [0, 1, 2])], awayDays: 7 }],
  [
    'all instances are stopped until their certificates have expired',
    { strikes: [strike('stop', [0, 1, 2])], awayDays: 8, tls: true, hookSeconds: 150 },
  ],
  ['one host dies, and its instance ends without the operator', { strikes: [strike('die', [1])] }],
  ['the cluster is switched off while a client writes', { sequel: 'switchOff', hookSeconds: 120 }],
  ['the cluster is switched off while a majority is stopped', { ...majorityStops, sequel: 'switchOff' }],
  [
    'the cluster is switched off while two agents hang',
    { strikes: [strike('agentHangs', [0, 1])], sequel: 'switchOff' },
  ],
  ['S3 fails for five minutes around a deletion', { withoutS3Seconds: 300, sequel: 'delete' }],
  ['the stack is deleted while one instance is stopped', { strikes: [strike('stop', [1])], sequel: 'delete' }],
  ['the stack is deleted while a majority is stopped', { ...majorityStops, sequel: 'delete' }],
  ['all instances are stopped after a failed bootstrap', { ...failedBootstrap, strikes: [strike('stop', [0, 1, 2])] }],
  ['one host dies after a failed bootstrap', { ...failedBootstrap, strikes: [strike('die', [1])] }],
  ['the cluster is switched off after a failed bootstrap', { ...failedBootstrap, sequel: 'switchOff' }],
  ['the stack is deleted after a failed bootstrap', { ...failedBootstrap, sequel: 'delete' }],
])('no write is lost if %s', (_, plan) => runPlan({ ...calm, ...plan }), 900_000);
