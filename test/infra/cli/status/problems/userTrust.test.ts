import { expect, test } from '@jest/globals';
import type { AuthState, NotedUsers } from '#model/users/authRecord.ts';
import { listDifferenceProblems } from '#model/users/differences.ts';
import { problemsOf } from '../../../../../infra/cli/status/problems/findProblems.ts';
import { userTrustOf } from '../../../../../infra/cli/status/problems/userTrust.ts';
import { authWarnings } from '../../../../../infra/cli/status/warnings/authWarnings.ts';
import { agent, healthy, instance } from '../healthy.ts';

const isRoot = { user: 'app', role: 'root' };
const noted: NotedUsers = { revision: '9', entries: [{ user: 'app' }, isRoot], unaccepted: [] };
const unaccepted = { noted: { ...noted, unaccepted: [{ kind: 'added', ...isRoot }] } } as const;

function factsWith(state: Partial<AuthState>) {
  const userTrust = userTrustOf({ hasBeenOn: true, created: [], noted, ...state });
  return { ...healthy, access: { auth: true, users: [] }, userTrust };
}

test.each<[string, Partial<AuthState>, string[]]>([
  ['accepted users', {}, []],
  ['an unaccepted right', unaccepted, ['users-differ']],
  ['users that are not checked yet', { distrust: 'wasOff' }, ['users-not-applied']],
  ['auth that waits for the first time', { hasBeenOn: false, noted: undefined, distrust: 'wasOff' }, []],
])('the record shows %s, although no agent reports it', (_what, state, headings) => {
  expect(problemsOf(factsWith(state)).map(({ heading }) => heading)).toEqual(headings);
});

test('what an agent reports too is shown once', () => {
  const instances = [1, 2, 3].map((number) =>
    instance(number, { agent: agent(number, { problems: number === 1 ? listDifferenceProblems(unaccepted) : [] }) }),
  );
  expect(problemsOf({ ...factsWith(unaccepted), group: { ...healthy.group, instances } })).toHaveLength(1);
});

test('rights from before the first note are a warning, and no problem', () => {
  const facts = factsWith({ noted: { ...noted, inherited: true } });
  const isAboutRoot = ({ text }: { text: string }) => text.includes('the user app has the role root');
  expect([problemsOf(facts), authWarnings(facts).some(isAboutRoot)]).toEqual([[], true]);
  expect(authWarnings(factsWith({})).some(isAboutRoot)).toBe(false);
});

test.each([
  ['9,000 users', 9_000, (name: string) => ({ user: name })],
  ['12,000 roles', 12_000, (name: string) => ({ role: name })],
  ['45,000 granted roles', 45_000, (name: string) => ({ user: 'app', role: name })],
])('%s are a warning and no problem, and half as many are neither', (words, count, toEntry) => {
  const factsOf = (length: number) =>
    factsWith({ noted: { ...noted, entries: Array.from({ length }, (_, index) => toEntry(`name-${index}`)) } });
  expect(authWarnings(factsOf(count)).map(({ text }) => text)).toContainEqual(expect.stringContaining(words));
  expect(problemsOf(factsOf(count))).toEqual([]);
  expect(authWarnings(factsOf(count / 2))).toEqual(authWarnings(factsOf(0)));
});
