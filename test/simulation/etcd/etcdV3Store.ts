/** The keys of etcd's v3 API. They follow from the requests in the log, so that each member's disk has all of them. */
import { bytesIn, decode, encode, field, fieldsOf, numberIn } from '#storage/protobuf/wire.ts';
import { getMethod } from '../../../agent/clients/etcd/etcdMethods.ts';
import { message } from '../../protobuf.ts';

interface Stored {
  /** base64 */
  readonly value: string;
  /** Revision of the last write. */
  readonly revision: number;
}

/** The state after an entry of the log. */
export interface SavedKeys {
  readonly index: number;
  readonly revision: number;
  readonly compacted: number;
  /** By key, in hex. */
  readonly keys: readonly (readonly [string, Stored])[];
}

export interface V3Store {
  readonly revision: number;
  /** Revision of the last compaction. */
  readonly compacted: number;
  /** Of the keys and their history. */
  readonly usedBytes: number;
  /** Applies a request in the log, and returns its response. Requests that change no key are ignored. */
  apply(request: Buffer): object;
  /** Returns a key, or those of a range, as the v3 API does. All arguments are base64. */
  range(key: string, end?: string, limit?: number): object;
  saved(index: number): SavedKeys;
}

export const noKeys: SavedKeys = { index: 0, revision: 1, compacted: 0, keys: [] };

const base64 = (text: unknown) => Buffer.from(String(text ?? ''), 'base64');

/** Requests as the log contains them (etcdserverpb.InternalRaftRequest: 4 put, 5 deletion of a range, 6 transaction, 7 compaction). */
export const v3Requests = {
  put: (key: unknown, value: unknown) => field(4, message([base64(key), base64(value)])),
  remove: (key: unknown) => field(5, message([base64(key)])),
  transaction: (body: Readonly<Record<string, unknown>>) => field(6, encode(getMethod('/kv/txn').request, body)),
  compact: (revision: number) => field(7, message([revision])),
};

type Put = Readonly<Record<'key' | 'value', string>>;

/** As far as the agents use it: it compares revisions of keys, and has only puts. */
export interface Transaction {
  readonly compare?: readonly { readonly key: string; readonly mod_revision?: string }[];
  readonly success?: readonly { readonly request_put?: Put; readonly request_txn?: Transaction }[];
}

export function listPuts({ success = [] }: Transaction): readonly Put[] {
  return success.flatMap(({ request_put: put, request_txn: inner = {} }) => put ?? listPuts(inner));
}

const bytesPerRevision = 48;

/** Returns the bytes that a write takes in the database. The value is base64. */
export function measureRevision(keyBytes: number, value: string): number {
  return keyBytes + Buffer.byteLength(value, 'base64') + bytesPerRevision;
}

/** Saved keys have no history. */
export function createV3Store(before: SavedKeys): V3Store {
  const keys = new Map(before.keys);
  let { revision, compacted } = before;
  const measure = (hexKey: string, value = ''): number => measureRevision(hexKey.length / 2, value);
  let usedBytes = before.keys.reduce((sum, [key, { value }]) => sum + measure(key, value), 0);
  /** Old values and tombstones, each with the revision from which a compaction frees it. */
  let history: { readonly freedFrom: number; readonly bytes: number }[] = [];

  /** @param value absent: the key is deleted */
  function write(key: string, value?: string, inRevision = revision + 1): void {
    const old = keys.get(key);
    if (old === undefined && value === undefined) return;
    revision = inRevision;
    usedBytes += measure(key, value);
    if (old !== undefined) history.push({ freedFrom: revision, bytes: measure(key, old.value) });
    if (value === undefined) {
      keys.delete(key);
      history.push({ freedFrom: revision, bytes: measure(key) });
    } else keys.set(key, { value, revision });
  }

  /** No transaction of the agents compares a key after it has written it. */
  function runTransaction({ compare = [], success = [] }: Transaction, inRevision: number): object {
    const toHex = (key: string) => base64(key).toString('hex');
    if (compare.some(({ key, mod_revision = 0 }) => (keys.get(toHex(key))?.revision ?? 0) !== Number(mod_revision)))
      return {};
    const responses = success.map(({ request_put: put, request_txn: inner = {} }) => {
      if (put === undefined) return { response_txn: runTransaction(inner, inRevision) };
      write(toHex(put.key), put.value, inRevision);
      return {};
    });
    return { succeeded: true, responses };
  }

  function compact(upTo: number): void {
    compacted = Math.max(compacted, upTo);
    for (const { freedFrom, bytes } of history) if (freedFrom <= upTo) usedBytes -= bytes;
    history = history.filter(({ freedFrom }) => freedFrom > upTo);
  }

  return {
    get usedBytes() {
      return usedBytes;
    },
    get revision() {
      return revision;
    },
    get compacted() {
      return compacted;
    },
    apply(request) {
      const { 4: put, 5: removal, 6: transaction, 7: compaction } = fieldsOf(request);
      if (transaction instanceof Buffer)
        return runTransaction(decode(getMethod('/kv/txn').request, transaction), revision + 1);
      if (put instanceof Buffer) {
        const fields = fieldsOf(put);
        write(bytesIn(fields, 1).toString('hex'), bytesIn(fields, 2).toString('base64'));
      }
      if (removal instanceof Buffer) write(bytesIn(fieldsOf(removal), 1).toString('hex'));
      if (compaction instanceof Buffer) compact(numberIn(fieldsOf(compaction), 1));
      return {};
    },
    range(key, end, limit = 0) {
      const [from, to] = [base64(key).toString('hex'), end && base64(end).toString('hex')];
      const isIn = (one: string) => (to === undefined ? one === from : one >= from && (to === '00' || one < to));
      const found = [...keys].filter(([one]) => isIn(one)).sort(([one], [other]) => (one < other ? -1 : 1));
      const kvs = found.slice(0, limit || found.length).map(([one, { value, revision: written }]) => ({
        key: Buffer.from(one, 'hex').toString('base64'),
        value,
        mod_revision: String(written),
      }));
      return { ...(kvs.length > 0 && { kvs, count: String(found.length) }), more: kvs.length < found.length };
    },
    saved: (index) => ({ index, revision, compacted, keys: [...keys] }),
  };
}
