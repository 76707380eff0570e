import { expect, test } from '@jest/globals';
import type { StatusFacts } from '../../../../../infra/cli/status/facts.ts';
import { statusText } from '../../../../../infra/cli/status/print/plainText.ts';
import { problemsOf } from '../../../../../infra/cli/status/problems/findProblems.ts';
import { warningsOf } from '../../../../../infra/cli/status/warnings/findWarnings.ts';
import { partly } from '../../../../partly.ts';
import { agent, healthy, instance } from '../healthy.ts';

function advertising(...numbers: readonly number[]): StatusFacts {
  const instances = [1, 2, 3].map((number) =>
    instance(number, { agent: agent(number, numbers.includes(number) ? { advertisedName: 'etcd.internal' } : {}) }),
  );
  return { ...healthy, advertiseNames: true, group: { ...healthy.group, instances } };
}

test('advertiseNames is recommended, and its absence is no problem', () => {
  const facts = { ...healthy, advertiseNames: false };
  expect(problemsOf(facts)).toEqual([]);
  expect(statusText(facts, [])).toContain('"advertiseNames": true');
});

test('with advertiseNames, the members that do not advertise a name yet are listed', () => {
  expect(problemsOf(advertising(1, 3))).toEqual([]);
  const text = warningsOf(advertising(1, 3))[0]?.text;
  expect([1, 2, 3].filter((number) => text?.includes(instance(number).instanceId))).toEqual([2]);
  expect(warningsOf(advertising(1, 2, 3))).toEqual([]);
});

test('nothing is recommended if the settings could not be read', () => expect(warningsOf(healthy)).toEqual([]));

test('what the last start has not achieved is shown for a day, also if no agent remembers it', () => {
  const shortfalls = [{ text: 'the revisions are not higher', heading: 'revisions-not-raised' as const }];
  const startedAgo = (hours: number): StatusFacts => {
    const resumedAt = new Date(Date.parse(healthy.at) - hours * 3_600_000).toISOString();
    return { ...healthy, dormant: partly({ resumedAt, shortfalls, data: { damagedObject: 'log/7.gz' } }) };
  };
  expect(statusText(startedAgo(23), [])).toMatch(/the revisions are not higher.*log\/7.gz is damaged/s);
  expect(warningsOf(startedAgo(25))).toEqual([]);
});
