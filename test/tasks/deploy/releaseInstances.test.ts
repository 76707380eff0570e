/** Which instances the stack's function releases without an agent: on its schedule, and in a deletion. */
import { describe, expect, test } from '@jest/globals';
import { handler as release } from '../../../tasks/deploy/releaseInstances.ts';
import { handler as setCapacity } from '../../../tasks/deploy/setCapacity.ts';
import {
  answer,
  awsError,
  changes,
  eventOf,
  groupWith,
  home,
  inputsOf,
  recordWith,
  startedAt,
  useScriptedAws,
} from '../scriptedAws.ts';

useScriptedAws();

const kept = { InstanceId: 'i-1', LifecycleState: 'Terminating:Retained' };
const inEc2 = (Name: string) => ({ Reservations: [{ Instances: [{ InstanceId: 'i-1', State: { Name } }] }] });
const member = { 'started#i-1': { claim: 'claim' }, bootstrap: { createdAt: 'then' } };
const uncreated = { bootstrap: { members: ['i-1', 'i-2', 'i-3'].map((instanceId) => ({ instanceId })) } };
const stored = (more: object = {}, data: object = {}) => ({
  ...member,
  dormant: { data: { member: 'i-2', ...data }, ...more },
});

test.each<[string, Record<string, object>, string, boolean]>([
  ['a member is kept', member, 'stopped', false],
  [
    'a member that may have later writes than the stored data is kept',
    stored({}, { unchecked: ['i-1'] }),
    'stopped',
    false,
  ],
  [
    'a member that has started from the stored data is kept',
    stored({ claim: { instanceId: 'i-1' } }),
    'stopped',
    false,
  ],
  ['a member of a cluster that has resumed is kept', stored({ resumedAt: 'then' }), 'running', false],
  ['a member whose writes are stored is released', stored(), 'stopped', true],
  ['an instance on which etcd has never started is released', { bootstrap: member.bootstrap }, 'running', true],
  [
    'a member of a cluster that was never created is released',
    { ...member, bootstrap: { members: [] } },
    'running',
    true,
  ],
  ['the only one of three first members that has started is released', { ...member, ...uncreated }, 'stopped', true],
  [
    'a first member that may have served a client is kept',
    { ...member, ...uncreated, 'started#i-2': { claim: 'claim' } },
    'stopped',
    false,
  ],
  [
    'a member in a region that was given up is released',
    { ...member, 'given-up': { regions: [home] } },
    'stopped',
    true,
  ],
  ['a member that was terminated through EC2 is released', member, 'terminated', true],
])('%s', async (_, items, state, isReleased) => {
  answer({ DescribeAutoScalingGroups: groupWith(0, kept), DescribeInstances: inEc2(state), ...recordWith(items) });
  // The second hook begins late.
  answer({ CompleteLifecycleAction: [awsError('ValidationError'), {}] });
  await release({ releaseKeptIn: home });
  const calls = ['TerminateInstanceInAutoScalingGroup', 'CompleteLifecycleAction', 'CompleteLifecycleAction'];
  expect(changes().map(([operation]) => operation)).toEqual(isReleased ? calls : []);
});

test.each(['GetItem', 'DescribeInstances'])('an instance is kept while %s fails', async (operation) => {
  answer({ DescribeAutoScalingGroups: groupWith(0, kept), DescribeInstances: inEc2('stopped'), ...recordWith({}) });
  answer({ [operation]: awsError('InternalFailure') });
  await release({ releaseKeptIn: home });
  expect(changes()).toEqual([]);
});

describe('a deletion', () => {
  const remove = () =>
    setCapacity(eventOf('Delete', {}, { StackId: `arn:aws:cloudformation:${home}:1:stack/etcd-a/id` }));
  const inStatus = (StackStatus: string) => ({ DescribeStacks: { Stacks: [{ StackStatus }] } });

  test('fails before the timeout of the function while a disk is needed, and names the commands', async () => {
    answer({ ...inStatus('DELETE_IN_PROGRESS'), ...recordWith(member), DescribeInstances: inEc2('stopped') });
    answer({ DescribeAutoScalingGroups: groupWith(0, kept) });
    await expect(remove()).rejects.toThrow(
      /start-instances --instance-ids i-1 .*etcd-appliance status.*delete-stack --stack-name etcd-a .*terminate-instances/,
    );
    expect(Date.now() - Date.parse(startedAt)).toBeLessThan(600_000);
    expect(changes()).toEqual([]);
  });

  describe.each(['Terminating', 'Terminating:Proceed'])('with an instance in the state %s', (LifecycleState) => {
    const passing = groupWith(0, { ...kept, LifecycleState });

    test.each([
      ['is stopped', inEc2('stopped')],
      ['runs', inEc2('running')],
      ['is unknown, because EC2 fails', awsError('InternalFailure')],
    ])('keeps the retention if it %s', async (_, DescribeInstances) => {
      answer({ ...inStatus('DELETE_IN_PROGRESS'), ...recordWith(member), DescribeInstances });
      answer({ DescribeAutoScalingGroups: [passing, groupWith(0, kept)] });
      await expect(remove()).rejects.toThrow('i-1');
      expect(changes()).toEqual([]);
    });

    test.each(['shutting-down', 'terminated'])('continues if EC2 reports it as %s', async (state) => {
      answer({ ...inStatus('DELETE_IN_PROGRESS'), ...recordWith(member), DescribeInstances: inEc2(state) });
      answer({ DescribeAutoScalingGroups: passing });
      await remove();
      expect(inputsOf('UpdateAutoScalingGroup')).toHaveLength(1);
    });
  });

  test('after a failed creation does not wait for the hook of an instance without an agent', async () => {
    const inState = (LifecycleState: string) => ({ ...kept, LifecycleState });
    const groups = [groupWith(1, inState('InService')), groupWith(0, inState('Terminating:Wait')), groupWith(0)];
    answer({
      ...inStatus('ROLLBACK_IN_PROGRESS'),
      DescribeAutoScalingGroups: groups,
      DescribeInstances: inEc2('running'),
    });
    await remove();
    expect(inputsOf('CompleteLifecycleAction')).toMatchObject([
      { InstanceId: 'i-1', LifecycleActionResult: 'CONTINUE' },
    ]);
    expect(inputsOf('UpdateAutoScalingGroup')).toMatchObject([
      { DesiredCapacity: 0 },
      { InstanceLifecyclePolicy: { RetentionTriggers: { TerminateHookAbandon: 'terminate' } } },
    ]);
  });

  test('terminates an instance on standby through its group', async () => {
    const groups = [groupWith(0, { ...kept, LifecycleState: 'Standby' }), groupWith(0)];
    answer({ ...inStatus('DELETE_IN_PROGRESS'), DescribeAutoScalingGroups: groups });
    await remove();
    expect(inputsOf('TerminateInstanceInAutoScalingGroup')).toMatchObject([{ InstanceId: 'i-1' }]);
  });

  test('of the resource alone, in the rollback of an update, leaves the group as it is', async () => {
    answer({ ...inStatus('UPDATE_ROLLBACK_COMPLETE_CLEANUP_IN_PROGRESS'), DescribeAutoScalingGroups: groupWith(3) });
    await remove();
    expect(changes()).toEqual([]);
  });
});
