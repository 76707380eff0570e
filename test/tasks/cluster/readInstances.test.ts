import { expect, test } from '@jest/globals';
import { readInstances } from '../../../tasks/cluster/readInstances.ts';
import { regionNames } from '../../infra/cli/status/inRegions.ts';
import { answer, groupWith, useScriptedAws } from '../scriptedAws.ts';

useScriptedAws();

test.each([
  ['pending', []],
  ['running', ['Detached']],
])('a %s instance that only EC2 lists counts as %j', async (Name, expected) => {
  answer({
    DescribeAutoScalingGroups: groupWith(1),
    DescribeInstances: { Reservations: [{ Instances: [{ InstanceId: 'i-1', State: { Name } }] }] },
  });
  const { group } = await readInstances(regionNames.slice(0, 1), () => Promise.reject(new Error('no answer')));
  expect(group.instances.map(({ lifecycleState }) => lifecycleState)).toEqual(expected);
});
