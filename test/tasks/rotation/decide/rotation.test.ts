import { describe, expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import type { RotationRecord } from '#model/record/rotationRecord.ts';
import type { GroupState } from '../../../../tasks/aws/group.ts';
import { buildRotationPlan, describeUnknownInstances } from '../../../../tasks/rotation/decide/rotationPlan.ts';
import {
  buildBegunRotation,
  findSurplusInstance,
  interfering,
  listSettledInstances,
  planRestoration,
  resumesRotation,
  withCurrent,
} from '../../../../tasks/rotation/decide/rotationRecord.ts';
import { decideRotationStep, sortForRotation } from '../../../../tasks/rotation/decide/rotationStep.ts';
import { forAll } from '../../../forAll.ts';
import { groupOf, instance, recordOf, reportsOf, whole } from './rotationFacts.ts';

const names = ['i-1', 'i-2', 'i-3'];
const now = '2026-01-02T00:00:00Z';
const current = { old: 'i-1', known: names, beganAt: 'then' };
const grown = groupOf([...whole.instances, instance('i-4', 'a')], { desiredCapacity: 4 });
const begin = (changes: object = {}) => ({
  cluster: 'etcd',
  execution: 'second',
  token: 2,
  now,
  request: { reason: 'new image', instances: 'all' as const },
  resumes: false,
  ...changes,
});

const beginningOf = (previous: RotationRecord | null, group: GroupState, beginning: ReturnType<typeof begin>) =>
  buildBegunRotation(previous, { group, settled: listSettledInstances(previous, group) }, beginning);

describe('the start of a rotation', () => {
  test('records all instances, the capacity, and the processes that it suspends itself', () => {
    const group = { ...whole, suspendedProcesses: ['AZRebalance'] };
    expect(beginningOf(null, group, begin())).toMatchObject({
      token: 2,
      instances: names,
      desiredCapacity: 3,
      suspended: interfering.filter((process) => process !== 'AZRebalance'),
      replaced: [],
    });
  });

  test('takes over the values that an earlier rotation has not restored, since the group no longer has them', () => {
    const previous = recordOf({ suspended: [...interfering], current });
    const group = { ...grown, suspendedProcesses: [...interfering] };
    const record = beginningOf(previous, group, begin({ request: { reason: 'other', instances: 'all' } }));
    expect(record).toMatchObject({ desiredCapacity: 3, suspended: interfering, current, instances: names });
  });

  test('does not take over restored values', () => {
    const previous = recordOf({ suspended: [...interfering], current, restoredAt: 'then', desiredCapacity: 5 });
    const record = beginningOf(previous, { ...whole, suspendedProcesses: [...interfering] }, begin());
    expect(record).toMatchObject({ desiredCapacity: 3, suspended: [] });
    expect(record.current).toBeUndefined();
  });

  test('continues the list of an earlier rotation without replacing an instance again', () => {
    const replaced = [{ old: 'i-1', newMember: 'i-4', beganAt: 'a', endedAt: 'b' }];
    const previous = recordOf({ replaced });
    const group = groupOf([instance('i-2'), instance('i-3'), instance('i-4')]);
    const record = beginningOf(previous, group, begin({ resumes: true }));
    expect(record).toMatchObject({ instances: names, replaced, beganAt: previous.beganAt, token: 2 });
    expect(sortForRotation(record, group, null)).toEqual(['i-2', 'i-3']);
  });

  test('records the requested instances, and nothing of a rotation that it does not resume', () => {
    const previous = recordOf({ replaced: [{ old: 'i-0', newMember: 'i-1', beganAt: 'a', endedAt: 'b' }] });
    const record = beginningOf(previous, whole, begin({ request: { reason: 'other', instances: ['i-2'] } }));
    expect(record).toMatchObject({ instances: ['i-2'], replaced: [], beganAt: now });
  });

  test('keeps the capacity within new bounds of a deployment', () => {
    const group = groupOf(whole.instances, { minSize: 5, maxSize: 6, desiredCapacity: 5 });
    expect(beginningOf(recordOf(), group, begin()).desiredCapacity).toBe(5);
  });
});

describe('a request with the reason of an earlier rotation resumes it', () => {
  const done = names.map((old) => ({ old, newMember: null, beganAt: '', endedAt: '' }));
  test.each<[string, RotationRecord | null, number | null, boolean]>([
    ['not if there was none', null, null, false],
    ['not if it had another reason', recordOf({ reason: 'other' }), null, false],
    ['if it was interrupted', recordOf(), null, true],
    ['if it failed and the group was restored', recordOf({ restoredAt: 'then' }), null, true],
    ['if it has not restored the group', recordOf({ replaced: done }), null, true],
    ['if a replacement is still open', recordOf({ restoredAt: 'then', replaced: done, current }), null, true],
    ['not if it completed', recordOf({ restoredAt: 'then', replaced: done }), null, false],
    ['if it completed but still holds the lock', recordOf({ restoredAt: 'then', replaced: done }), 1, true],
    [
      'not if it completed and a later operation holds the lock',
      recordOf({ restoredAt: 'then', replaced: done }),
      2,
      false,
    ],
  ])('%s', (_, previous, heldToken, expected) => {
    expect(resumesRotation(previous, { reason: 'new image' }, heldToken)).toBe(expected);
  });
});

describe('the new member', () => {
  test('is the instance that is new while the group has a surplus one', () => {
    const record = recordOf({ current });
    expect(findSurplusInstance(record, grown)).toBe('i-4');
    expect(listSettledInstances(record, grown)).toEqual(names);
    expect(findSurplusInstance(record, { ...grown, desiredCapacity: 3 })).toBeNull();
    expect(findSurplusInstance(recordOf(), grown)).toBeNull();
    expect(findSurplusInstance({ ...record, restoredAt: now }, grown)).toBeNull();
  });
});

describe('the order', () => {
  test('has the leader last, and followers of the fullest zone first', () => {
    const group = groupOf([instance('i-1', 'a'), instance('i-2', 'b'), instance('i-3', 'a')]);
    expect(sortForRotation(recordOf(), group, 'i-1')).toEqual(['i-3', 'i-2', 'i-1']);
    expect(sortForRotation(recordOf(), group, 'i-2')).toEqual(['i-1', 'i-3', 'i-2']);
    expect(sortForRotation(recordOf(), group, null)).toHaveLength(3);
  });

  test('omits instances that are gone, are leaving, or were not requested', () => {
    const group = groupOf([instance('i-1'), instance('i-2', 'b', 'Terminating:Wait'), instance('i-9')]);
    expect(sortForRotation(recordOf({ instances: ['i-2', 'i-1', 'i-3'] }), group, null)).toEqual(['i-1']);
  });
});

describe('the next step', () => {
  const step = (record: RotationRecord, group: GroupState, members: readonly string[], lists = members) =>
    decideRotationStep({ record, group, reports: reportsOf(members, { lists, leader: 'i-1' }), now });

  test('replaces a follower, with a remaining member as observer', () => {
    const next = step(recordOf(), whole, names);
    expect(next).toMatchObject({ step: 'replace', old: 'i-2', observer: 'i-1' });
    expect(next.record.current).toEqual({ old: 'i-2', known: names, beganAt: now, alternatives: ['i-3'] });
  });

  test('continues with the new member that an earlier execution requested', () => {
    const next = step(recordOf({ current: { ...current, old: 'i-2' } }), grown, names, [...names, 'i-4']);
    expect(next).toMatchObject({ step: 'replace', old: 'i-2' });
    expect(next.record.current).toEqual({
      old: 'i-2',
      known: names,
      newMember: 'i-4',
      beganAt: 'then',
      alternatives: ['i-3'],
    });
  });

  test('has another observer if the new member is gone', () => {
    const group = groupOf([instance('i-1', 'a', 'Terminating:Wait'), ...whole.instances.slice(1)]);
    const record = recordOf({ current: { ...current, newMember: 'i-4' } });
    expect(step(record, group, ['i-2', 'i-3'], names)).toMatchObject({ step: 'leave', observer: 'i-2' });
  });

  test('does not mistake a leaving member for the new one', () => {
    const group = groupOf([...whole.instances, instance('i-4', 'a', 'Terminating:Wait')]);
    const restored = recordOf({ current: { ...current, old: 'i-2', newMember: 'i-4' }, restoredAt: 'then' });
    for (const record of [recordOf(), restored]) {
      const next = step(record, group, names, [...names, 'i-4', 'i-5']);
      expect(next).toMatchObject({ step: 'replace', old: 'i-2', observer: 'i-1' });
      expect(next.record.current?.known).toEqual([...names, 'i-4', 'i-5']);
      expect(next.record.current).not.toHaveProperty('newMember');
    }
  });

  test('waits for a leaving member, with the new one as observer', () => {
    const group = groupOf([instance('i-1', 'a', 'Terminating:Wait'), ...grown.instances.slice(1)]);
    const record = recordOf({ current: { ...current, newMember: 'i-4' } });
    const staying = ['i-2', 'i-3', 'i-4'];
    expect(step(record, group, staying, ['i-1', ...staying])).toMatchObject({
      step: 'leave',
      old: 'i-1',
      observer: 'i-4',
    });
  });

  test('records a completed replacement that was not recorded, and continues', () => {
    const group = groupOf(grown.instances.slice(1));
    const record = recordOf({ current: { ...current, newMember: 'i-4' } });
    const next = step(record, group, ['i-2', 'i-3', 'i-4']);
    expect(next).toMatchObject({ step: 'replace', old: 'i-2' });
    expect(next.record.replaced).toEqual([{ old: 'i-1', newMember: 'i-4', beganAt: 'then', endedAt: now }]);
  });

  test('is none if all instances are replaced', () => {
    const group = groupOf([instance('i-4'), instance('i-5'), instance('i-6')]);
    const next = step(recordOf(), group, ['i-4', 'i-5', 'i-6']);
    expect(next).toEqual({ step: 'done', record: recordOf() });
  });

  test('makes the only member the observer of the new one', () => {
    const group = groupOf([instance('i-1')], { minSize: 1, maxSize: 2, desiredCapacity: 1 });
    const next = step(recordOf({ instances: ['i-1'], desiredCapacity: 1 }), group, ['i-1']);
    expect(next).toMatchObject({ step: 'replace', old: 'i-1', observer: 'i-1' });
  });
});

describe('the restoration', () => {
  const suspendedProcesses = ['AZRebalance', 'HealthCheck'];

  test('resumes only the processes that the rotation suspended', () => {
    expect(planRestoration(recordOf(), { ...whole, suspendedProcesses })).toEqual({
      resume: ['AZRebalance'],
      terminate: null,
      desiredCapacity: null,
    });
  });

  test('terminates the surplus member itself instead of leaving the choice to Auto Scaling', () => {
    expect(planRestoration(recordOf({ current }), grown)).toMatchObject({ terminate: 'i-4', desiredCapacity: 3 });
  });

  test('sets the capacity if no new member has started', () => {
    const group = { ...whole, desiredCapacity: 4 };
    expect(planRestoration(recordOf({ current }), group)).toMatchObject({ terminate: null, desiredCapacity: 3 });
  });

  test('always ends with the wanted capacity', () => {
    const any = fc.record({
      desiredCapacity: fc.integer({ min: 3, max: 4 }),
      extra: fc.boolean(),
      noted: fc.boolean(),
    });
    forAll(any, ({ desiredCapacity, extra, noted }) => {
      const instances = extra ? grown.instances : whole.instances;
      const record = noted ? withCurrent(recordOf(), current) : recordOf();
      const { terminate, desiredCapacity: set } = planRestoration(record, groupOf(instances, { desiredCapacity }));
      expect(set ?? desiredCapacity).toBe(3);
      if (terminate !== null) expect(names).not.toContain(terminate);
    });
  });
});

describe('a dry run', () => {
  const facts = { lock: null, holderEnded: false, groups: [whole], rotation: null, reports: reportsOf(names) };
  const request = { reason: 'new image', instances: 'all', pauseBetweenMembersSeconds: 0, dryRun: true } as const;

  test('lists the order and each step', () => {
    const plan = buildRotationPlan(facts, request);
    expect(plan.order).toEqual([
      { instanceId: 'i-2', zone: 'b', leads: false },
      { instanceId: 'i-3', zone: 'c', leads: false },
      { instanceId: 'i-1', zone: 'a', leads: true },
    ]);
    expect(plan.steps[4]).toContain('i-1 (currently the leader): raise the desired capacity from 3 to 4');
    expect(plan).toMatchObject({ resumedFrom: null, alreadyReplaced: [] });
  });

  test('lists what an earlier rotation has completed', () => {
    const replaced = [{ old: 'i-0', newMember: 'i-3', beganAt: '', endedAt: '' }];
    const rotation = recordOf({ instances: ['i-0', 'i-1'], replaced, restoredAt: 'then' });
    const plan = buildRotationPlan({ ...facts, rotation }, request);
    expect(plan).toMatchObject({ resumedFrom: rotation.beganAt, alreadyReplaced: ['i-0'] });
    expect(plan.order.map(({ instanceId }) => instanceId)).toEqual(['i-1']);
  });

  test.each([
    [true, '2026-01-01T00:00:00Z'],
    [false, null],
  ])('resumes a completed rotation with the lock only if its execution has ended: %s', (holderEnded, resumedFrom) => {
    const rotation = recordOf({ instances: [], restoredAt: 'then' });
    const lock = { cluster: 'etcd', item: 'lock', token: 1, holder: 'first' } as const;
    expect(buildRotationPlan({ ...facts, rotation, lock, holderEnded }, request)).toMatchObject({ resumedFrom });
  });

  test('begins again if the rest of an earlier rotation with that reason was lost instead of replaced', () => {
    const rotation = recordOf({ instances: ['i-0'], restoredAt: 'then' });
    const plan = buildRotationPlan({ ...facts, rotation }, request);
    expect([plan.resumedFrom, plan.order.length]).toEqual([null, 3]);
  });

  test('shows the recorded capacity of a group that has not been restored', () => {
    const { steps } = buildRotationPlan({ ...facts, rotation: recordOf({ current }), groups: [grown] }, request);
    expect(steps.at(-2)).toContain('restore the desired capacity 3');
  });

  test('rejects instances that are not in the group', () => {
    const named = (instances: readonly string[]) => describeUnknownInstances(facts, { ...request, instances });
    expect(named(['i-1'])).toBeNull();
    expect(named(['i-1', 'i-9'])).toContain(
      'instances contains i-9, which is not in the Auto Scaling group members; allowed: i-1, i-2, i-3',
    );
    const rotation = recordOf({ instances: ['i-9'] });
    expect(describeUnknownInstances({ ...facts, rotation }, { ...request, instances: ['i-9'] })).toBeNull();
    expect(describeUnknownInstances({ ...facts, rotation }, { ...request, reason: 'b', instances: ['i-9'] })).toContain(
      'i-9',
    );
    expect(describeUnknownInstances(facts, request)).toBeNull();
  });
});
