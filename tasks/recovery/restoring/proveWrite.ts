/** Proves on a copy that restored data takes writes. That etcd loads it does not show that. */
import { getMinorFacts } from '#model/versions/minors.ts';
import { describeError } from '../../../agent/host/errors.ts';
import { passRevisions, writeProbeKey } from '../../../agent/restore/raiseRevisions.ts';

/**
 * etcd's errors under the alarms NOSPACE and CORRUPT, which the plan names, and under the auth of the v2 API, which a
 * restore cannot turn off.
 */
const expectedRefusals = /database space exceeded|corrupt cluster|Insufficient credentials/;

/**
 * Writes a key. That adds a revision, so the data must be discarded afterwards.
 * @param address of an etcd that runs alone, without auth
 * @throws Error if etcd refuses the write for another reason than an alarm
 */
export async function proveWrite(address: string, version: string): Promise<void> {
  try {
    if (getMinorFacts(version).dataApi === 'v3') await writeProbeKey(address, version);
    else await passRevisions(address, { version }, 1);
  } catch (error) {
    const message = describeError(error);
    if (!expectedRefusals.test(message))
      throw new Error(`etcd ${version} loads the data, but refuses a write: ${message}`);
  }
}
