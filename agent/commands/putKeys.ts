/** Writes keys from the archive back to the cluster, as a client does. */

import { decideKeyOutcome, keepsCurrent, needsWrite, type PutOptions } from '#model/data/restoredKeys.ts';
import {
  noDemand,
  spaceRefusal,
  spaceWarnings,
  tightestSpace,
  unknownQuotaRefusal,
  withKey,
} from '#model/data/spaceForKeys.ts';
import { describeUnfitFlags, largestRequestBytes } from '#model/process/flags.ts';
import { Fault } from '#model/reports/faults.ts';
import { shortenBytes } from '#model/reports/shortTexts.ts';
import { quote } from '#model/reports/usersText.ts';
import { toAmend } from '#model/reports/wayOut.ts';
import { connectToRunningEtcd } from '../clients/etcd/currentClient.ts';
import { hasLease, type KeyServer, readKey, type StoredKey } from '../clients/etcd/etcdKeys.ts';
import {
  exceedsRequest,
  ifTooLarge,
  measurePut,
  readTransactionLimits,
  type TransactionLimits,
} from '../clients/etcd/etcdTransactions.ts';
import { describeError, fallBackTo } from '../host/errors.ts';
import type { PutKeys } from '../protocol/recovery.ts';
import type { Commands } from '../protocol.ts';
import type { CommandContext } from './commandContext.ts';
import { type FileKey, readBatches } from './keys/keysFile.ts';
import { createTally, type Tally } from './keys/keysTally.ts';
import { type Compared, type KeyWriter, openKeyWriter } from './keys/keyWriter.ts';
import { canRepetitionSucceed, createRetry, LastingFailure, type Retry } from './keys/retries.ts';
import { createSpaceWatch, type SpaceWatch } from './spaceWatch.ts';

const callMs = 3_000;

/**
 * Compares all keys first, and writes those that differ only if they fit: in the order of the keys, in as few transactions
 * as etcd allows. Can be repeated. Keys that the first attempt has written then count as unchanged, or as kept.
 * A key that is too large for a request, or for the space that is left, holds back no other.
 * @throws Fault `PreflightFailed` if they do not fit, or the quota is unknown; `CommandFailed` with the number of written keys
 */
export async function putKeys(
  { object, ...options }: Commands['putKeys']['input'],
  context: CommandContext,
): Promise<PutKeys> {
  const isForced = options.ignore?.includes('space') ?? false;
  const watch = createSpaceWatch(context, isForced);
  const retry = createRetry(context);
  const planned = createTally();
  const progress = createTally();
  const stopped = (error: Error) => {
    const message = describeError(error);
    const { written } = progress.result();
    const extent = written === 0 ? 'no key was' : `${written} of ${planned.result().written} keys were`;
    const advice = canRepetitionSucceed(error)
      ? '. The request can be repeated with the same absolute times, and skips the keys that are right'
      : '';
    throw new Fault('CommandFailed', `${extent} written: ${message}${advice}`);
  };
  const { place, limits } = await retry(() => connect(context.identity.address)).catch(stopped);
  const writer = await openKeyWriter(object, { place, limits, options, retry }).catch(stopped);

  /** Yields the keys that have to be written, and counts the others. */
  async function* findDue(tally: Tally): AsyncGenerator<Compared> {
    for await (const batch of readBatches(context.download, object))
      for (const one of await retry(() => Promise.all(batch.map((key) => compare(key, { place, limits, options }))))) {
        const outcome = needsWrite(one.outcome) ? writer.findEarlierOutcome(one) : one.outcome;
        if (outcome === null) yield one;
        else tally.add({ ...one, outcome });
      }
  }

  async function plan() {
    for await (const one of findDue(planned)) planned.add(one);
    return retry(watch.measure);
  }

  /** Compares again, since clients have written meanwhile. */
  async function writeAll(): Promise<void> {
    const writing: Writing = { writer, watch, retry, tally: progress, unfit: null };
    for await (const keys of fillTransactions(findDue(progress), limits)) await writeFitting(keys, writing);
    if (writing.unfit === null) return;
    const { key, shortage } = writing.unfit;
    throw new LastingFailure(
      `the key ${quote(shortenBytes(atob(key.key)))} does not fit, nor does any other of that size or more: ${shortage}. With the same absolute times, the request then writes the rest`,
    );
  }

  function summarize(tally: Tally): PutKeys {
    const neededRequestBytes = tally.neededRequestBytes();
    const canBeSet =
      neededRequestBytes <= largestRequestBytes &&
      describeUnfitFlags(place.version, [`max-request-bytes=${neededRequestBytes}`]).length === 0;
    return {
      ...tally.result(),
      ...(options.withLeases && { withLeases: true }),
      ...(neededRequestBytes > 0 && canBeSet && { neededRequestBytes }),
    };
  }

  async function restore(): Promise<PutKeys> {
    const capacities = await plan().catch(stopped);
    const space = tightestSpace(capacities, planned.demand());
    const refusal = spaceRefusal(space) ?? unknownQuotaRefusal(capacities);
    const warnings = [...(refusal === null ? [] : [refusal]), ...spaceWarnings(space)];
    const warned = warnings.length > 0 && { warnings };
    const missing = options.onlyMissing && planned.name('missing');
    if (options.dryRun)
      return { ...summarize(planned), ...missing, written: 0, dryRun: true, ...(space && { space }), ...warned };
    if (planned.result().written === 0) return { ...summarize(planned), transactions: writer.countTransactions() };
    if (refusal !== null && !isForced) {
      const ways = [toAmend('write as many keys as fit', { ignore: ['space'] })];
      throw new Fault('PreflightFailed', `no key was written: ${refusal}`, { ways });
    }
    await writeAll().catch(stopped);
    return { ...summarize(progress), transactions: writer.countTransactions() };
  }

  // A progress key that stays does no harm, so it changes no outcome.
  const result = await restore().catch(async (error: Error) => {
    await writer.end().catch(fallBackTo(null));
    throw error;
  });
  await retry(writer.end).catch(fallBackTo(null));
  return result;
}

