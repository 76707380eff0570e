/** Writes keys from the archive back to the cluster, as a client does. */
import type { Readable } from 'node:stream';
import {
  decideKeyOutcome,
  type KeyOutcome,
  keepsCurrent,
  needsWrite,
  type PutOptions,
} from '#model/data/restoredKeys.ts';
import {
  type Demand,
  noDemand,
  spaceRefusal,
  spaceWarnings,
  tightestSpace,
  unknownQuotaRefusal,
  withKey,
} from '#model/data/spaceForKeys.ts';
import { Fault } from '#model/reports/faults.ts';
import { keyWriting } from '#model/rules/deadlines.ts';
import { connectToRunningEtcd } from '../clients/etcd/currentClient.ts';
import { createKey, hasLease, type KeyServer, putKey, readKey, type StoredKey } from '../clients/etcd/etcdKeys.ts';
import { describeError } from '../host/errors.ts';
import type { PutKeys } from '../protocol/recovery.ts';
import type { Commands } from '../protocol.ts';
import { abandonedReason, type CommandContext } from './commandContext.ts';
import { createSpaceWatch, type SpaceWatch } from './spaceWatch.ts';

const callMs = 3_000;
/** The download is streamed, so it takes as long as the writes. */
const downloadMs = 3_600_000;
/** A task that has only lost its callback sends the command again within this time. */
const resentWithinMs = 300_000;
const atOnce = 16;
/** Limits the agent's memory if the values are large. */
const batchBytes = 16 * 1024 ** 2;
/** Run Command returns at most 24,000 characters, and JSON can need six for one of a key. */
const [listedKeys, listedLength] = [20, 150];
/** What is left of those characters for the list of missing keys. */
const missingListLength = 3_500;

/**
 * Compares all keys first, and writes those that differ only if they fit. Can be repeated. Keys that the first attempt
 * has written then count as unchanged.
 * @throws Fault `PreflightFailed` if they do not fit, or the quota is unknown; `CommandFailed` with the number of written keys
 */
export async function putKeys(
  { object, ...options }: Commands['putKeys']['input'],
  context: CommandContext,
): Promise<PutKeys> {
  const { identity, download, clock, receivedAtMs } = context;
  const { address } = identity;
  const place = { address, version: (await connectToRunningEtcd(address, callMs)).server };
  const isForced = options.ignore?.includes('space') ?? false;
  const watch = createSpaceWatch(context, isForced);

  async function* batches(): AsyncGenerator<readonly StoredKey[]> {
    const content = await download(object, downloadMs);
    if (content === null) throw new Error(`${object} cannot be read from the bucket`);
    for await (const batch of batchesIn(content)) {
      if (clock.monotonicMs() - receivedAtMs > keyWriting.agentMs)
        throw new Error(`the keys take more than ${keyWriting.agentMs / 60_000} minutes. Use longer prefixes`);
      await awaitExecution(context);
      yield batch;
    }
  }

  const planned = createTally();
  const progress = createTally();
  const stopped = (error: Error) => {
    const message = describeError(error);
    const { written } = progress.result();
    const extent = written === 0 ? 'no key was' : `${written} of ${planned.result().written} keys were`;
    const text = `${extent} written: ${message}. The same request can be repeated, and skips the keys that are right`;
    throw new Fault('CommandFailed', text);
  };
  await compareAll(batches(), place, options, planned).catch(stopped);
  const capacities = await watch.measure().catch(stopped);
  const space = tightestSpace(capacities, planned.demand());
  const refusal = spaceRefusal(space) ?? unknownQuotaRefusal(capacities);
  const warnings = [...(refusal === null ? [] : [refusal]), ...spaceWarnings(space)];
  const warned = warnings.length > 0 && { warnings };
  const missing = options.onlyMissing && planned.missing.length > 0 && { missing: planned.missing };
  if (options.dryRun)
    return { ...planned.result(), ...missing, written: 0, dryRun: true, ...(space && { space }), ...warned };
  if (planned.result().written === 0) return planned.result();
  if (refusal !== null && !isForced) throw new Fault('PreflightFailed', `no key was written: ${refusal}`);
  await writeAll(batches(), place, options, watch, progress).catch(stopped);
  // The writes end in any order.
  return { ...progress.result(), differing: planned.result().differing ?? [] };
}

/**
 * Pauses after an operator has stopped the execution.
 * @throws Error if no task sends the command again
 */
async function awaitExecution({ isAbandoned, clock }: CommandContext): Promise<void> {
  for (let waitedMs = 0; isAbandoned(); waitedMs += 1_000) {
    if (waitedMs >= resentWithinMs) throw new Error(abandonedReason);
    await clock.sleep(1_000);
  }
}

