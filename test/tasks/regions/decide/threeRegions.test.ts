/** Plans and results of MultiregionMigration in a cluster of three regions. */

import { describe, expect, test } from '@jest/globals';
import { chooseTiming } from '#model/process/timing.ts';
import type { TimingRecord } from '#model/record/record.ts';
import { chooseRemainder } from '../../../../tasks/advice/decide/waysWithoutRegion.ts';
import type { GroupState } from '../../../../tasks/aws/group.ts';
import { parseListedRegions } from '../../../../tasks/cluster/decide/regionStacks.ts';
import { listClientNeeds } from '../../../../tasks/regions/decide/clientNeeds.ts';
import { listNextSteps, listStepsAfterGivingUp } from '../../../../tasks/regions/decide/nextSteps.ts';
import {
  buildBegunChange,
  type PlannedRegionChange,
  planRegionChange,
  type RegionChangeFacts,
} from '../../../../tasks/regions/decide/regionChange.ts';
import { listUnusedCapacity } from '../../../../tasks/regions/decide/regionMove.ts';
import { readRegionRequest } from '../../../../tasks/regions/decide/regionRequest.ts';
import { describeLayouts, summarizePlan } from '../../../../tasks/regions/decide/summaries.ts';
import type { RegionChangePlan } from '../../../../tasks/regions/tasks.ts';
import { partly } from '../../../partly.ts';
import { changeRecord, groupIn } from './regionFacts.ts';

const regions = ['eu-west-1', 'eu-central-1', 'eu-north-1'] as const;
const [home, second, third] = regions;
const add = (addRegion: string, homeMembers: number, secondMembers: number) => ({
  addRegion,
  homeMembers,
  secondMembers,
});
const leave = (leaveRegion: string, homeMembers: number) => ({ leaveRegion, homeMembers });

/** @param layout such as `2+1+0` */
function groupsOf(layout: string): readonly GroupState[] {
  const counts = layout.split('+').map(Number);
  return regions.map((region, at) =>
    groupIn(
      region,
      Array.from({ length: counts[at] ?? 0 }, (_, index) => `i-${at}${index}`),
    ),
  );
}

function decide(layout: string, input: object, more: Partial<RegionChangeFacts> = {}): PlannedRegionChange {
  const facts = { cluster: 'etcd', execution: 'next', record: null, surveys: [], timing: null, settings: null };
  return planRegionChange({ ...facts, regions, groups: groupsOf(layout), ...more }, readRegionRequest(input, 3));
}

function plan(...args: Parameters<typeof decide>): RegionChangePlan {
  const planned = decide(...args);
  if (planned.verdict === 'refused') throw new Error(planned.reasons.join());
  return planned.plan;
}

const listStages = ({ steps }: RegionChangePlan): string =>
  steps.flatMap((step) => /\d \+ \d \+ \d/.exec(step)?.[0].replaceAll(' ', '') ?? []).join(' ');