async function connect(address: string): Promise<{ place: KeyServer; limits: TransactionLimits }> {
  const { server, cluster } = await connectToRunningEtcd(address, callMs);
  return { place: { address, version: server }, limits: await readTransactionLimits(address, cluster) };
}

async function* fillTransactions(due: AsyncIterable<Compared>, limits: TransactionLimits) {
  const keys: Compared[] = [];
  let bytes = 0;
  for await (const one of due) {
    const added = measurePut(one.restored);
    if (keys.length === limits.keys || (keys.length > 0 && bytes + added > limits.bytes)) {
      yield keys.splice(0);
      bytes = 0;
    }
    keys.push(one);
    bytes += added;
  }
  if (keys.length > 0) yield keys;
}

interface Writing {
  readonly writer: KeyWriter;
  readonly watch: SpaceWatch;
  readonly retry: Retry;
  readonly tally: Tally;
  /** The smallest key for which the space was short. Only smaller ones are still tried. */
  unfit: { readonly key: StoredKey; readonly shortage: string } | null;
}

/** Halves a transaction for which the space is short, or which a member with lower limits than the known ones rejects. */
async function writeFitting(due: readonly Compared[], writing: Writing): Promise<void> {
  const { writer, watch, retry, tally, unfit } = writing;
  const keys = unfit === null ? due : due.filter(({ restored }) => measurePut(restored) < measurePut(unfit.key));
  const [first] = keys;
  if (first === undefined) return;
  const shortage = await retry(() => watch.findShortage(demandOf(keys)));
  if (shortage !== null && keys.length === 1) {
    writing.unfit = { key: first.restored, shortage };
    return writer.leaveOut(first);
  }
  const left = shortage === null ? await writer.write(keys, tally.add) : keys;
  if (left.length === 0) return watch.noteWritten(demandOf(keys));
  const half = Math.ceil(left.length / 2);
  await writeFitting(left.slice(0, half), writing);
  await writeFitting(left.slice(half), writing);
}

const demandOf = (keys: readonly Compared[]) => keys.map(({ restored }) => restored).reduce(withKey, noDemand);

interface Comparison {
  readonly place: KeyServer;
  readonly limits: TransactionLimits;
  readonly options: PutOptions;
}

async function compare(key: FileKey, { place, limits, options }: Comparison): Promise<Compared> {
  const { restored } = key;
  const { lease } = restored;
  if (lease !== undefined && !options.withLeases) return { ...key, outcome: 'skipped', modified: '0' };
  // Under a lowered limit, etcd can reject even the read of a long key.
  const current = await readKey(place, restored.key).catch(ifTooLarge('tooLarge'));
  if (current === 'tooLarge') return { ...key, outcome: 'tooLarge', modified: '0' };
  const modified = current?.mod_revision ?? '0';
  if (current === null && lease !== undefined && !(await hasLease(place, lease)))
    return { ...key, outcome: 'skipped', modified };
  const outcome = current === null ? 'created' : decideKeyOutcome(current, restored, options);
  const request = keepsCurrent(restored, options) ? 'create' : 'put';
  const isTooLarge = needsWrite(outcome) && exceedsRequest(restored, request, limits);
  return { ...key, outcome: isTooLarge ? 'tooLarge' : outcome, modified };
}
