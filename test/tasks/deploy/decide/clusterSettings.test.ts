import { describe, expect, test } from '@jest/globals';
import { type AgentSettings, agentSettings, type ClusterSettings } from '#model/record/clusterSettings.ts';
import {
  agentProperties,
  type SettingsProperties,
  settingsFrom,
  unchanged,
} from '../../../../tasks/deploy/decide/clusterSettings.ts';

const properties = {
  Cluster: 'etcd',
  GroupName: 'members',
  StackId: 'arn:aws:cloudformation:eu-west-1:1:stack/etcd-etcd/x',
  Members: '3',
  Regions: 'eu-west-1',
  RegionMembers: '3',
  HostedZoneId: 'Z1',
  HostedZoneName: 'etcd.internal',
  CopyRegion: 'none',
  ...agentProperties(Object.fromEntries(agentSettings.map((name) => [name, 1])) as AgentSettings),
  AgentSha256: 'a1b2c3',
  LogGroupName: 'log',
} satisfies SettingsProperties;

const hoursOf = (CompactionHours: string, before: ClusterSettings | null) =>
  settingsFrom({ ...properties, CompactionHours }, 'now', before).compactionHours;
const having = (compactionHours: number): ClusterSettings => ({
  ...settingsFrom(properties, 'before', null),
  compactionHours,
});

describe('the hours of history', () => {
  test.each<[string, string, ClusterSettings | null, number]>([
    ['a new cluster keeps a day', unchanged, null, 24],
    ['a cluster that was created with 0 keeps all history', unchanged, having(0), 0],
    ['a cluster keeps an earlier value', unchanged, having(48), 48],
    ['an explicit value takes precedence', '2', having(0), 2],
    ['an explicit 0 takes precedence for a new cluster', '0', null, 0],
  ])('%s', (_what, given, before, hours) => expect(hoursOf(given, before)).toBe(hours));

  test('an adopted cluster keeps all history', () => {
    const adopting = { ...properties, CompactionHours: unchanged, Adoption: '{"adopt":{"endpoints":[]}}' };
    expect(settingsFrom(adopting, 'now', null)).toMatchObject({ compactionHours: 0, adopt: { endpoints: [] } });
  });
});

const adopting = { Adoption: '{"adopt":{}}' };
const balanced = { LoadBalancerName: 'nlb', TargetGroupArn: 'targets' };
/** What release 1.4 has stored for a cluster that 1.0 has created. */
const ofOneZero = { minimumHistoryMinutes: 60, compareDataMiB: 0, tuneMemory: false, boundLog: false };

test('a running or adopted cluster gets the defaults of a new one, unless the template names a value', () => {
  const { advertiseNames: _, ...created } = settingsFrom(properties, 'now', null);
  expect(created).toMatchObject({ tuneMemory: true, boundLog: true });
  const running = { ...created, ...ofOneZero, advertiseNames: false };
  expect(settingsFrom(properties, 'now', running)).toMatchObject(created);
  expect(settingsFrom({ ...properties, ...adopting }, 'now', null)).toMatchObject(created);
  const Later = agentProperties(ofOneZero).Later ?? '';
  expect(settingsFrom({ ...properties, Later }, 'now', null)).toMatchObject(ofOneZero);
});

test.each<[string, object, boolean | null | undefined, boolean, boolean?]>([
  ['a new cluster', {}, null, true],
  ['a new cluster with a load balancer', balanced, null, true],
  ['a running cluster', {}, false, true],
  ['a cluster that adopts', adopting, null, false],
  ['a cluster that has adopted', {}, false, false, true],
  ['a cluster that has adopted, and advertises', {}, true, true, true],
  ['a running cluster with a load balancer', balanced, false, false],
  ['a running cluster with a load balancer, which advertises', balanced, true, true],
  ['a load balancer, and an item without the setting', balanced, undefined, false],
  ['a cluster that opts out', { Later: '{"advertiseNames":false}' }, true, false],
  ['a cluster that opts in', { ...adopting, Later: '{"advertiseNames":true}' }, false, true],
])('advertiseNames for %s', (_what, more, stored, expected, hasAdoption = false) => {
  const before = stored === null ? null : { ...having(0), advertiseNames: stored as boolean };
  expect(settingsFrom({ ...properties, ...more }, 'now', before, hasAdoption).advertiseNames).toBe(expected);
});

test.each<[object, string]>([
  [{ GroupName: undefined }, 'the property GroupName is missing'],
  [{ GroupName: '' }, 'the property GroupName is missing'],
  [{ Members: '3.5' }, "the property Members is '3.5', not a whole number"],
  [{ RegionMembers: '3,2' }, "RegionMembers is '3,2', not a whole number for each of eu-west-1"],
  [{ Regions: 'a,b', RegionMembers: '3,two' }, "RegionMembers is '3,two', not a whole number for each of a,b"],
])('the properties %j are rejected: %s', (more, message) => {
  expect(() => settingsFrom({ ...properties, ...more }, 'now', null)).toThrow(message);
});

test('a takeover of the names is requested once, and again only by a new stack', () => {
  const taking = { ...properties, TakeOverNames: 'true' };
  const first = settingsFrom(taking, 'first', settingsFrom(properties, 'before', null));
  const later = [taking, { ...taking, StackId: 'another' }, properties].map((one) => settingsFrom(one, 'now', first));
  expect(later.map(({ takeoverRequestedAt }) => takeoverRequestedAt)).toEqual(['first', 'now', undefined]);
});

test('a region after a retired one has its place in the list', () => {
  const { regions } = settingsFrom(
    { ...properties, Regions: 'a,c', RegionMembers: '2,1', RegionEntries: '0,2' },
    'now',
    null,
  );
  expect(regions).toEqual([
    { region: 'a', members: 2 },
    { region: 'c', members: 1, entry: 2 },
  ]);
});