type Batches = AsyncIterable<readonly StoredKey[]>;

async function compareAll(batches: Batches, place: KeyServer, options: PutOptions, tally: Tally): Promise<void> {
  for await (const batch of batches) {
    const compared = await Promise.all(batch.map((key) => compare(place, key, options)));
    compared.forEach(tally.add);
  }
}

/** Compares again, since clients have written meanwhile. */
async function writeAll(batches: Batches, place: KeyServer, options: PutOptions, watch: SpaceWatch, tally: Tally) {
  async function writeTogether(due: readonly Compared[]): Promise<void> {
    const results = await Promise.allSettled(due.map((one) => write(place, one, options).then(tally.add)));
    watch.noteWritten(demandOf(due));
    for (const result of results) if (result.status === 'rejected') throw result.reason;
  }
  for await (const batch of batches) {
    const compared = await Promise.all(batch.map((key) => compare(place, key, options)));
    compared.filter(({ outcome }) => !needsWrite(outcome)).forEach(tally.add);
    const due = compared.filter(({ outcome }) => needsWrite(outcome));
    if (await watch.fits(demandOf(due))) await writeTogether(due);
    else
      for (const one of due) {
        await watch.awaitSpace(demandOf([one]));
        await writeTogether([one]);
      }
  }
}

const demandOf = (keys: readonly Compared[]) => keys.map(({ restored }) => restored).reduce(withKey, noDemand);

const formatKey = ({ key }: StoredKey): string => Buffer.from(key, 'base64').toString().slice(0, listedLength);

type Tally = ReturnType<typeof createTally>;

function createTally() {
  const counts: Record<KeyOutcome, number> = { created: 0, overwritten: 0, unchanged: 0, kept: 0, skipped: 0 };
  const differing: string[] = [];
  const missing: string[] = [];
  let demand = noDemand;
  return {
    missing,
    add({ restored, outcome }: Compared): void {
      counts[outcome]++;
      if (needsWrite(outcome)) demand = withKey(demand, restored);
      if ((outcome === 'overwritten' || outcome === 'kept') && differing.length < listedKeys)
        differing.push(formatKey(restored));
      if (outcome === 'created' && counts.created <= listedKeys && JSON.stringify(missing).length < missingListLength)
        missing.push(formatKey(restored));
    },
    demand: (): Demand => demand,
    result: (): PutKeys => ({ written: counts.created + counts.overwritten, ...counts, differing }),
  };
}

/** The file has one key in each line, so that it never has to fit in memory. */
async function* batchesIn(content: Readable): AsyncGenerator<readonly StoredKey[]> {
  const batch: StoredKey[] = [];
  for await (const line of linesIn(content)) {
    if (!line.startsWith('{"key"')) continue;
    // The id of a lease has 63 bits, which a number would round.
    batch.push(JSON.parse(line.replace(/,$/, '').replace(/"lease":(\d+)/, '"lease":"$1"')) as StoredKey);
    const bytes = batch.reduce((sum, { value = '' }) => sum + value.length, 0);
    if (batch.length === atOnce || bytes >= batchBytes) yield batch.splice(0);
  }
  yield batch;
}

/** Unlike `readline`, which reads up to 1,024 lines ahead, it holds one value in memory. */
async function* linesIn(content: Readable): AsyncGenerator<string> {
  let rest = '';
  for await (const chunk of content) {
    // The file is ASCII.
    const [first = '', ...others] = String(chunk).split('\n');
    const lines = [rest + first, ...others];
    rest = lines.pop() ?? '';
    yield* lines;
  }
  yield rest;
}

interface Compared {
  readonly restored: StoredKey;
  readonly outcome: KeyOutcome;
}

async function compare(place: KeyServer, restored: StoredKey, options: PutOptions): Promise<Compared> {
  const { key, lease } = restored;
  if (lease !== undefined && !options.withLeases) return { restored, outcome: 'skipped' };
  const current = await readKey(place, key);
  if (current !== null) return { restored, outcome: decideKeyOutcome(current, restored, options) };
  return { restored, outcome: lease === undefined || (await hasLease(place, lease)) ? 'created' : 'skipped' };
}

async function write(place: KeyServer, compared: Compared, options: PutOptions): Promise<Compared> {
  const { restored } = compared;
  if (!keepsCurrent(restored, options)) return putKey(place, restored).then(() => compared);
  // Since the comparison, a client can have written the key, or the lease can have ended.
  const outcomes = { created: 'created', exists: 'kept', leaseEnded: 'skipped' } as const;
  return { restored, outcome: outcomes[await createKey(place, restored)] };
}
