import { describe, expect, test } from '@jest/globals';
import type { LockRecord } from '#model/record/record.ts';
import { formatFinding } from '#model/reports/findings.ts';
import type { GroupState } from '../../../../tasks/aws/group.ts';
import { type PreflightFacts, preflightProblems } from '../../../../tasks/rotation/decide/rotationPreflight.ts';
import { groupOf, instance, recordOf, reportOf, reportsOf, whole } from './rotationFacts.ts';

const names = ['i-1', 'i-2', 'i-3'];
const fine: PreflightFacts = {
  cluster: 'etcd',
  created: true,
  lock: null,
  holderEnded: false,
  groups: [whole],
  rotation: null,
  reports: reportsOf(names),
};
const held: LockRecord = {
  cluster: 'etcd',
  item: 'lock',
  token: 4,
  holder: 'another',
  purpose: 'RollingUpgrade',
  takenAt: 'noon',
};
const inGroup = (changes: Partial<GroupState>) => ({ groups: [{ ...whole, ...changes }] });
const problems = (changes: Partial<PreflightFacts>) => {
  const { lasting, passing } = preflightProblems({ ...fine, ...changes });
  return [...lasting, ...passing].map(formatFinding).join('\n');
};

test('a healthy cluster without an operation has no problems', () => {
  expect(problems({})).toBe('');
  expect(problems({ lock: { cluster: 'etcd', item: 'lock', token: 9 } })).toBe('');
  expect(problems({ rotation: recordOf({ restoredAt: 'then' }) })).toBe('');
  expect(problems({ rotation: recordOf({ restoredAt: 'then', desiredCapacity: 5 }) })).toBe('');
  expect(problems({ rotation: recordOf() })).toBe('');
});

