import { quorum } from '#model/rules/membership.ts';
import { readItem } from '../aws/record.ts';

/**
 * Returns whether a quorum of the first members has started, and so may have taken a client's write. An agent writes
 * its claim before it starts etcd.
 */
export async function mayHaveServed(instanceIds: readonly string[]): Promise<boolean> {
  const claims = await Promise.all(instanceIds.map((id) => readItem(`started#${id}`)));
  return claims.filter((claim) => claim !== null).length >= quorum(instanceIds.length);
}
