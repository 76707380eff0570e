/** A clone takes over the names only if its restore has succeeded. Data that is marked as corrupt still answers reads. */
import { connectToRunningEtcd } from '../../clients/etcd/currentClient.ts';
import { describeError } from '../../host/errors.ts';

const timeoutMs = 5_000;

/** Returns null if the clone may take over. The operator can disarm the alarm at any time, so it is read from etcd. */
export async function readTakeoverObstacle(address: string): Promise<string | null> {
  try {
    const { client } = await connectToRunningEtcd(address, timeoutMs);
    const isCorrupt = (await client.alarms()).some(({ alarm }) => alarm === 'CORRUPT');
    return isCorrupt ? 'this cluster does not take over the DNS records while etcd has the alarm CORRUPT' : null;
  } catch (error) {
    return `this cluster takes over the DNS records once the alarms of etcd can be read: ${describeError(error)}`;
  }
}
