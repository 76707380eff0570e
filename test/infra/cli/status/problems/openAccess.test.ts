import { expect, test } from '@jest/globals';
import type { Description } from '../../../../../agent/protocol.ts';
import { findOpenMembers } from '../../../../../infra/cli/clientCertificate/awaitRefusal.ts';
import type { TakenBackFacts } from '../../../../../infra/cli/status/facts.ts';
import { problemsOf } from '../../../../../infra/cli/status/problems/findProblems.ts';
import { listIgnoringReasons } from '../../../../../infra/cli/status/problems/openAccess.ts';
import { agent, healthy, instance } from '../healthy.ts';

const current = { withdrawals: 2, revocations: 1 };
const settled = {
  ...current,
  exceedsSettings: false,
  revokedCount: 1,
  hasSeparateHttpPort: false,
};
const startedAfter = (takenBack: typeof current) => ({
  tls: { endsAt: '2100', lifetimeSeconds: 60, names: [], takenBack },
});
const running = (version: string) => ({ etcd: { ...agent(1).etcd, version } });

/** @param ofThird how the third member differs */
function factsOf(
  takenBack: Partial<TakenBackFacts>,
  ofThird: Partial<Description> = {},
  ofAll: Partial<Description> = {},
) {
  const usual = { transport: 'tls', ...startedAfter(current), ...running('3.6.17'), ...ofAll } as const;
  const instances = [1, 2, 3].map((n) => instance(n, { agent: agent(n, { ...usual, ...(n === 3 && ofThird) }) }));
  const access = { auth: true, users: [] };
  return { ...healthy, access, takenBack: { ...settled, ...takenBack }, group: { ...healthy.group, instances } };
}

const textsOf = (...given: Parameters<typeof factsOf>) => problemsOf(factsOf(...given)).map(({ text }) => text);

test('nothing is open once all members have restarted', () => expect(textsOf({})).toEqual([]));

test.each([
  [{ ...current, withdrawals: 1 }, [/watches.*: i-00000003$/]],
  [{ ...current, revocations: 0 }, [/new connections.*: i-00000003$/, /open connections.*: i-00000003$/]],
  [{ withdrawals: 0, revocations: 0 }, [/new connections/, /watches/, /open connections/]],
])('a member that started after %j still serves what was taken back', (takenBack, patterns) => {
  expect(textsOf({}, startedAfter(takenBack))).toEqual(patterns.map((pattern) => expect.stringMatching(pattern)));
});

test.each([
  [0, ['i-00000003']],
  [1, []],
])('a member that has listed %i revocations since its start accepts the key: %j', (listedRevocations, expected) => {
  const facts = factsOf({}, { tls: { ...startedAfter({ ...current, revocations: 0 }).tls, listedRevocations } });
  expect(findOpenMembers(facts, 1)).toEqual({ stillAccepting: expected, unknown: [] });
  expect(problemsOf(facts)).toHaveLength(1 + expected.length);
});

test.each([
  ['running', ['i-00000003']],
  ['stopped', []],
])('a %s instance whose agent does not answer leaves a revocation unknown: %j', (state, unknown) => {
  const { group, ...facts } = factsOf({});
  const instances = group.instances.with(2, instance(3, { agent: null, state }));
  expect(findOpenMembers({ ...facts, group: { ...group, instances } }, 1)).toEqual({ stillAccepting: [], unknown });
});

test.each([
  [0, ['i-00000003']],
  [1, []],
])('a member that is down, and has listed %i revocations, leaves one unknown: %j', (listedRevocations, unknown) => {
  const down = { etcd: { ...agent(3).etcd, pid: null }, tls: { ...startedAfter(current).tls, listedRevocations } };
  expect(findOpenMembers(factsOf({}, down), 1)).toEqual({ stillAccepting: [], unknown });
});

test('a withdrawal by hand that waits for its round is open, with its users and its time', () => {
  const waiting = { users: ['tenant', '\u001b[2J'], untilMs: Date.parse('2100-01-01') };
  const [text, ...others] = textsOf({ waiting });
  expect([text, others]).toEqual([expect.stringMatching(/tenant.*2100-01-01/), []]);
  expect(text).not.toContain('\u001b');
});

test('a deployment that the agents have not applied is open', () => {
  expect(textsOf({ withdrawals: 0, revocations: 0, exceedsSettings: true })).toHaveLength(1);
});

test.each<[Partial<Description>, boolean, boolean]>([
  [running('3.2.32'), false, true],
  [running('3.3.27'), false, false],
  [running('3.4.44'), true, true],
  [running('3.5.31'), true, true],
  [running('3.5.32'), true, false],
  [running('3.6.12'), true, true],
  [running('3.6.13'), true, false],
  [running('3.7.0'), true, false],
  [{ ...running('3.5.31'), hasSeparateHttpPort: true }, false, true],
  [{ transport: 'both' }, false, true],
  [{ admitsOldPeers: true }, false, true],
])('members with %j and a separate HTTP port (%s) ignore a revocation: %s', (member, hasSeparateHttpPort, ignores) => {
  expect(listIgnoringReasons(factsOf({ hasSeparateHttpPort }, {}, member))).toHaveLength(Number(ignores));
  expect(textsOf({ hasSeparateHttpPort }, {}, member)).toHaveLength(Number(ignores));
});
