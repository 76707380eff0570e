/** Decodes the entries of etcd's log (etcd: api/etcdserverpb/{raft_internal,rpc,etcdserver}.proto). */

import { FieldReader } from '../protobuf/fieldReader.ts';
import {
  Compare,
  DeleteRangeRequest,
  Entry,
  InternalRaftRequest,
  PutRequest,
  RangeRequest,
  Request,
  RequestHeader,
  RequestOp,
  TxnRequest,
} from '../protobuf/messages.ts';
import { bytesIn, fieldsOf, type RawFields } from '../protobuf/wire.ts';
import { v2RequestIn } from '../wal/entries.ts';
import {
  type Comparison,
  comparisonResults,
  comparisonTargets,
  type Deletion,
  leaseText,
  noLease,
  type Operation,
  type Put,
  prefixRange,
  type Read,
  readMessage,
  readText,
  requestedRange,
  type Sender,
  type Transaction,
  type Write,
} from './requests.ts';

/** `other`: a request for leases, alarms, compaction, users or members. */
export type DecodedRequest =
  | { readonly kind: 'keys'; readonly sender: Sender; readonly operation: Operation }
  | { readonly kind: 'other'; readonly sender: Sender; readonly fields: RawFields }
  | { readonly kind: 'v2'; readonly writes: readonly Write[] };

const noBytes: Buffer = Buffer.alloc(0);
const noSender: Sender = { client: '', authRevision: 0 };

/** A transaction names its key several times, and a client sends many requests. These strings are used again. */
const latest = { key: '', client: '' };

/**
 * Returns null for an entry without a request: a change of the members, or the first entry of a leader.
 * @throws RangeError if the bytes are not an entry
 */
export function decodeEntry(entry: Buffer): DecodedRequest | null {
  const field = new FieldReader(entry);
  for (const end = field.enter(); field.next(end);) {
    if (field.number === Entry.type && field.readInteger() !== 0) return null;
    if (field.number === Entry.data) return decodeRequest(field, entry);
  }
  return null;
}

function decodeRequest(field: FieldReader, entry: Buffer): DecodedRequest {
  let sender = noSender;
  let operation: Operation | null = null;
  for (const end = field.enter(); field.next(end);) {
    if (field.number === InternalRaftRequest.v2) return decodeV2Request(v2RequestIn(readRequestFields(entry)));
    if (field.number === InternalRaftRequest.put) operation = decodePut(field);
    else if (field.number === InternalRaftRequest.deleteRange) operation = decodeDeletion(field);
    else if (field.number === InternalRaftRequest.txn) operation = decodeTransaction(field);
    else if (field.number === InternalRaftRequest.header) sender = decodeSender(field);
  }
  if (operation === null) return { kind: 'other', sender, fields: readRequestFields(entry) };
  return { kind: 'keys', sender, operation };
}

/** For the rarer requests, whose speed matters less. */
const readRequestFields = (entry: Buffer) => readMessage(fieldsOf(entry), Entry.data);

function decodeSender(field: FieldReader): Sender {
  let client = '';
  let authRevision = 0;
  for (const end = field.enter(); field.next(end);)
    if (field.number === RequestHeader.username) client = field.readText(latest.client);
    else if (field.number === RequestHeader.authRevision) authRevision = field.readInteger();
  latest.client = client;
  return { client, authRevision };
}

function readKey(field: FieldReader): string {
  latest.key = field.readText(latest.key);
  return latest.key;
}

function decodeTransaction(field: FieldReader): Transaction {
  const transaction: Transaction = { kind: 'transaction', comparisons: [], success: [], failure: [] };
  for (const end = field.enter(); field.next(end);)
    if (field.number === TxnRequest.compare) transaction.comparisons.push(decodeComparison(field));
    else if (field.number === TxnRequest.success) addOperation(field, transaction.success);
    else if (field.number === TxnRequest.failure) addOperation(field, transaction.failure);
  return transaction;
}

