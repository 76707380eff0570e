/** The member of a terminating instance can serve before its hook too, while a load balancer drains it. */
import { expect, test } from '@jest/globals';
import type { SeenInstance } from '../../../../tasks/cluster/decide/clusterPicture.ts';
import { listLeavingIds } from '../../../../tasks/cluster/decide/groupInstances.ts';
import { findSilentService } from '../../../../tasks/cluster/decide/silentVoters.ts';
import { partly } from '../../../partly.ts';

const states = ['Terminating', 'Terminating:Wait', 'Terminating:Retained'];

test.each(states)('a region is not silent while the agent of an instance in the state %s answers', (lifecycleState) => {
  const instances = [
    partly<SeenInstance>({ lifecycleState: 'InService', agent: null }),
    partly<SeenInstance>({ lifecycleState, agent: {} }),
  ];
  expect(findSilentService(instances, true)).toBeNull();
});

test.each(states)('the member of an instance in the state %s counts before a region is given up', (lifecycleState) => {
  expect(listLeavingIds([partly({ instances: [{ instanceId: 'i-1', lifecycleState }] })])).toEqual(['i-1']);
});