describe('the plan', () => {
  test.each([
    ['3+0+0', add(second, 2, 1), '3+1+0 2+1+0'],
    ['2+1+0', add(third, 1, 1), '2+1+1 1+1+1'],
    ['2+0+1', add(second, 1, 1), '2+1+1 1+1+1'],
    ['3+2+0', add(third, 2, 1), '3+2+1 2+2+1'],
    ['4+1+0', add(third, 2, 2), '4+1+1 3+1+1 3+1+2 2+1+2'],
    ['2+2+1', add(third, 3, 2), '3+2+1 3+2+2'],
    ['1+1+1', leave(third, 2), '2+1+1 2+1+0'],
    ['2+2+1', leave(second, 4), '3+2+1 3+1+1 4+1+1 4+0+1'],
    ['2+0+1', leave(third, 3), '3+0+1 3+0+0'],
  ])('from %s with %j passes through %s', (layout, input, stages) => {
    expect(listStages(plan(layout, input))).toBe(stages);
  });

  test.each([
    ['1+1+1', add(second, 2, 2), [`2 + 1 + 1 ${home}`]],
    ['2+2+1', add(third, 3, 2), [`3 + 2 + 1 ${home}`]],
    ['2+1+0', add(third, 1, 1), []],
    ['1+1+1', leave(third, 2), []],
  ])('from %s with %j names the time in which a further region is needed: %j', (layout, input, expected) => {
    const pattern = /(\d \+ \d \+ \d) members.*about \d+ min, the loss of (\S+) would stop writes/;
    expect(plan(layout, input).steps.flatMap((step) => pattern.exec(step)?.slice(1).join(' ') ?? [])).toEqual(expected);
  });

  test.each([
    ['3+2+0', add(third, 4, 3), /secondMembers makes 9 members/],
    ['3+0+0', add(second, 2, 2), /and none in eu-north-1, and secondMembers would take the quorum from the home/],
    ['1+1+1', add(third, 1, 2), /secondMembers would leave 2 of 4 members in one region/],
    ['2+2+1', leave(third, 2), /homeMembers would take the quorum from the home/],
    ['2+1+0', leave(second, 4), /homeMembers must be 1, 3, 5 or 7/],
    ['2+1+0', add('us-east-1', 1, 1), /name eu-central-1 or eu-north-1/],
  ])('from %s with %j is refused', (layout, input, reason) => {
    expect(decide(layout, input)).toEqual({ verdict: 'refused', reasons: [expect.stringMatching(reason)] });
  });

  test.each([
    ['2+1+0', add(third, 1, 1), /2 \+ 1 \+ 0 to 1 \+ 1 \+ 1.*any one region\. Each write crosses regions/],
    ['2+1+0', add(third, 2, 1), /eu-central-1 or eu-north-1, but not that of eu-west-1\. Each write crosses/],
    ['1+1+1', leave(second, 2), /the loss of eu-north-1, but not that of eu-west-1\.$/],
  ])('from %s with %j says which losses the cluster survives', (layout, input, summary) => {
    expect(summarizePlan(plan(layout, input), readRegionRequest(input, 3))).toMatch(summary);
  });

  test('measures the regions that will have members', () => {
    expect(plan('2+1+0', add(third, 1, 1)).steps[1]).toContain(`between ${home}, ${second} and ${third}`);
    expect(plan('3+0+0', add(third, 2, 1)).steps[1]).toContain(`between ${home} and ${third}`);
  });

  test('keeps a long election timeout until the last far region is left', () => {
    const timing = partly<TimingRecord>({ ...chooseTiming(80), roundTripMs: 80 });
    const shortening = expect.stringContaining('shorten the election timeout');
    const first = plan('1+1+1', leave(third, 2), { timing });
    expect(first.keepsTiming).toBe(true);
    expect(first.steps).not.toContainEqual(shortening);
    const last = plan('2+1+0', leave(second, 3), { timing });
    expect(last.keepsTiming).toBeUndefined();
    expect(last.steps).toContainEqual(shortening);
  });

  test('of a halted change resumes or reverses it, and refuses another region', () => {
    const record = changeRecord({ home, second: third, from: { home: 2, second: 0 }, to: { home: 1, second: 1 } });
    expect(describeLayouts(plan('2+1+1', { action: 'resume' }, { record }))).toBe('2 + 1 + 0 to 1 + 1 + 1');
    expect(describeLayouts(plan('2+1+1', { action: 'rollBack' }, { record }))).toBe('2 + 1 + 1 to 2 + 1 + 0');
    expect(decide('2+1+1', leave(second, 2), { record, holderEnded: true })).toMatchObject({
      reasons: [expect.stringMatching(/eu-north-1 has halted.*abandon/)],
    });
  });

  test('after a recovery has given up the remaining region, it completes that, and does not resume', () => {
    const record = changeRecord({ home, second: third, from: { home: 2, second: 0 }, to: { home: 1, second: 1 } });
    const facts = { record, groups: groupsOf('3+0+0').filter(({ region }) => region !== second) };
    expect(decide('', { action: 'resume' }, facts)).toMatchObject({
      reasons: [{ ways: [{ input: { action: 'abandon' } }] }],
    });
    const givingUp = plan('', { ...leave(second, 5), giveUp: true }, { ...facts, givenUpMembers: [] });
    expect(buildBegunChange(record, givingUp, { execution: 'next', token: 2, now: 'now' })).toMatchObject({
      second,
      from: { home: 3, second: 0 },
      beganAt: 'now',
    });
  });

  test.each([
    ['1+1+1', second, '1+0+1 2+0+1'],
    ['2+2+1', second, '2+1+1 2+0+1 3+0+1 4+0+1'],
    ['2+2+1', third, '2+2+0 3+2+0'],
    ['3+2+2', third, '3+2+1 3+2+0 4+2+0 5+2+0'],
    // A halted rotation has added an instance in the remaining region.
    ['1+1+2', second, '1+0+2 2+0+2 3+0+2'],
  ])('of %s gives up %s with the advised number of members', (layout, dark, stages) => {
    const all = groupsOf(layout);
    const groups = all.filter(({ region }) => region !== dark);
    const size = all.flatMap(({ instances }) => instances).length;
    const givenUpMembers = all.flatMap(({ region, instances }) =>
      region === dark ? instances.map(({ instanceId }) => instanceId) : [],
    );
    const remaining = groups.slice(1).map(({ region, desiredCapacity }) => ({ region, members: desiredCapacity }));
    const { homeMembers } = chooseRemainder(size % 2 === 0 ? size - 1 : size, remaining);
    expect(listStages(plan(layout, { ...leave(dark, homeMembers), giveUp: true }, { groups, givenUpMembers }))).toBe(
      stages,
    );
  });
});

