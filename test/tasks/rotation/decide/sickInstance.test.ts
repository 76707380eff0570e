import { expect, test } from '@jest/globals';
import { preflightProblems } from '../../../../tasks/rotation/decide/rotationPreflight.ts';
import { findSickInstance, type NamedInstances } from '../../../../tasks/rotation/decide/sickInstance.ts';
import { reportOf, whole } from './rotationFacts.ts';

const three = ['i-1', 'i-2', 'i-3'];
const reportsWith = (sick: readonly string[], names = three) =>
  names.map((name) => reportOf(name, names, sick.includes(name) ? { unwell: name } : {}));

test.each<[string, NamedInstances, string[], string[]]>([
  ['the named member', { instances: ['i-2'] }, ['i-2'], []],
  ['another member', { instances: ['i-1'] }, ['i-2'], ['i-2']],
  ['a member, if all are rotated', { instances: 'all' }, ['i-2'], ['i-2']],
  ['the named member and another', { instances: ['i-2'] }, ['i-2', 'i-3'], ['i-2', 'i-3']],
  ['the named member, with an image on trial', { instances: ['i-2'], newImage: true }, ['i-2'], ['i-2']],
])('what refuses a rotation with a sickness of %s', (_, request, sick, members) => {
  const passing = members.map((member) => ({ text: member, member }));
  const facts = { cluster: 'etcd', created: true, lock: null, holderEnded: false, groups: [whole], rotation: null };
  expect(preflightProblems({ ...facts, reports: reportsWith(sick) }, request)).toEqual({ lasting: [], passing });
});

test('neither a healthy member nor the only one leaves first', () => {
  expect(findSickInstance({ instances: ['i-1'] }, reportsWith([]))).toBeNull();
  expect(findSickInstance({ instances: ['i-1'] }, reportsWith(['i-1'], ['i-1']))).toBeNull();
});
