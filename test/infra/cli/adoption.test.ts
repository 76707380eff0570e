/** What `adopt` shows on a terminal. */

import { expect, test } from '@jest/globals';
import { listWayLines } from '../../../infra/cli/operations/advice.ts';
import { adoptionView } from '../../../infra/cli/operations/views/adoption.ts';
import { outcomeText, planText } from '../../../infra/cli/shared/form.ts';
import { buildAdoptionReport } from '../../../tasks/adoption/decide/adoptionPhases.ts';
import { buildAdoptionPlan } from '../../../tasks/adoption/decide/adoptionPlan.ts';
import type { AdoptionReport } from '../../../tasks/adoption/tasks.ts';
import { factsWith, oldMember } from '../../tasks/adoption/facts.ts';

const plan = buildAdoptionPlan(factsWith({ members: [1, 2, 3].map((n) => oldMember(n, { quotaBytes: 2 ** 33 })) }));
const typed = (command: string, ...options: string[]) =>
  ['npx etcd-appliance', command, '--stack etcd-etcd', ...options].join(' ');
const contextOf = (input: Record<string, unknown>) => ({ cluster: 'etcd', input, typed, lastState: '', events: [] });

function showPlan(input: Record<string, unknown>): string {
  const shown = adoptionView.plan?.(plan, contextOf(input));
  return (shown === undefined ? '' : planText(shown)).replaceAll(/\s+/g, ' ');
}

test('the plan has the comparison, what to check, and the warnings', () =>
  expect(showPlan({})).toMatch(
    /Compared .*8192 in the old.*Check yourself .*maxRequestBytes.*Warning .*"quotaMiB": 8192/,
  ));

test.each([
  [{}, /Undo .*--roll-back $/],
  [{ confirm: 'etcd' }, /unless one of them still serves clients.*Undo Not possible/],
  [{ confirm: 'etcd', ignore: ['clients'] }, /are removed\. Lost/],
  [{ action: 'finish' }, /are terminated.*Undo Not possible/],
  [{ action: 'rollBack' }, /return them to the old ones first/],
  [{ action: 'abandon' }, /Undo .*--resume $/],
])('the plan for %j ends with its effects', (input, effects) => expect(showPlan(input)).toMatch(effects));

test.each<['serving' | 'adopted' | 'rolledBack', Partial<AdoptionReport>, RegExp]>([
  ['serving', {}, /npx etcd-appliance adopt --stack etcd-etcd --confirm etcd\n.*\nJoined: /s],
  ['serving', { declined: 'in use', inUse: ['old1: 7 requests'] }, /old1: 7 requests.*\nRefused: no old member/s],
  ['adopted', {}, /--stack etcd-etcd --finish\n.*\nCluster adopted: 3 old members/s],
  ['rolledBack', {}, /\nRolled back: /],
])('the outcome in the phase %s with %j has commands to paste, and ends with the result', (phase, more, expected) => {
  const adoption = plan.old && { phase, old: plan.old, beganAt: '' };
  const report = buildAdoptionReport('etcd', adoption, { action: 'adopt', isConfirmed: false }, undefined);
  const { details = [], result } = adoptionView.outcome({ ...report, ...more }, contextOf({}));
  const ways = listWayLines(report.ways ?? [], typed, { name: 'adopt' });
  expect(outcomeText({ details: [...details, ...ways], result })).toMatch(expected);
});