function addOperation(field: FieldReader, branch: Operation[]): void {
  for (const end = field.enter(); field.next(end);)
    if (field.number === RequestOp.requestRange) branch.push(decodeRead(field));
    else if (field.number === RequestOp.requestPut) branch.push(decodePut(field));
    else if (field.number === RequestOp.requestDeleteRange) branch.push(decodeDeletion(field));
    else if (field.number === RequestOp.requestTxn) branch.push(decodeTransaction(field));
}

/** etcd writes the fields in the order of their numbers, and omits a bool that is false. */
function decodePut(field: FieldReader): Put {
  let key = '';
  let value: Buffer | null = noBytes;
  let lease: string | null = noLease;
  let readsPrevious = false;
  for (const end = field.enter(); field.next(end);)
    if (field.number === PutRequest.key) key = readKey(field);
    else if (field.number === PutRequest.value) value = field.readBytes();
    else if (field.number === PutRequest.lease) lease = leaseText(field.readId());
    else if (field.number === PutRequest.prevKv) readsPrevious = true;
    else if (field.number === PutRequest.ignoreValue) value = null;
    else if (field.number === PutRequest.ignoreLease) lease = null;
  return { kind: 'put', key, end: requestedRange(key).end, value, lease, readsPrevious };
}

function decodeDeletion(field: FieldReader): Deletion {
  let key = '';
  let givenEnd = '';
  let readsPrevious = false;
  for (const end = field.enter(); field.next(end);)
    if (field.number === DeleteRangeRequest.key) key = readKey(field);
    else if (field.number === DeleteRangeRequest.rangeEnd) givenEnd = field.readText();
    else if (field.number === DeleteRangeRequest.prevKv) readsPrevious = true;
  return { kind: 'delete', key, end: requestedRange(key, givenEnd).end, readsPrevious };
}

function decodeRead(field: FieldReader): Read {
  let key = '';
  let givenEnd = '';
  let revision = 0;
  for (const end = field.enter(); field.next(end);)
    if (field.number === RangeRequest.key) key = readKey(field);
    else if (field.number === RangeRequest.rangeEnd) givenEnd = field.readText();
    else if (field.number === RangeRequest.revision) revision = field.readInteger();
  return { kind: 'read', key, end: requestedRange(key, givenEnd).end, revision };
}

/** An operand that does not belong to the target counts as missing (etcd: compareKV). */
function decodeComparison(field: FieldReader): Comparison {
  let result = 0;
  let target = 0;
  let key = '';
  let givenEnd = '';
  let operand: Comparison['operand'];
  for (const end = field.enter(); field.next(end);)
    if (field.number === Compare.result) result = field.readInteger();
    else if (field.number === Compare.target) target = field.readInteger();
    else if (field.number === Compare.key) key = readKey(field);
    else if (field.number === Compare.rangeEnd) givenEnd = field.readText();
    else if (field.number === Compare.version + target) operand = readOperand(field, comparisonTargets[target]);
  return {
    key,
    end: requestedRange(key, givenEnd).end,
    hasEnd: givenEnd !== '',
    result: comparisonResults[result],
    target: comparisonTargets[target],
    operand,
  };
}

function readOperand(field: FieldReader, target: Comparison['target']): Comparison['operand'] {
  if (target === 'value') return field.readBytes();
  return target === 'lease' ? field.readId() : field.readInteger();
}

/** etcd keeps the clients' keys of the v2 API below `/1`. */
function decodeV2Request(fields: RawFields): DecodedRequest {
  const path = readText(fields, Request.path);
  return { kind: 'v2', writes: path.startsWith('/1/') ? listV2Writes(fields, path.slice('/1'.length)) : [] };
}

function listV2Writes(fields: RawFields, key: string): readonly Write[] {
  const method = readText(fields, Request.method);
  const own = requestedRange(key);
  const below = prefixRange(`${key}/`);
  if (method === 'DELETE') {
    const ranges = fields[Request.recursive] ? [own, below] : [own];
    return ranges.map((range) => ({ kind: 'delete', ...range, readsPrevious: false }));
  }
  if (method !== 'PUT' && method !== 'POST') return [];
  // POST creates a key in a directory, and etcd chooses its name.
  const range = method === 'PUT' ? own : below;
  return [{ kind: 'put', ...range, value: bytesIn(fields, Request.val), lease: noLease, readsPrevious: false }];
}
