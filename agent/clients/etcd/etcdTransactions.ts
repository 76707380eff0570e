/** Writes many keys in one revision, within the limits of a member. */
import { splitFlag } from '#model/process/flags.ts';
import { usualRequestBytes } from '#model/process/logBound.ts';
import { compareVersions } from '#model/versions/versions.ts';
import { requireSuccess } from './etcdAnswers.ts';
import { callEtcd } from './etcdCall.ts';
import type { KeyServer, StoredKey } from './etcdKeys.ts';
import { readCommandLine } from './etcdMetrics.ts';

export interface Put extends StoredKey {
  /** The revision of the key's last write; `0`: it must be missing. Absent: it is written in any case. */
  readonly ifModified?: string;
}

export interface TransactionLimits {
  readonly keys: number;
  /** For the sum of `measurePut`. */
  readonly bytes: number;
  /** The member's `--max-request-bytes`; null: unknown. */
  readonly requestBytes: number | null;
  /** Most operations in a nested transaction; null: the cluster has no nested transactions. */
  readonly branches: number | null;
}

const callMs = 60_000;
/** etcd: embed.DefaultMaxTxnOps, and a constant before 3.3. */
const usualOperations = 128;
/**
 * A nested transaction may have as many operations as those around it leave of `--max-txn-ops` (etcd: v3rpc/key.go,
 * checkTxnRequest). The guard takes one, and so does the transaction of each key.
 */
const [levels, otherOperations] = [3, 2];
/** For the guard, and for the header that etcd adds. */
const reservedBytes = 1_024;
/** Limits the agent's memory. */
const mostBytes = 16 * 1024 ** 2;

/** @param clusterVersion null: unknown */
export async function readTransactionLimits(
  address: string,
  clusterVersion: string | null,
): Promise<TransactionLimits> {
  const commandLine = await readCommandLine(address, callMs);
  const flags = new Map(commandLine?.map(splitFlag));
  const limit = Number(flags.get('--max-request-bytes') ?? usualRequestBytes);
  const sizes = { bytes: Math.min(limit, mostBytes) - reservedBytes, requestBytes: commandLine && limit };
  const operations = Math.min(Number(flags.get('--max-txn-ops') ?? usualOperations), usualOperations);
  // Every member has to apply the transaction (CHANGELOG-3.3: nested transactions).
  if (clusterVersion === null || compareVersions(clusterVersion, '3.3.0') < 0)
    return { keys: operations - 1, ...sizes, branches: null };
  const branches = Math.floor((operations - otherOperations) / levels);
  return { keys: branches ** levels, ...sizes, branches };
}

/** Returns the bytes that a key takes in a transaction: its comparison and its put, with their tags and lengths. */
export function measurePut({ key, value = '', lease }: StoredKey): number {
  return 2 * Buffer.byteLength(key, 'base64') + Buffer.byteLength(value, 'base64') + (lease === undefined ? 36 : 47);
}

/** Returns the `--max-request-bytes` with which a key fits into a transaction of its own. */
export function measureLimitFor(key: StoredKey): number {
  return measurePut(key) + reservedBytes;
}

/**
 * What etcd's limit counts at least beside the key and the value: tags, lengths, and the header with the request's id
 * (etcdserver: processInternalRaftRequestOnce). The header can also have the user's name, so etcd may still reject a key.
 */
const leastFramingBytes = { put: 21, create: 33 } as const;

/** Returns whether a key is known to exceed the limit, even in a request of its own. A creation names the key twice. */
export function exceedsRequest(
  { key, value = '' }: StoredKey,
  request: keyof typeof leastFramingBytes,
  { requestBytes }: TransactionLimits,
): boolean {
  const bytes = (request === 'create' ? 2 : 1) * Buffer.byteLength(key, 'base64') + Buffer.byteLength(value, 'base64');
  return requestBytes !== null && bytes + leastFramingBytes[request] > requestBytes;
}

