/** Writes keys from the archive back to the cluster, as a client does. */
import { createInterface } from 'node:readline';
import type { Readable } from 'node:stream';
import { type KeyOutcome, keepsCurrent, outcomeOver, type PutOptions } from '#etcd/data/restoredKeys.ts';
import { Fault } from '#etcd/reports/faults.ts';
import { clientAt } from '../clients/etcd/currentClient.ts';
import { createKey, hasLease, type KeyServer, putKey, readKey, type StoredKey } from '../clients/etcd/etcdKeys.ts';
import type { Commands } from '../protocol.ts';
import type { CommandContext } from './commandContext.ts';

const callMs = 3_000;
/** The download is streamed, so it takes as long as the writes. */
const downloadMs = 3_600_000;
const atOnce = 16;
/** Limits the agent's memory if the values are large. */
const batchBytes = 16 * 1024 ** 2;
/** Run Command returns at most 24,000 characters, and JSON can need six for one of a key. */
const [listedKeys, listedLength] = [20, 150];

/**
 * Can be repeated. Keys that the first attempt has written then count as unchanged.
 * @throws Fault `CommandFailed` if a call fails. Some keys are written then
 */
export async function putKeys(
  { object, ...options }: Commands['putKeys']['input'],
  { identity, download }: CommandContext,
): Promise<Commands['putKeys']['result']> {
  const { address } = identity;
  const { server: version } = await clientAt(address, callMs);
  const content = await download(object, downloadMs);
  if (content === null) throw new Fault('CommandFailed', `${object} cannot be read from the bucket`);
  const counts: Record<KeyOutcome, number> = { created: 0, overwritten: 0, unchanged: 0, kept: 0, skipped: 0 };
  const differing: string[] = [];
  let written = 0;
  for await (const batch of batchesIn(content)) {
    const results = await Promise.all(batch.map((key) => restore({ address, version }, key, options)));
    for (const { key, outcome, isWritten } of results) {
      counts[outcome]++;
      if (isWritten) written++;
      if ((outcome === 'overwritten' || outcome === 'kept') && differing.length < listedKeys)
        differing.push(Buffer.from(key, 'base64').toString().slice(0, listedLength));
    }
  }
  return { written, ...counts, differing, ...(options.dryRun && { dryRun: true }) };
}

/** The file has one key in each line, so that it never has to fit in memory. */
async function* batchesIn(content: Readable): AsyncGenerator<readonly StoredKey[]> {
  const batch: StoredKey[] = [];
  for await (const line of createInterface({ input: content })) {
    if (!line.startsWith('{"key"')) continue;
    // The id of a lease has 63 bits, which a number would round.
    batch.push(JSON.parse(line.replace(/,$/, '').replace(/"lease":(\d+)/, '"lease":"$1"')) as StoredKey);
    const bytes = batch.reduce((sum, { value = '' }) => sum + value.length, 0);
    if (batch.length === atOnce || bytes >= batchBytes) yield batch.splice(0);
  }
  yield batch;
}

interface Restored {
  readonly key: string;
  readonly outcome: KeyOutcome;
  readonly isWritten: boolean;
}

async function restore(place: KeyServer, restored: StoredKey, options: PutOptions): Promise<Restored> {
  const { key, lease } = restored;
  const result = (outcome: KeyOutcome, isWritten = false) => ({ key, outcome, isWritten });
  if (lease !== undefined && !options.withLeases) return result('skipped');
  const current = await readKey(place, key);
  const outcome = current === null ? 'created' : outcomeOver(current, restored, options);
  if (!keepsCurrent(restored, options)) {
    if (!options.dryRun) await putKey(place, restored);
    return result(outcome, !options.dryRun);
  }
  if (current !== null) return result(outcome);
  if (options.dryRun) return result(lease === undefined || (await hasLease(place, lease)) ? 'created' : 'skipped');
  const created = await createKey(place, restored);
  if (created === 'leaseEnded') return result('skipped');
  // A client can have written the key since the read.
  return created === 'exists' ? result('kept') : result('created', true);
}
