/** A rotation in two regions: one group after the other, the home region last, each restored before the next one. */

import { describe, expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import type { RotationRecord } from '#model/record/rotationRecord.ts';
import { rotationView } from '../../../../infra/cli/operations/views/rotation.ts';
import type { GroupState } from '../../../../tasks/aws/group.ts';
import { listStayingInAllGroups } from '../../../../tasks/cluster/decide/groupInstances.ts';
import {
  findNextGroup,
  findRotatedGroup,
  listSettledInAllGroups,
  withGroup,
} from '../../../../tasks/rotation/decide/rotatedGroups.ts';
import { buildFirstRecord, buildRotationPlan } from '../../../../tasks/rotation/decide/rotationPlan.ts';
import { preflightProblems } from '../../../../tasks/rotation/decide/rotationPreflight.ts';
import {
  findSurplusInstance,
  planRestoration,
  resumesRotation,
  withCurrent,
  withReplacement,
} from '../../../../tasks/rotation/decide/rotationRecord.ts';
import { decideRotationStep, sortForRotation } from '../../../../tasks/rotation/decide/rotationStep.ts';
import { forMany } from '../../../forAll.ts';
import { partly } from '../../../partly.ts';
import { groupOf, instance, recordOf, reportsOf } from './rotationFacts.ts';

const now = '2026-01-02T00:00:00Z';
const request = { reason: 'new image', instances: 'all', pauseBetweenMembersSeconds: 0, dryRun: true } as const;
const home = groupOf([instance('i-1', 'a'), instance('i-2', 'b'), instance('i-3', 'c')]);
const away = groupOf([instance('i-4', 'x'), instance('i-5', 'y')], {
  region: 'away',
  minSize: 0,
  maxSize: 8,
  desiredCapacity: 2,
});
const both = [home, away];

describe('two regions', () => {
  test('are rotated in order, the home region last, as the plan says', () => {
    const reports = reportsOf(['i-1', 'i-2', 'i-3', 'i-4', 'i-5']);
    const plan = buildRotationPlan({ lock: null, holderEnded: false, groups: both, rotation: null, reports }, request);
    expect(plan.order.map(({ instanceId }) => instanceId)).toEqual(['i-4', 'i-5', 'i-2', 'i-3', 'i-1']);
    expect(plan.steps.filter((text) => text.startsWith('suspend'))).toEqual([
      expect.stringContaining('in away'),
      expect.stringContaining('in home'),
    ]);
    expect(plan.steps.filter((text) => text.startsWith('i-4'))[0]).toContain('from 2 to 3');
    expect(plan.steps.filter((text) => text.startsWith('i-1'))[0]).toContain('from 3 to 4');
  });

  test('the printed plan warns of the time with 3 + 3, unless only the home region is rotated', () => {
    const reports = reportsOf(['i-1', 'i-2', 'i-3', 'i-4', 'i-5']);
    const facts = { lock: null, holderEnded: false, groups: both, rotation: null, reports };
    const listWarnings = (instances: 'all' | string[]) =>
      rotationView.plan?.(buildRotationPlan(facts, { ...request, instances }), partly({ cluster: 'etcd' })).warnings;
    expect(listWarnings('all')).toEqual([expect.stringMatching(/\d+ s .* away.* 3 of 6 voters/)]);
    expect(listWarnings(['i-1'])).toBeUndefined();
  });

  test('a rotation without a region is in the home region', () => {
    expect(findRotatedGroup(recordOf(), both)).toBe(home);
    expect(findRotatedGroup(null, both)).toBe(home);
    expect(findRotatedGroup(recordOf({ region: 'away' }), both)).toBe(away);
    expect(() => findRotatedGroup(recordOf({ region: 'gone' }), both)).toThrow('no Auto Scaling group in gone');
  });

  test('a rotation that has ended does not need its region any longer', () => {
    expect(listSettledInAllGroups(recordOf({ region: 'gone', restoredAt: now }), [home])).toEqual([
      'i-1',
      'i-2',
      'i-3',
    ]);
  });

  test('a new member in one region is not settled; members of the other region are', () => {
    const grown = { ...away, instances: [...away.instances, instance('i-6', 'z')], desiredCapacity: 3 };
    const current = { old: 'i-4', known: ['i-1', 'i-2', 'i-3', 'i-4', 'i-5'], beganAt: now };
    const record = recordOf({ region: 'away', desiredCapacity: 2, current });
    expect(listSettledInAllGroups(record, [home, grown])).toEqual(['i-1', 'i-2', 'i-3', 'i-4', 'i-5']);
    const replaced = { ...home, instances: [...home.instances.slice(1), instance('i-7', 'a')] };
    expect(listSettledInAllGroups(record, [replaced, grown])).toEqual(['i-2', 'i-3', 'i-7', 'i-4', 'i-5']);
  });

  test('a replacement in one region does not affect the checks or the plan of the other', () => {
    const names = ['i-1', 'i-2', 'i-3', 'i-4', 'i-5'];
    const rotation = recordOf({
      region: 'away',
      desiredCapacity: 2,
      current: { old: 'i-4', known: ['i-4', 'i-5'], beganAt: now },
    });
    const groups = [{ ...home, minSize: 1 }, away];
    const facts = {
      cluster: 'etcd',
      created: true,
      lock: null,
      holderEnded: false,
      groups,
      rotation,
      reports: reportsOf(names),
    };
    expect(listSettledInAllGroups(rotation, both)).toEqual(names);
    expect(preflightProblems(facts)).toEqual({ lasting: [], passing: [] });
    expect(buildRotationPlan(facts, request).steps.at(-2)).toContain('in home and restore the desired capacity 3');
  });

  test('the rotation stays in a region while an old instance is left, and ends if none is left anywhere', () => {
    const record = recordOf({ instances: ['i-1', 'i-4'], region: 'away' });
    expect(findNextGroup(record, both)).toBe(away);
    expect(findNextGroup(record, [home, { ...away, instances: [instance('i-5', 'y')] }])).toBe(home);
    expect(findNextGroup(recordOf({ instances: ['i-9'] }), both)).toBeNull();
  });
});

test.each([
  [null, ['i-4', 'i-5', 'i-6', 'i-2', 'i-3', 'i-1']],
  ['home', ['i-2', 'i-3', 'i-1', 'i-4', 'i-5', 'i-6']],
  ['third', ['i-6', 'i-4', 'i-5', 'i-2', 'i-3', 'i-1']],
])('in three regions, after a rotation that has halted in %s, the plan has the order %j', (region, order) => {
  const groups = [...both, groupOf([instance('i-6', 'z')], { region: 'third', minSize: 0, desiredCapacity: 1 })];
  const reports = reportsOf(order.toSorted());
  const rotation = region === null ? null : recordOf({ region, instances: order.toSorted() });
  const plan = buildRotationPlan({ lock: null, holderEnded: false, groups, rotation, reports }, request);
  expect(plan.order.map(({ instanceId }) => instanceId)).toEqual(order);
});

/** A model of the groups, with the actions of the state machine. */
class Groups {
  readonly terminated: string[] = [];
  readonly #groups: Map<string, GroupState>;
  #next = 100;

  constructor(groups: readonly GroupState[]) {
    this.#groups = new Map(groups.map((group) => [group.region, group]));
  }

  all(): readonly GroupState[] {
    return [...this.#groups.values()];
  }

  change(region: string, changes: Partial<GroupState>): void {
    this.#groups.set(region, { ...(this.#groups.get(region) as GroupState), ...changes });
  }

  launch(region: string): void {
    const { instances, desiredCapacity } = this.#groups.get(region) as GroupState;
    if (instances.length >= desiredCapacity) return;
    this.change(region, { instances: [...instances, instance(`i-${this.#next++}`)] });
  }

  terminate(region: string, instanceId: string): void {
    const { instances, desiredCapacity } = this.#groups.get(region) as GroupState;
    this.terminated.push(instanceId);
    this.change(region, {
      instances: instances.filter((one) => one.instanceId !== instanceId),
      desiredCapacity: desiredCapacity - 1,
    });
  }

  restore(record: RotationRecord): void {
    const group = findRotatedGroup(record, this.all());
    const { resume, terminate, desiredCapacity } = planRestoration(record, group);
    // All instances are replaced, so only suspended processes remain to be restored.
    expect([terminate, desiredCapacity]).toEqual([null, null]);
    const suspendedProcesses = group.suspendedProcesses.filter((process) => !resume.includes(process));
    this.change(group.region, { suspendedProcesses });
  }
}

/** Runs one execution. Returns the last record, and whether the execution completed. */
function execute(
  cloud: Groups,
  before: RotationRecord | null,
  token: number,
  { crashed, leaderOf }: { crashed: () => boolean; leaderOf: (members: readonly string[]) => string },
): { readonly record: RotationRecord; readonly ended: boolean } {
  const going = before !== null && resumesRotation(before, request, token - 1);
  const begin = { cluster: 'etcd', execution: `e${token}`, token, now, request, resumes: going };
  let record = buildFirstRecord(before, cloud.all(), begin);
  for (;;) {
    if (crashed()) return { record, ended: false };
    const group = findRotatedGroup(record, cloud.all());
    const { region } = group;
    cloud.change(region, { suspendedProcesses: [...new Set([...group.suspendedProcesses, ...record.suspended])] });
    expect(cloud.all().filter(({ suspendedProcesses }) => suspendedProcesses.length > 1).length).toBeLessThan(2);
    const members = listSettledInAllGroups(record, cloud.all());
    const leader = leaderOf(members);
    const step = decideRotationStep({ record, group, reports: reportsOf(members, { leader }), now });
    record = step.record;
    if (crashed()) return { record, ended: false };
    if (step.step === 'done') {
      const other = findNextGroup(record, cloud.all());
      cloud.restore(record);
      if (crashed()) return { record, ended: false };
      if (other === null) return { record: { ...record, restoredAt: now }, ended: true };
      record = withGroup(record, other);
      continue;
    }
    // The leader is the last one of its group.
    if (step.old === leader) expect(sortForRotation(record, group, leader)).toEqual([leader]);
    const replaced = replace(cloud, record, step.old, crashed);
    record = replaced.record;
    if (!replaced.ended) return replaced;
  }
}

/** Replaces one instance of the rotated group. Returns the last record, and whether the replacement completed. */
function replace(cloud: Groups, before: RotationRecord, old: string, crashed: () => boolean) {
  let record = before;
  const { region, desiredCapacity } = findRotatedGroup(record, cloud.all());
  const size = record.desiredCapacity;
  if (desiredCapacity <= size) cloud.change(region, { desiredCapacity: size + 1 });
  if (crashed()) return { record, ended: false };
  cloud.launch(region);
  if (crashed()) return { record, ended: false };
  const newMember = findSurplusInstance(record, findRotatedGroup(record, cloud.all()));
  expect(newMember).not.toBeNull();
  if (record.current !== undefined) record = withCurrent(record, { ...record.current, newMember: newMember ?? '' });
  cloud.terminate(region, old);
  expect(findRotatedGroup(record, cloud.all())).toMatchObject({ desiredCapacity: size, instances: { length: size } });
  return crashed() ? { record, ended: false } : { record: withReplacement(record, now), ended: true };
}

test('a rotation replaces each instance once after any interruptions, one at a time, and restores the groups', () => {
  const sizes = fc.constantFrom([1, 0], [3, 0], [5, 0], [7, 0], [3, 2]);
  forMany(
    500,
    sizes,
    fc.array(fc.boolean(), { maxLength: 80 }),
    fc.iterator(fc.nat(), { minLength: Number.POSITIVE_INFINITY }),
    ([atHome = 0, elsewhere = 0], crashes, chance) => {
      const suspendedProcesses = ['AZRebalance'];
      const of = (region: string, size: number) =>
        groupOf(
          Array.from({ length: size }, (_, index) => instance(`${region}-${index}`, ['a', 'b', 'c'][index % 3])),
          { region, minSize: size, maxSize: size + 1, desiredCapacity: size },
        );
      const groups = [of('home', atHome), { ...of('away', elsewhere), suspendedProcesses }].slice(
        0,
        elsewhere > 0 ? 2 : 1,
      );
      const cloud = new Groups(groups);
      let at = 0;
      const fate = {
        crashed: () => crashes[at++] === true,
        leaderOf: (members: readonly string[]) => members[(chance.next().value ?? 0) % members.length] ?? '',
      };
      let done = execute(cloud, null, 1, fate);
      for (let token = 2; !done.ended; token++) done = execute(cloud, done.record, token, fate);
      const original = listStayingInAllGroups(groups).map(({ instanceId }) => instanceId);
      expect(cloud.terminated.toSorted()).toEqual(original.toSorted());
      for (const first of cloud.terminated.slice(0, elsewhere)) expect(first).toMatch(/^away-/);
      for (const [index, group] of cloud.all().entries()) {
        const { desiredCapacity, suspendedProcesses: suspended } = groups[index] as GroupState;
        expect(group).toMatchObject({ desiredCapacity, suspendedProcesses: suspended });
      }
    },
  );
});

test('a capacity that an operator raised meanwhile is restored, and no instance is terminated by name', () => {
  const current = { old: 'i-1', known: ['i-1', 'i-2', 'i-3'], beganAt: now };
  const instances = [...home.instances, instance('i-4', 'a'), instance('i-5', 'b')];
  const five = groupOf(instances, { desiredCapacity: 5, maxSize: 6 });
  expect(planRestoration(recordOf({ current }), five)).toMatchObject({ terminate: null, desiredCapacity: 3 });
});