test('the remaining region keeps the capacity for a lost instance', () => {
  const record = changeRecord({ home, second: third, to: { home: 2, second: 0 } });
  expect(
    listUnusedCapacity(record, [groupIn(home, ['i-1', 'i-2']), groupIn(second, [], 1), groupIn(third, [], 1)]),
  ).toEqual([{ region: third, capacity: 0 }]);
});

test('clients get the subnets and address ranges of three regions', () => {
  const networks = regions.map((region, at) => ({
    region,
    vpcId: '',
    tables: [],
    blocks: [`10.${at}.0.0/16`],
    memberBlocks: [`10.${at}.3.0/24`],
  }));
  expect(listClientNeeds(networks)).toEqual([
    expect.stringContaining('eu-central-1 (10.1.3.0/24) and eu-north-1 (10.2.3.0/24)'),
    expect.stringMatching(/clientCidrs.*\["10.0.0.0\/16","10.1.0.0\/16","10.2.0.0\/16"\]/),
  ]);
  expect(listClientNeeds(networks.slice(0, 2))).toEqual([]);
});

describe('the result', () => {
  const ended = (named: string, members: Record<string, number>, entries?: string) => ({
    cluster: 'etcd',
    second: named,
    layout: Object.entries(members).map(([region, count]) => ({ region, members: count })),
    regions: parseListedRegions(Object.keys(members).join(), entries),
  });
  const settingsIn = (steps: readonly string[]): unknown => JSON.parse(/\[\{.*\}\]/.exec(steps.join())?.[0] ?? 'null');

  test('has the members of all regions', () => {
    const change = ended(third, { [home]: 1, [second]: 1, [third]: 1 });
    expect(settingsIn(listNextSteps(change))).toEqual(change.layout);
  });

  test('moves the copy of the archive first if its region was given up', () => {
    const change = ended(second, { [home]: 3, [second]: 0 });
    expect(listStepsAfterGivingUp(change, second)[0]).toContain('copyRegion');
    expect(listStepsAfterGivingUp(change, third).join()).not.toContain('copyRegion');
  });

  test.each([listNextSteps, listStepsAfterGivingUp])('retires a region while another one remains (%#)', (list) => {
    const steps = list(ended(second, { [home]: 2, [second]: 0, [third]: 1 }));
    expect(settingsIn(steps)).toEqual([
      { region: home, members: 2 },
      { region: second, retired: true },
      { region: third, members: 1 },
    ]);
    expect(steps.join()).toMatch(
      /etcd-etcd-peering\b.*etcd-etcd-peering-eu-central-1-eu-north-1.*etcd-etcd-eu-central-1/,
    );
  });

  test('deletes the stacks of the last far region before it removes the setting', () => {
    expect(listNextSteps(ended(third, { [home]: 3, [third]: 0 }, '0,2'))).toEqual([
      expect.stringContaining('delete the stacks etcd-etcd-peering-eu-north-1 and etcd-etcd-eu-north-1 '),
      expect.stringContaining('remove etcd-appliance.regions from the settings, set etcd-appliance.members to 3'),
    ]);
  });

  test('reminds of an entry that was retired before', () => {
    expect(listNextSteps(ended(third, { [home]: 2, [third]: 1 }, '0,2'))).toEqual([
      expect.stringContaining('each retired entry'),
    ]);
  });
});