describe('a rotation is refused', () => {
  test.each<[string, Partial<PreflightFacts>, string]>([
    ['before the cluster was created', { created: false }, 'is not marked as created'],
    [
      'while another operation runs',
      { lock: held },
      'RollingUpgrade (another) has held the operation lock since noon. Wait until it has ended',
    ],
    [
      'while members hold different data',
      { reports: [reportOf('i-1', names, { odd: ['i-3'] }), ...reportsOf(names).slice(1)] },
      'the data of i-3 differs from that of other members',
    ],
    ['if the group cannot grow', inGroup({ maxSize: 3 }), 'max size 3 of the Auto Scaling group is too small'],
    [
      'if the group cannot launch',
      inGroup({ suspendedProcesses: ['Launch'] }),
      'process Launch of the Auto Scaling group is suspended',
    ],
    [
      'if the group cannot terminate',
      inGroup({ suspendedProcesses: ['Terminate'] }),
      'Terminate of the Auto Scaling group is suspended',
    ],
    [
      'if an instance is missing',
      inGroup({ instances: whole.instances.slice(1) }),
      'members has 2 instances, but its desired capacity is 3',
    ],
    [
      'while an instance starts',
      inGroup({ instances: [...whole.instances.slice(1), instance('i-1', 'a', 'Pending')] }),
      'i-1 is Pending, Healthy in the Auto Scaling group',
    ],
    [
      'if an instance is unhealthy for the group',
      inGroup({ instances: [...whole.instances.slice(1), { ...instance('i-1'), health: 'Unhealthy' }] }),
      'i-1 is InService, Unhealthy',
    ],
    ['while the group grows', inGroup({ desiredCapacity: 4 }), 'but its desired capacity is 4'],
    [
      'if an agent does not respond',
      { reports: [...reportsOf(names).slice(1), { instanceId: 'i-1', description: null, problem: 'unknown to SSM' }] },
      'the agent of i-1 does not answer: unknown to SSM',
    ],
    ['if a member is unhealthy', { reports: reportsOf(names, { unwell: 'i-1 sees no leader' }) }, 'sees no leader'],
    [
      'if members are in different clusters',
      { reports: [...reportsOf(names).slice(1), reportOf('i-1', names, { clusterId: 'd' })] },
      'different clusters: i-3 is in c, i-1 is in d',
    ],
    ['while a learner exists', { reports: reportsOf(names, { learners: ['i-2'] }) }, 'i-2 is still a learner'],
    [
      'while a member has not started',
      { reports: reportsOf(names, { lists: [...names, ''] }) },
      'which has not started',
    ],
    [
      'if a member has no instance',
      { reports: reportsOf(names, { lists: [...names, 'i-9'] }) },
      'the member list of i-1 contains i-9, which is not in the Auto Scaling group',
    ],
    [
      'if the old member of a restored rotation is still listed',
      {
        rotation: recordOf({ restoredAt: 'then', current: { old: 'i-9', known: names, beganAt: 'then' } }),
        reports: reportsOf(names, { lists: [...names, 'i-9'] }),
      },
      'contains i-9, which is not in the Auto Scaling group',
    ],
    [
      'if the only agent does not respond',
      { reports: [{ instanceId: 'i-1', description: null, problem: 'unknown to SSM' }] },
      'the agent of i-1 does not answer',
    ],
    [
      'if an instance is not a member',
      { reports: reportsOf(names, { lists: ['i-1', 'i-2'] }) },
      'the member list of i-1 lacks i-3, which is in the Auto Scaling group',
    ],
  ])('%s', (_, changes, reason) => expect(problems(changes)).toContain(reason));

  test('with all reasons, not only the first', () => {
    const all = problems({ created: false, lock: held, groups: [{ ...whole, maxSize: 3 }], reports: [] }).split('\n');
    expect(all).toHaveLength(3);
  });

  test('if the only member cannot safely get a second one', () => {
    const group = groupOf([instance('i-1')], { minSize: 1, maxSize: 2, desiredCapacity: 1 });
    expect(problems({ groups: [group], reports: reportsOf(['i-1'], { version: '2.3.8' }) })).toContain(
      'i-1 is the only member',
    );
    expect(problems({ groups: [group], reports: reportsOf(['i-1'], { version: '3.4.15' }) })).toBe('');
    expect(problems({ reports: reportsOf(['i-1', 'i-2'], { version: '2.3.8' }) })).not.toContain('the only member');
  });
});

describe('the state after an interrupted execution', () => {
  const current = { old: 'i-1', known: names, beganAt: 'then' };
  const rotation = recordOf({ current });
  const grown = groupOf([...whole.instances, instance('i-4', 'a', 'Pending')], { desiredCapacity: 4 });

  test('is accepted with a new member that starts, has not started, is a learner, or is a member', () => {
    const lock = { ...held, purpose: 'RotateInstances' };
    const over = { lock, holderEnded: true, rotation, groups: [grown] };
    for (const seen of [{}, { lists: [...names, ''] }, { lists: [...names, 'i-4'], learners: ['i-4'] }])
      expect(problems({ ...over, reports: reportsOf(names, seen) })).toBe('');
    expect(problems({ ...over, groups: [{ ...whole, desiredCapacity: 4 }] })).toBe('');
  });

  test('is accepted with an old member that leaves', () => {
    const group = groupOf([
      instance('i-1', 'a', 'Terminating:Wait'),
      ...whole.instances.slice(1),
      instance('i-4', 'a'),
    ]);
    const staying = ['i-2', 'i-3', 'i-4'];
    expect(problems({ rotation, groups: [group], reports: reportsOf(staying, { lists: ['i-1', ...staying] }) })).toBe(
      '',
    );
  });

  test('is refused if it has another cause: a surplus of two, or an unhealthy old member', () => {
    const group = { ...grown, desiredCapacity: 5 };
    expect(problems({ rotation, groups: [group] })).toContain(
      'the desired capacity of members is 5, but the recorded value is 3',
    );
    expect(problems({ rotation, groups: [grown], reports: reportsOf(names, { unwell: 'no leader' }) })).toContain(
      'leader',
    );
  });
});
