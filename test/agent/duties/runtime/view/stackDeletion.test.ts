/**
 * Members leave without a quorum only with the whole cluster: no region wants members, and the stack is being deleted.
 */

import { fail } from 'node:assert';
import { expect, test } from '@jest/globals';
import { NoSuchGroup } from '../../../../../agent/clients/aws/group.ts';
import { createStackDeletion } from '../../../../../agent/duties/runtime/view/stackDeletion.ts';
import { awsAnswering, contextWith } from '../../context.ts';

const stackId = 'arn:aws:cloudformation:eu-west-1:1:stack/etcd-etcd/x';

interface Facts {
  /** Capacity by region; null: the region has no such group. */
  readonly groups: Readonly<Record<string, number | null>>;
  readonly status: string | Error;
  readonly stackId?: string;
}

function detection({ groups, status, ...settings }: Facts, more: object = {}): () => Promise<boolean> {
  const regions = Object.keys(groups).map((region) => ({ region, members: 3 }));
  const basics = contextWith({
    identity: { region: 'eu-west-1', homeRegion: 'eu-west-1' },
    record: { settings: async () => ({ groupName: 'g', regions, stackId, ...settings }) },
    instancesIn: (region: string) => ({
      async group() {
        const desiredCapacity = groups[region] ?? null;
        if (desiredCapacity === null) throw new NoSuchGroup('no such group');
        return { desiredCapacity, deleting: false };
      },
    }),
    aws: awsAnswering(async (_service, _action, input) => {
      expect(input).toEqual({ StackName: stackId });
      if (status instanceof Error) throw status;
      return [{ Stacks: [] }, { Stacks: [{ StackStatus: status }] }];
    }),
    ...more,
  });
  return createStackDeletion(basics);
}

test.each<[string, Facts, boolean]>([
  ['while the stack is being deleted', { groups: { 'eu-west-1': 0 }, status: 'DELETE_IN_PROGRESS' }, true],
  ['after the stack was deleted', { groups: { 'eu-west-1': null }, status: 'DELETE_COMPLETE' }, true],
  ['while its creation is rolled back', { groups: { 'eu-west-1': 0 }, status: 'ROLLBACK_IN_PROGRESS' }, true],
  ['not while an update is rolled back', { groups: { 'eu-west-1': 0 }, status: 'UPDATE_ROLLBACK_IN_PROGRESS' }, false],
  ['not if only the capacity is 0', { groups: { 'eu-west-1': 0 }, status: 'UPDATE_COMPLETE' }, false],
  ['not after a failed deletion', { groups: { 'eu-west-1': 0 }, status: 'DELETE_FAILED' }, false],
  ['not while the group wants members', { groups: { 'eu-west-1': 1 }, status: 'DELETE_IN_PROGRESS' }, false],
  [
    'not while another region wants members',
    { groups: { 'eu-west-1': 0, 'eu-central-1': 2 }, status: 'DELETE_IN_PROGRESS' },
    false,
  ],
  [
    'after the other region was deleted',
    { groups: { 'eu-west-1': 0, 'eu-central-1': null }, status: 'DELETE_IN_PROGRESS' },
    true,
  ],
  ['not if CloudFormation does not respond', { groups: { 'eu-west-1': 0 }, status: new Error('no answer') }, false],
])('%s', async (_what, facts, expected) => expect(await detection(facts)()).toBe(expected));

test('not without settings, which is no failure', async () => {
  const record = { settings: async () => null };
  expect(await detection({ groups: {}, status: 'DELETE_IN_PROGRESS' }, { record, log: fail })()).toBe(false);
});

test('an answer is valid for 3 s', async () => {
  let nowMs = 0;
  const groups = { 'eu-west-1': 0 };
  const isDeleted = detection({ groups, status: 'DELETE_IN_PROGRESS' }, { clock: { monotonicMs: () => nowMs } });
  const answers = [await isDeleted()];
  groups['eu-west-1'] = 3;
  for (nowMs of [2_999, 3_000]) answers.push(await isDeleted());
  expect(answers).toEqual([true, true, false]);
});
