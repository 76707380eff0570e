import { expect, test } from '@jest/globals';
import type { Ec2Instance, Instances } from '../../../../../agent/clients/aws/group.ts';
import { createOtherMembers } from '../../../../../agent/duties/runtime/view/otherMembers.ts';
import { shareRegions } from '../../../../../agent/duties/runtime/view/shareRegions.ts';
import { contextWith } from '../../context.ts';

const identity = { instanceId: 'i-1', cluster: 'test', region: 'eu-west-1' };

/** Instances as EC2 describes them; those with a claim were members. */
function othersOf(states: Readonly<Record<string, string>>, claimed: readonly string[], inGroup: readonly string[]) {
  const instances = Object.entries(states).map(
    ([instanceId, state]): Ec2Instance => ({ instanceId, state, address: '', zone: 'eu-west-1a' }),
  );
  const there: Partial<Instances> = {
    group: async (name) => ({
      name,
      desiredCapacity: 3,
      deleting: false,
      suspendedProcesses: [],
      instances: inGroup.map((instanceId) => ({ instanceId, lifecycleState: 'InService', zone: 'eu-west-1a' })),
    }),
    withTag: async () => instances,
    byId: async () => null,
  };
  const silent: Partial<Instances> = { ...there, withTag: () => Promise.reject(new Error('timed out')) };
  const instancesIn = (region: string) => (region === 'far' ? silent : there);
  const basics = contextWith({
    identity,
    record: {
      settings: async () => ({ groupName: 'members', regions: [{ region: 'far' }] }),
      readStarted: async (member) => (claimed.includes(member) ? { zone: 'eu-west-1a' } : null),
      readLog: async () => null,
    },
    instancesIn,
  });
  return createOtherMembers(basics, shareRegions(basics));
}

const summary = async (find: ReturnType<typeof createOtherMembers>, listed: readonly string[]) =>
  Object.fromEntries((await find(listed)).others.map(({ name, state, gone }) => [name, `${state} ${gone}`]));

test('an instance that was a member counts even if etcd does not list it; one that waits to join does not', async () => {
  const states = { 'i-1': 'running', 'i-2': 'stopped', 'i-3': 'terminated', 'i-4': 'running' };
  const find = othersOf(states, ['i-1', 'i-2', 'i-3'], ['i-1', 'i-4']);
  expect(await summary(find, [])).toEqual({ 'i-2': 'stopped false', 'i-3': 'terminated true' });
});

test('a terminated instance is gone even while its group lists it', async () => {
  const find = othersOf({ 'i-1': 'running', 'i-3': 'terminated' }, ['i-3'], ['i-1', 'i-3']);
  expect(await summary(find, ['i-1', 'i-3'])).toEqual({ 'i-3': 'terminated true' });
});

test('an instance that EC2 no longer knows is gone; a member without an instance is not', async () => {
  const find = othersOf({ 'i-1': 'running' }, ['i-2'], ['i-1']);
  expect(await summary(find, ['i-1', 'i-2', 'old-member', ''])).toEqual({
    'i-2': 'null true',
    'old-member': 'null false',
  });
});

test('a region that does not answer is reported, since it may have other members', async () => {
  expect(await othersOf({}, [], [])([])).toEqual({ others: [], silentRegions: ['far'] });
});

test('the other members are unknown until the deployment has written the settings', async () => {
  const basics = contextWith({ identity, record: { settings: async () => null } });
  const find = createOtherMembers(basics, shareRegions(basics));
  await expect(find([])).rejects.toThrow('the deployment has not written the settings of this cluster yet');
});
