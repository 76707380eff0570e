/** Finds the largest value of the old cluster, for the plan of AdoptCluster. Changes nothing there. */
import { parseEndpointAddress } from '#model/record/adoption.ts';
import { Fault } from '#model/reports/faults.ts';
import { findFirstAnswering } from '../clients/etcd/currentClient.ts';
import { keysOf } from '../clients/etcd/etcdKeys.ts';
import type { Commands, MeasuredValues } from '../protocol.ts';
import type { AdoptionContext } from './adoptionContext.ts';
import { connectToOldMember } from './surveyOldCluster.ts';

const connectTimeoutMs = 1_500;
/** The reply has to follow the command within 8 s. */
const readForMs = 3_000;
/** A longer key is cut, so the next call reads the keys with that beginning again. */
const longestKeyBytes = 1_000;

/**
 * Reads keys for a few seconds, one page at a time.
 * @throws Error if the old cluster does not answer
 */
export async function measureOldValues(
  { from }: Commands['measureOldValues']['input'],
  context: AdoptionContext,
): Promise<MeasuredValues> {
  const { record, clock } = context;
  const { adopt } = (await record.read('settings')) ?? {};
  if (adopt === undefined) throw new Fault('PreflightFailed', 'the DynamoDB table does not have the setting adopt');
  const { address } = await findFirstAnswering(adopt.endpoints.map(parseEndpointAddress), connectTimeoutMs);
  const { version, credentials } = await connectToOldMember(address, context);
  const untilMs = clock.monotonicMs() + readForMs;
  let [keys, largest] = [0, { key: '', bytes: 0 }];
  for await (const page of keysOf({ address, version, credentials }, { prefix: '' }, Buffer.from(from, 'base64'))) {
    keys += page.length;
    for (const { key, value = '' } of page) {
      const bytes = Buffer.byteLength(key, 'base64') + Buffer.byteLength(value, 'base64');
      if (bytes > largest.bytes) largest = { key: cut(key).toString(), bytes };
    }
    const last = page.at(-1);
    if (last !== undefined && clock.monotonicMs() >= untilMs)
      return { keys, largest, next: Buffer.concat([cut(last.key), Buffer.alloc(1)]).toString('base64') };
  }
  return { keys, largest, next: null };
}

/** @param key base64 */
function cut(key: string): Buffer {
  return Buffer.from(key, 'base64').subarray(0, longestKeyBytes);
}
