/** What the revocation of many leases adds to a recovery. */
import { expect } from 'expect';
import type { LeaseChoice } from '#model/data/leases.ts';
import { stepOf } from '../../infra/cli/upgrade/steps.ts';
import { createLeaseClient, sendForEach } from '../agent/leaseClient.ts';
import { createdCluster, eventually, succeeds, type TestCluster } from '../cluster/support/cluster.ts';
import { eventsOf, recover, startRecovery } from '../cluster/support/executions.ts';
import { settled } from '../cluster/support/group.ts';
import { requestBackup } from './large/dataSteps.ts';
import { median } from './median.ts';
import { printHeader } from './operation.ts';

const count = 100_000;
/** Long enough that none expires meanwhile. A recovery revokes it in the same way as a short one. */
const ttlSeconds = 86_400;
const keysPerTransaction = 100;
const longestWaitMs = 600_000;

/** Seconds of one recovery. */
interface Times {
  readonly whole: number;
  /** From the choice of the data until the new cluster serves. The leases are revoked within it. */
  readonly loading: number;
  readonly estimated: number;
}

/** Recovers the same state in turn with and without its leases, each of which has a key. */
export async function reportLeases(etcd: string, members: number, rounds: number): Promise<void> {
  await using cluster = await createdCluster({ members, etcd, tls: true });
  const to = await fill(cluster, members);
  const times: Record<LeaseChoice, Times[]> = { keep: [], revoke: [] };
  printHeader(['leases', 'RecoverCluster (s)', 'of that, loading (s)', "the plan's estimate (s)"]);
  for (let round = 0; round < rounds; round++)
    for (const leases of ['keep', 'revoke'] as const) {
      const { whole, loading, estimated } = await measureRecovery(cluster, to, leases);
      times[leases].push({ whole, loading, estimated });
      process.stdout.write(`| ${leases} | ${whole.toFixed(1)} | ${loading.toFixed(1)} | ${estimated} |\n`);
      const [{ address = '' } = {}] = await settled(cluster, members, longestWaitMs);
      expect((await createLeaseClient(address).readKeys()).size).toBe(leases === 'keep' ? count : 0);
    }
  const ratioOf = (part: keyof Times) =>
    (median(times.revoke.map((one) => one[part])) / median(times.keep.map((one) => one[part]))).toFixed(2);
  process.stdout.write(`| ratio of the medians | ${ratioOf('whole')} | ${ratioOf('loading')} | |\n`);
}

/** Returns a time at which the archive has all leases. */
async function fill(cluster: TestCluster, members: number): Promise<string> {
  const [{ address = '' } = {}] = await settled(cluster, members);
  const client = createLeaseClient(address);
  const value = Buffer.alloc(200, 'v');
  // As long as the ids that etcd chooses.
  const ids = Array.from({ length: count }, (_, number) => 2n ** 62n + BigInt(number));
  await sendForEach(ids, (id) => client.grant(id, ttlSeconds));
  for (let from = 0; from < count; from += keysPerTransaction) {
    const some = ids.slice(from, from + keysPerTransaction);
    await client.putTogether(some.map((lease) => ({ key: `/session/${lease}`, value, lease })));
  }
  // The replay of a long log would take the same time in both recoveries, and so hide their difference.
  await requestBackup(cluster);
  await client.put('last', value, 0n);
  const to = new Date().toISOString();
  await eventually('the time can be restored', () => succeeds(recover(cluster, { to, dryRun: true })), longestWaitMs);
  return to;
}

async function measureRecovery(cluster: TestCluster, to: string, leases: LeaseChoice): Promise<Times> {
  const execution = await startRecovery(cluster, { to, leases, confirm: 'etcd' });
  await succeeds(cluster.ended(execution));
  const events = await eventsOf(cluster, execution);
  const secondsSince = (event: (typeof events)[number] | undefined) =>
    (Number(events.at(-1)?.timestamp) - Number(event?.timestamp)) / 1_000;
  const outputs = events.map((event) => event.stateExitedEventDetails?.output).join();
  return {
    whole: secondsSince(events[0]),
    loading: secondsSince(events.find((event) => stepOf(event)?.state === 'Choose the data')),
    estimated: Number(/"estimatedSeconds":(\d+)/.exec(outputs)?.[1]),
  };
}
