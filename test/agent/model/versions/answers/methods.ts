/** The methods that applications call, with all fields (etcd 3.7: api/etcdserverpb/rpc.proto). The agents use only some. */
import type { Field, Message } from '#storage/protobuf/wire.ts';
import { getMethod } from '../../../../../agent/clients/etcd/etcdMethods.ts';

type Unnumbered = Omit<Field, 'number'>;

/** Numbers the fields from 1 on. */
const message = (fields: Readonly<Record<string, Unnumbered>>): Record<string, Field> =>
  Object.fromEntries(Object.entries(fields).map(([name, field], at) => [name, { number: at + 1, ...field }]));

const [integer, bool, text, bytes] = [
  { kind: 'signed' },
  { kind: 'bool' },
  { kind: 'string' },
  { kind: 'bytes' },
] as const;
const choice = (...names: readonly string[]): Unnumbered => ({ kind: 'enum', names });
const one = (of: Message): Unnumbered => ({ kind: 'message', of });
const many = (field: Unnumbered): Unnumbered => ({ ...field, repeated: true });

export const sortOrders = ['NONE', 'ASCEND', 'DESCEND'];
export const sortTargets = ['KEY', 'VERSION', 'CREATE', 'MOD', 'VALUE'];
export const compareResults = ['EQUAL', 'GREATER', 'LESS', 'NOT_EQUAL'];

const header = one(message({ cluster_id: integer, member_id: integer, revision: integer, raft_term: integer }));
const keyValue = one(
  message({
    key: bytes,
    create_revision: integer,
    mod_revision: integer,
    version: integer,
    value: bytes,
    lease: integer,
  }),
);

const range = {
  request: message({
    key: bytes,
    range_end: bytes,
    limit: integer,
    revision: integer,
    sort_order: choice(...sortOrders),
    sort_target: choice(...sortTargets),
    serializable: bool,
    keys_only: bool,
    count_only: bool,
    min_mod_revision: integer,
    max_mod_revision: integer,
    min_create_revision: integer,
    max_create_revision: integer,
  }),
  response: message({ header, kvs: many(keyValue), more: bool, count: integer }),
};
const put = {
  request: message({ key: bytes, value: bytes, lease: integer, prev_kv: bool, ignore_value: bool, ignore_lease: bool }),
  response: message({ header, prev_kv: keyValue }),
};
const deleteRange = {
  request: message({ key: bytes, range_end: bytes, prev_kv: bool }),
  response: message({ header, deleted: integer, prev_kvs: many(keyValue) }),
};

const compare: Message = {
  ...message({
    result: choice(...compareResults),
    target: choice('VERSION', 'CREATE', 'MOD', 'VALUE', 'LEASE'),
    key: bytes,
    version: integer,
    create_revision: integer,
    mod_revision: integer,
    value: bytes,
    lease: integer,
  }),
  range_end: { number: 64, ...bytes },
};
const operation = message({
  request_range: one(range.request),
  request_put: one(put.request),
  request_delete_range: one(deleteRange.request),
});
const result = message({
  response_range: one(range.response),
  response_put: one(put.response),
  response_delete_range: one(deleteRange.response),
});
const transaction = {
  request: message({ compare: many(one(compare)), success: many(one(operation)), failure: many(one(operation)) }),
  response: message({ header, succeeded: bool, responses: many(one(result)) }),
};
operation.request_txn = { number: 4, ...one(transaction.request) };
result.response_txn = { number: 4, ...one(transaction.response) };

const createWatch = message({
  key: bytes,
  range_end: bytes,
  start_revision: integer,
  progress_notify: bool,
  filters: many(choice('NOPUT', 'NODELETE')),
  prev_kv: bool,
  watch_id: integer,
  fragment: bool,
});
const event = message({ type: choice('PUT', 'DELETE'), kv: keyValue, prev_kv: keyValue });
const watch = {
  request: message({
    create_request: one(createWatch),
    cancel_request: one(message({ watch_id: integer })),
    progress_request: one({}),
  }),
  response: {
    ...message({
      header,
      watch_id: integer,
      created: bool,
      canceled: bool,
      compact_revision: integer,
      cancel_reason: text,
      fragment: bool,
    }),
    events: { number: 11, ...many(one(event)) },
  },
};

const onlyId = message({ ID: integer });

interface Method {
  /** `/PACKAGE.SERVICE/METHOD` */
  readonly name: string;
  readonly request: Message;
  readonly response: Message;
}

const methods: Readonly<Record<string, Method>> = {
  '/kv/range': { name: '/etcdserverpb.KV/Range', ...range },
  '/kv/put': { name: '/etcdserverpb.KV/Put', ...put },
  '/kv/deleterange': { name: '/etcdserverpb.KV/DeleteRange', ...deleteRange },
  '/kv/txn': { name: '/etcdserverpb.KV/Txn', ...transaction },
  '/watch': { name: '/etcdserverpb.Watch/Watch', ...watch },
  '/lease/grant': {
    name: '/etcdserverpb.Lease/LeaseGrant',
    request: message({ TTL: integer, ID: integer }),
    response: message({ header, ID: integer, TTL: integer, error: text }),
  },
  '/lease/revoke': { name: '/etcdserverpb.Lease/LeaseRevoke', request: onlyId, response: message({ header }) },
  '/lease/keepalive': {
    name: '/etcdserverpb.Lease/LeaseKeepAlive',
    request: onlyId,
    response: message({ header, ID: integer, TTL: integer }),
  },
  '/lease/timetolive': {
    name: '/etcdserverpb.Lease/LeaseTimeToLive',
    request: message({ ID: integer, keys: bool }),
    response: message({ header, ID: integer, TTL: integer, grantedTTL: integer, keys: many(bytes) }),
  },
  '/lease/leases': {
    name: '/etcdserverpb.Lease/LeaseLeases',
    request: {},
    response: message({ header, leases: many(one(onlyId)) }),
  },
};

/** @param path that of the JSON gateway, without its prefix */
export const methodAt = (path: string): Method => methods[path] ?? getMethod(path);
