/** Checks with EC2 and Auto Scaling data whether the caller is an instance of the cluster. Pure. */

import type { DescribedGroup } from '../../aws/group.ts';
import type { DescribedInstance } from '../../aws/instances.ts';
import type { CertificateRefusal } from './certificateRefusal.ts';

export type Standing = { readonly address: string } | CertificateRefusal;

/** Set by Auto Scaling on launched instances. Users cannot set tags with this prefix (AWS: Tag restrictions). */
export const groupTag = 'aws:autoscaling:groupName';
const clusterTag = 'etcd-appliance:cluster';
const ipv4 = /^\d{1,3}(\.\d{1,3}){3}$/;

/**
 * Returns the address of the instance, or a refusal.
 * @param instance null if EC2 does not know it
 * @param group from the instance's tag; null if there is no such tag or group
 */
export function judgeInstance(
  instanceId: string,
  cluster: string,
  instance: DescribedInstance | null,
  group: DescribedGroup | null,
): Standing {
  if (instance === null) return { refused: 'notRunning', why: `EC2 does not know ${instanceId}` };
  const { state, address, tags } = instance;
  if (state !== 'running') return { refused: 'notRunning', why: `${instanceId} is ${state}, not running` };
  if (address === null || !ipv4.test(address))
    return { refused: 'notRunning', why: `${instanceId} has no private IPv4 address` };
  if (tags[clusterTag] !== cluster)
    return { refused: 'notInCluster', why: `${instanceId} does not have the tag of the cluster ${cluster}` };
  if (group === null || group.tags[clusterTag] !== cluster || !group.instanceIds.includes(instanceId))
    return { refused: 'notInCluster', why: `${instanceId} is not in the Auto Scaling group of the cluster ${cluster}` };
  return { address };
}