interface Committed {
  readonly revision: string;
  /** For each put. */
  readonly areWritten: readonly boolean[];
}

/** etcd's errors (rpctypes: ErrGRPCRequestTooLarge, ErrGRPCTooManyOps), and that of gRPC. */
const tooLarge = /request is too large|too many operations|larger than max/;

/** Returns a handler of errors that gives this result if etcd has rejected the request for its size. */
export function ifTooLarge<const Result>(result: Result): (error: Error) => Result {
  return (error) => {
    if (tooLarge.test(error.message)) return result;
    throw error;
  };
}

/**
 * Writes the guard, and each key whose condition holds. Returns `refused`, and writes nothing, if the guard's condition
 * fails, a lease has ended, or without nested transactions any condition fails.
 * @throws Error with etcd's message; the transaction can have been applied
 */
export async function commitPuts(
  place: KeyServer,
  guard: Put,
  puts: readonly Put[],
  { branches }: TransactionLimits,
): Promise<Committed | 'refused' | 'tooLarge'> {
  const path = '/kv/txn';
  const body =
    branches === null
      ? toTransaction([guard, ...puts])
      : { compare: toComparisons(guard), success: [toOperation(guard), ...nest(puts.map(toOwnTransaction), branches)] };
  const answer = await callEtcd({ ...place, path, body, timeoutMs: callMs });
  if (answer.status >= 400 && tooLarge.test(answer.body)) return 'tooLarge';
  if (answer.status >= 400 && /requested lease not found/.test(answer.body)) return 'refused';
  const response: Response = requireSuccess(answer, path);
  if (response.succeeded !== true) return 'refused';
  return { revision: response.header?.revision ?? '0', areWritten: listOutcomes(response).slice(1) };
}

const toComparisons = ({ key, ifModified }: Put) =>
  ifModified === undefined ? [] : [{ target: 'MOD', key, mod_revision: ifModified }];
const toOperation = ({ key, value = '', lease }: Put) => ({ request_put: { key, value, ...(lease && { lease }) } });
const toTransaction = (puts: readonly Put[]) => ({
  compare: puts.flatMap(toComparisons),
  success: puts.map(toOperation),
});
const toOwnTransaction = (put: Put) =>
  put.ifModified === undefined ? toOperation(put) : { request_txn: toTransaction([put]) };

function nest(operations: readonly object[], branches: number): readonly object[] {
  if (operations.length <= branches) return operations;
  const groups = Array.from({ length: Math.ceil(operations.length / branches) }, (_, at) => ({
    request_txn: { success: operations.slice(at * branches, (at + 1) * branches) },
  }));
  return nest(groups, branches);
}

interface Response {
  readonly header?: { readonly revision?: string };
  readonly succeeded?: boolean;
  readonly responses?: readonly { readonly response_txn?: Response }[];
}

/** Only the transaction of a single key has a condition. */
function listOutcomes({ succeeded = false, responses = [] }: Response): readonly boolean[] {
  return succeeded ? responses.flatMap(({ response_txn: inner }) => (inner ? listOutcomes(inner) : true)) : [false];
}

/** Returns whether a key was written in a revision; false if that is compacted. Throws etcd's message. */
export async function wasWrittenIn(place: KeyServer, key: string, revision: string): Promise<boolean> {
  const path = '/kv/range';
  const answer = await callEtcd({ ...place, path, body: { key, revision }, timeoutMs: callMs });
  if (answer.status >= 400 && /has been compacted/.test(answer.body)) return false;
  const { kvs = [] } = requireSuccess(answer, path) as { kvs?: readonly StoredKey[] };
  return kvs[0]?.mod_revision === revision;
}

/** Throws etcd's message. */
export async function deleteKey(place: KeyServer, key: string): Promise<void> {
  const path = '/kv/deleterange';
  requireSuccess(await callEtcd({ ...place, path, body: { key }, timeoutMs: callMs }), path);
}
