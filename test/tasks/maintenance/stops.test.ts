/** What counts as an operator's stop. test/cluster/maintenance/maintenanceStopCases.ts stops real executions. */
import { expect, test } from '@jest/globals';
import type { UpgradeRecord } from '#model/record/record.ts';
import { isStop, toFailure } from '../../../tasks/executions/decide/explainError.ts';
import { type StopFacts, stopInForce } from '../../../tasks/maintenance/decide/stops.ts';
import { partly } from '../../partly.ts';

const [earlier, later] = ['2026-01-04T03:00:00.000Z', '2026-01-04T04:00:00.000Z'];
const stop = { at: earlier, what: 'stopped' };
const upgrade = (from: string, to: string) =>
  partly<UpgradeRecord>({ execution: 'arn:etcd-RollingUpgrade:mine', from, to, endedAt: earlier, done: [{ to }] });
const [back, rolledBack] = [upgrade('3.5.36', '3.5.31'), upgrade('3.5.31', '3.5.31')];

test.each<[string, boolean, Partial<StopFacts>]>([
  ['a stopped execution', true, { stops: [stop] }],
  ['a recorded stop whose execution is forgotten', true, { runs: { stop } }],
  ['a stop before an operator started it', false, { stops: [stop], runs: { resumedAt: later } }],
  ['a stop after that', true, { stops: [{ ...stop, at: later }], runs: { resumedAt: earlier } }],
  ['an older patch', true, { upgrade: back }],
  ['an older patch once returns write their own stop', false, { upgrade: back, runs: { token: 1 } }],
  ['an older patch without patchEtcd', false, { upgrade: back, patchEtcd: false }],
  ['the rollback of its patch', true, { upgrade: rolledBack, runs: { patch: '3.5.36' } }],
  ['the rollback of another upgrade', false, { upgrade: rolledBack, runs: { patch: '3.5.31' } }],
  ['an older minor', false, { upgrade: upgrade('3.6.17', '3.5.31') }],
])('%s keeps the windows idle: %s', (_, isStopped, more) => {
  expect(stopInForce({ runs: {}, stops: [], upgrade: null, patchEtcd: true, ...more }) !== null).toBe(isStopped);
});

const ofNested = (ended: object) =>
  toFailure({ Error: 'States.TaskFailed', Cause: JSON.stringify({ ExecutionArn: 'arn:nested', ...ended }) });

test.each([
  [{ Status: 'ABORTED' }, true],
  [{ Status: 'ABORTED', Error: 'Harm', Cause: 'the application fails' }, true],
  [{ Status: 'FAILED', Error: 'MemberNotHealthy', Cause: 'it hangs' }, false],
  [{ Status: 'TIMED_OUT' }, false],
])('a hop that ends with %j is a stop: %s', (ended, expected) => expect(isStop(ofNested(ended))).toBe(expected));

test('a stop is not ruled out if only the sentence of a halted upgrade is known', () => {
  const { error, text } = ofNested({ Status: 'ABORTED' });
  expect(isStop(ofNested({ Status: 'FAILED', Error: error, Cause: text }))).toBe(true);
});
