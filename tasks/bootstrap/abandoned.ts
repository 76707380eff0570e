import { setTimeout as sleep } from 'node:timers/promises';
import type { BootstrapRecord } from '#model/record/record.ts';
import { hasStoredData } from '#model/rules/bootstrap.ts';
import { findInstance } from '../aws/instances.ts';
import { readItem } from '../aws/record.ts';

/** EC2's answers are eventually consistent, so it has to repeat that the instances are gone. */
const repeatAfterMs = 5_000;

/**
 * Returns whether another record may replace a bootstrap record: the cluster was never created, has stored no data, and
 * EC2 has terminated all instances of the record. An instance that is only unreachable may run etcd or start it later. With another
 * record, there would be two clusters.
 * @throws Error if a region does not answer
 */
export async function isAbandoned(record: BootstrapRecord): Promise<boolean> {
  const { createdAt, members } = record;
  const areGone = async () => {
    const found = await Promise.all(members.map(({ instanceId }) => findInstance(instanceId)));
    return found.every((one) => one === null || one.instance.state === 'terminated');
  };
  if (createdAt !== undefined || !(await areGone())) return false;
  await sleep(repeatAfterMs);
  return (await areGone()) && !hasStoredData(record, await readItem('dormant'));
}
