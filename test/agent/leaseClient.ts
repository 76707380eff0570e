/** Grants leases and attaches keys by gRPC, fast enough for 100,000 of them. From etcd 3.0 on. */
import { bytesIn, field, fieldsOf, idIn, messageOf, repeatedIn } from '#storage/protobuf/wire.ts';
import { reachEtcd } from '../../agent/clients/etcd/etcdHttp.ts';
import { grpcMessage } from '../../agent/clients/etcd/grpc.ts';

interface Put {
  readonly key: string;
  readonly value: Buffer;
  readonly lease: bigint;
}

export interface LeaseClient {
  grant(id: bigint, ttlSeconds: number): Promise<unknown>;
  revoke(id: bigint): Promise<unknown>;
  /** @param lease 0: none */
  put(key: string, value: Buffer, lease: bigint): Promise<unknown>;
  /** Writes the keys in one transaction. */
  putTogether(puts: readonly Put[]): Promise<unknown>;
  remove(key: string): Promise<unknown>;
  /** Returns the unsigned lease of each key that begins with a slash. A local read does not wait for the log. */
  readKeys(): Promise<ReadonlyMap<string, bigint>>;
}

/** The field numbers are those of etcd's api/etcdserverpb/rpc.proto. */
export function createLeaseClient(address: string): LeaseClient {
  const call = (method: string, message: Buffer) =>
    reachEtcd(address, (url, tls) =>
      grpcMessage({ url, tls, method: `/etcdserverpb.${method}`, message, timeoutMs: 60_000, newConnection: false }),
    );
  return {
    grant: (id, ttl) => call('Lease/LeaseGrant', messageOf({ ttl: 1, id: 2 }, { ttl, id })),
    revoke: (id) => call('Lease/LeaseRevoke', messageOf({ id: 1 }, { id })),
    put: (key, value, lease) => call('KV/Put', encodePut({ key, value, lease })),
    putTogether: (puts) => call('KV/Txn', Buffer.concat(puts.map((put) => field(2, field(2, encodePut(put)))))),
    remove: (key) => call('KV/DeleteRange', messageOf({ key: 1 }, { key: Buffer.from(key) })),
    async readKeys() {
      const range = { key: Buffer.from('/'), end: Buffer.from('0'), serializable: 1 };
      const answer = await call('KV/Range', messageOf({ key: 1, end: 2, serializable: 7 }, range));
      const keys = repeatedIn(answer, 2).map((keyValue) => fieldsOf(keyValue));
      return new Map(keys.map((fields) => [String(bytesIn(fields, 1)), idIn(fields, 6)]));
    },
  };
}

const encodePut = (put: Put) => messageOf({ key: 1, value: 2, lease: 3 }, { ...put, key: Buffer.from(put.key) });

const requestsAtOnce = 200;

/** Sends a request for each item, many at once, so that etcd commits them together. */
export async function sendForEach<Item>(items: readonly Item[], send: (item: Item) => Promise<unknown>): Promise<void> {
  for (let from = 0; from < items.length; from += requestsAtOnce)
    await Promise.all(items.slice(from, from + requestsAtOnce).map(send));
}
