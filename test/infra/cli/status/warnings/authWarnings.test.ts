import { expect, test } from '@jest/globals';
import { statusText } from '../../../../../infra/cli/status/print/plainText.ts';
import { problemsOf } from '../../../../../infra/cli/status/problems/findProblems.ts';
import { authWarnings } from '../../../../../infra/cli/status/warnings/authWarnings.ts';
import { agent, healthy, instance } from '../healthy.ts';

interface Cluster {
  readonly setting?: boolean;
  readonly users?: readonly string[];
  /** Absent: the agents do not report it. */
  readonly enabled?: boolean;
  readonly servesV2?: boolean;
  readonly version?: string;
}

function factsOf({ setting, users = ['shop'], enabled, servesV2 = false, version = '3.5.37' }: Cluster) {
  const more = { etcd: { ...agent(1).etcd, version }, ...(enabled !== undefined && { auth: { enabled, servesV2 } }) };
  const instances = [1, 2, 3].map((number) => instance(number, { agent: agent(number, more) }));
  return { ...healthy, access: { auth: setting ?? null, users }, group: { ...healthy.group, instances } };
}

const warningsOf = (cluster: Cluster) => authWarnings(factsOf(cluster)).map(({ text }) => text);

test.each([
  [{ setting: true, enabled: true, servesV2: true }, /v2 API/],
  [{ users: [], enabled: true, servesV2: true }, /v2 API/],
  [{ setting: true, enabled: true, version: '3.6.17' }, /a range request can read/],
])('%j is a warning, and no problem', (cluster, warning) => {
  expect(warningsOf(cluster)).toEqual([expect.stringMatching(warning)]);
  const facts = factsOf(cluster);
  expect(problemsOf(facts)).toEqual([]);
  expect(statusText(facts, [])).toMatch(warning);
});

test('auth that has outlasted its setting is a warning with the way back, until it is off', () => {
  const facts = { ...factsOf({ users: [], enabled: true }), hadAuthSetting: true };
  expect(statusText(facts, [])).toContain('"auth": false');
  expect(problemsOf(facts)).toEqual([]);
  expect(authWarnings({ ...factsOf({ users: [], enabled: false }), hadAuthSetting: true })).toEqual([]);
});

test.each<Cluster>([
  { enabled: true },
  { setting: true, enabled: true },
  { setting: false, enabled: false, servesV2: true, version: '3.5.16' },
  { users: [], enabled: false, servesV2: true, version: '3.5.16' },
  {},
])('%j gets no warning', (cluster) => expect(warningsOf(cluster)).toEqual([]));

test.each([
  ['3.0.17', ['3.4.44', '3.5.33', '3.5.37']],
  ['3.4.45', ['3.5.33', '3.5.37']],
  ['3.5.29', ['3.5.30', '3.5.33', '3.5.37']],
  ['3.5.30', ['3.5.33', '3.5.37']],
  ['3.5.33', ['3.5.37']],
  ['3.5.36', ['3.5.37']],
  ['3.5.37', []],
  ['3.6.0', ['3.6.11', '3.6.14', '3.6.18']],
  ['3.6.10', ['3.6.11', '3.6.14', '3.6.18']],
  ['3.6.11', ['3.6.14', '3.6.18']],
  ['3.6.14', ['3.6.18']],
  ['3.6.18', []],
  ['3.7.0', ['3.7.1', '3.7.5']],
  ['3.7.4', ['3.7.5']],
  ['3.7.5', []],
  ['2.3.8', []],
])('with auth on, etcd %s needs the fixes of %j', (version, fixes) => {
  expect(warningsOf({ enabled: true, version })).toEqual(fixes.map((fix) => expect.stringContaining(`to ${fix} or`)));
});
