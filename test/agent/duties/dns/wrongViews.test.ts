/** Which members the leader's agent writes to DNS while it gets no answer from some voters. */
import { expect, test } from '@jest/globals';
import type { KnownMember } from '#model/rules/knownMembers.ts';
import { buildDnsFacts } from '../../../../agent/duties/dns/clusterDns.ts';
import type { ClusterState } from '../../../../agent/duties/runtime/view/clusterView.ts';
import { partly } from '../../../partly.ts';
import { knownMember } from '../../model/members.ts';
import { runningDuties, until } from '../runningDuties.ts';

function leaderOfThree(regions: string) {
  const { world, calls } = runningDuties();
  const serve = (...names: string[]) => {
    world.members = world.members.map((member, at) => ({
      ...member,
      region: regions.charAt(at),
      healthy: names.includes(member.name),
    }));
  };
  return { serve, written: () => calls('dns').map(([, ...names]) => names.join()) };
}

test.each(['aaa', 'aab', 'abc'])(
  'a view without a quorum takes no name, however long, in regions %s',
  async (regions) => {
    const { serve, written } = leaderOfThree(regions);
    serve('i-1');
    await until(61);
    expect(new Set(written())).toEqual(new Set(['i-1,i-2,i-3']));
  },
);

test('one failed member of three leaves DNS in the first round', async () => {
  const { serve, written } = leaderOfThree('abc');
  serve('i-1', 'i-3');
  await until(6);
  expect(written()).toEqual(['i-1,i-3']);
});

type Seen = Partial<KnownMember>;
const unseen: Seen = { healthy: false };
const serving: Seen = { ...unseen, reportsServing: true };
const silent: Seen = { ...unseen, agentFault: 'silent' };

/** Returns the numbers of the members that clients get. */
function listNamed(regions: string, seen: readonly Seen[], more: object = {}): string {
  const members = seen.map((one, at) => knownMember(`i-${at + 1}`, { region: regions.charAt(at), ...one }));
  const settings = { hostedZone: {} };
  const state = partly<ClusterState>({ settings, members, instances: [], regions: [], version: '3.5.36', ...more });
  return buildDnsFacts(state)
    .members.flatMap(({ name, healthy }) => (healthy ? name.slice(2) : []))
    .join('');
}

test.each<[string, regions: string, readonly Seen[], named: string]>([
  ['all that report that they serve', 'abc', [{}, serving, serving], '123'],
  ['all whose agents are not sure', 'aabbc', [{}, {}, serving, unseen, unseen], '12345'],
  ['all whose agents are silent, if the quorum must be among them', 'abc', [{}, silent, silent], '123'],
  ['no silent one, if the others are a quorum', 'abc', [{}, serving, silent], '12'],
  ['a silent one whose peer port answers', 'abc', [{ peerPorts: { 'id-i-3': 'slow' } }, serving, silent], '123'],
  ['none that reports its own failure', 'abc', [{}, serving, { ...unseen, reportsServing: false }], '12'],
  ['none whose instance is gone', 'abc', [{}, unseen, { ...serving, instance: 'gone' }], '12'],
  ['none with differing data', 'abc', [{}, serving, { ...serving, differs: true }], '12'],
  ['no learner', 'abcc', [{}, serving, serving, { ...serving, isLearner: true }], '123'],
  ['the far regions of a home that is a quorum', 'aaabc', [{}, {}, {}, serving, serving], '12345'],
  ['one behind a slow link', 'abc', [{ peerPorts: { 'id-i-2': 'slow' } }, serving, {}], '123'],
  ['none whose client port alone is closed', 'abc', [{ peerPorts: { 'id-i-2': 'open' } }, serving, {}], '13'],
])('of the members that do not answer this agent, clients get %s', (_, regions, seen, named) => {
  expect(listNamed(regions, seen)).toBe(named);
});

const group = { instances: [{ instanceId: 'i-3', lifecycleState: 'Terminating:Wait' }] };
test.each([
  ['drained', { drained: 'i-3' }],
  ['being terminated', { regions: [{ group }] }],
  ['stopped', { instances: [{ instanceId: 'i-3', state: 'stopped' }] }],
])('in a view without a quorum, the names still leave a member that is %s', (_, more) => {
  expect(listNamed('abc', [{}, serving, serving], more)).toBe('12');
});
