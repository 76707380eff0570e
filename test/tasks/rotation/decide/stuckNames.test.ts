/** From the records of a zone to the decision whether a rotation continues. i-4 has replaced i-1. */
import { expect, test } from '@jest/globals';
import type { DnsFacts, RecordSet } from '#model/dns/dnsRecords.ts';
import { listNameTargets, listNameValues, noteInstances } from '#model/dns/nameTargets.ts';
import { stuckNamesProblems } from '../../../../tasks/rotation/decide/stuckNames.ts';
import { partly } from '../../../partly.ts';

const withMembers = (...numbers: readonly number[]): DnsFacts =>
  partly({
    cluster: 'etcd',
    zoneName: 'internal',
    members: numbers.map((number) => ({ name: `i-${number}`, address: `10.0.0.${number}` })),
  });
const [before, after] = [withMembers(1, 2, 3), withMembers(2, 3, 4)];

const set = (label: string, type: string, value: string): RecordSet =>
  partly({ name: `${label}.etcd.internal.`, type, values: [value], routing: 'simple' });
const endpoint = (host: number) => set('endpoint-1', 'A', `10.0.0.${host}`);
const marker = set('_owner.endpoint-1', 'TXT', '"etcd-appliance cluster=etcd"');
const reservation = set('_owner.endpoint-1', 'TXT', '"mine"');
const service = (member: string) => set('_etcd-client._tcp', 'SRV', `0 1 2379 ${member}.etcd.internal.`);

/** Returns the report of a leader's agent that has read the zone before the replacement, and then with `latest`. */
function report(zone: readonly RecordSet[], ownsDomain = true, latest = after): object {
  const values = listNameValues(latest, zone, ownsDomain);
  const noted = noteInstances(values, noteInstances(listNameValues(before, zone, ownsDomain), {}));
  return { dns: { verdict: ownsDomain ? 'inSync' : 'notOurs', targets: listNameTargets(values, noted) } };
}

function listProblems(ofLeader: object, record: object = {}): readonly string[] {
  const leader = { problems: [], member: { isLeader: true, members: after.members }, ...ofLeader };
  return stuckNamesProblems(
    partly({ instances: ['i-1', 'i-2'], replaced: [{}], ...record }),
    partly([{ description: leader }, { description: { dns: null, problems: [] } }]),
  );
}

const unreadable = { dns: { verdict: 'unknown', reason: 'no answer' } };

test.each<[string, object, string]>([
  ['a name has lost its marker', report([endpoint(1)]), 'points to i-1'],
  ['a reserved name was left at the member', report([endpoint(1), reservation]), 'points to i-1'],
  ['a CNAME has the member', report([set('endpoint-1', 'CNAME', 'i-1.etcd.internal')]), 'points to i-1'],
  ['the cluster has lost its marker', report([service('i-1')], false), 'points to i-1'],
  ["the cluster's own name has not moved", report([endpoint(1), marker]), 'points to 10.0.0.1'],
  ['the agent has not read the zone since', report([endpoint(1), marker], true, before), 'points to i-1'],
  ['the agent has never read the zone', { dns: null }, 'dns-unknown'],
  ['the agent cannot read its note', { dns: { verdict: 'inSync', targets: null } }, 'dns-unknown'],
  ['the agent cannot change the names', unreadable, 'no answer'],
  [
    'the names of an adopted cluster fail',
    { ...report([]), problems: [{ code: 'namesNotUpdated', heading: 'old-names' }] },
    'old-names',
  ],
])('a rotation stops if %s', (_, ofLeader, text) => {
  expect(listProblems(ofLeader)).toEqual([expect.stringContaining(text)]);
});

test('a new rotation does not strand another name', () => {
  expect(listProblems(report([endpoint(1)]), { replaced: [] })).toHaveLength(1);
});

test.each<[string, object, object]>([
  ['the names follow', report([endpoint(4), marker, service('i-4')]), {}],
  ['an agent of an earlier release has changed them', { dns: { verdict: 'changed' } }, {}],
  ['the operator has pointed a name elsewhere', report([endpoint(99)]), {}],
  ['another cluster has the names', report([endpoint(99), marker, service('i-99')], false), {}],
  ["a name that no client uses has the member's address", report([set('mine', 'A', '10.0.0.1')]), {}],
  ['a name also has a text', report([endpoint(4), marker, set('endpoint-1', 'TXT', '10.0.0.1')]), {}],
  ['no instance has been replaced', unreadable, { replaced: [] }],
  ['it begins, and is for one instance', report([endpoint(1)]), { replaced: [], instances: ['i-2'] }],
  ['a replacement is in progress', unreadable, { current: {} }],
])('a rotation continues if %s', (_, ofLeader, record) => {
  expect(listProblems(ofLeader, record)).toEqual([]);
});

test('the note has only members, at names that the agent may not change', () => {
  const note = (facts: DnsFacts, ...zone: RecordSet[]) =>
    Object.values(noteInstances(listNameValues(facts, zone, true), {}));
  expect(note(before, endpoint(1), marker)).toEqual([]);
  expect(note(before, endpoint(1))).toEqual(['i-1']);
  expect(note(before, endpoint(99))).toHaveLength(0);
  expect(note(partly({ ...before, members: [{ name: '', address: '10.0.0.1' }] }), endpoint(1))).toEqual([]);
});
