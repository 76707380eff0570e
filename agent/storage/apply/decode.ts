/** Decodes the entries of etcd's log (etcd: api/etcdserverpb/{raft_internal,rpc,etcdserver}.proto). */

import { FieldReader } from '../protobuf/fieldReader.ts';
import { bytesIn, fieldsOf, type RawFields } from '../protobuf/wire.ts';
import { v2RequestIn } from '../wal/entries.ts';
import { ofEntry } from '../wal/records.ts';
import {
  type Comparison,
  comparisonResults,
  comparisonTargets,
  type Deletion,
  leaseText,
  noLease,
  type Operation,
  ofRequest,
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
export type Request =
  | { readonly kind: 'keys'; readonly sender: Sender; readonly operation: Operation }
  | { readonly kind: 'other'; readonly sender: Sender; readonly fields: RawFields }
  | { readonly kind: 'v2'; readonly writes: readonly Write[] };

const ofHeader = { username: 2, authRevision: 3 } as const;
const ofOperation = { read: 1, put: 2, deletion: 3, transaction: 4 } as const;
const ofPut = { key: 1, value: 2, lease: 3, previous: 4, ignoreValue: 5, ignoreLease: 6 } as const;
/** RangeRequest and DeleteRangeRequest. */
const ofRange = { key: 1, end: 2, previous: 3, revision: 4 } as const;
const ofTransaction = { comparison: 1, success: 2, failure: 3 } as const;
/** The operands follow in the order of `comparisonTargets`. */
const ofComparison = { result: 1, target: 2, key: 3, operands: 4, end: 64 } as const;
const ofV2 = { method: 2, path: 3, value: 4, recursive: 12 } as const;

const noBytes: Buffer = Buffer.alloc(0);
const noSender: Sender = { client: '', authRevision: 0 };

/** A transaction names its key several times, and a client sends many requests. These strings are used again. */
const latest = { key: '', client: '' };

/**
 * Returns null for an entry without a request: a change of the members, or the first entry of a leader.
 * @throws RangeError if the bytes are not an entry
 */
export function decodeEntry(entry: Buffer): Request | null {
  const field = new FieldReader(entry);
  for (const end = field.enter(); field.next(end); ) {
    if (field.number === ofEntry.type && field.readInteger() !== 0) return null;
    if (field.number === ofEntry.data) return decodeRequest(field, entry);
  }
  return null;
}

function decodeRequest(field: FieldReader, entry: Buffer): Request {
  let sender = noSender;
  let operation: Operation | null = null;
  for (const end = field.enter(); field.next(end); ) {
    if (field.number === ofRequest.v2) return decodeV2Request(v2RequestIn(readRequestFields(entry)));
    if (field.number === ofRequest.put) operation = decodePut(field);
    else if (field.number === ofRequest.deletion) operation = decodeDeletion(field);
    else if (field.number === ofRequest.transaction) operation = decodeTransaction(field);
    else if (field.number === ofRequest.header) sender = decodeSender(field);
  }
  if (operation === null) return { kind: 'other', sender, fields: readRequestFields(entry) };
  return { kind: 'keys', sender, operation };
}

/** For the rarer requests, whose speed matters less. */
const readRequestFields = (entry: Buffer) => readMessage(fieldsOf(entry), ofEntry.data);

function decodeSender(field: FieldReader): Sender {
  let client = '';
  let authRevision = 0;
  for (const end = field.enter(); field.next(end); )
    if (field.number === ofHeader.username) client = field.readText(latest.client);
    else if (field.number === ofHeader.authRevision) authRevision = field.readInteger();
  latest.client = client;
  return { client, authRevision };
}

function readKey(field: FieldReader): string {
  latest.key = field.readText(latest.key);
  return latest.key;
}

function decodeTransaction(field: FieldReader): Transaction {
  const transaction: Transaction = { kind: 'transaction', comparisons: [], success: [], failure: [] };
  for (const end = field.enter(); field.next(end); )
    if (field.number === ofTransaction.comparison) transaction.comparisons.push(decodeComparison(field));
    else if (field.number === ofTransaction.success) addOperation(field, transaction.success);
    else if (field.number === ofTransaction.failure) addOperation(field, transaction.failure);
  return transaction;
}

function addOperation(field: FieldReader, branch: Operation[]): void {
  for (const end = field.enter(); field.next(end); )
    if (field.number === ofOperation.read) branch.push(decodeRead(field));
    else if (field.number === ofOperation.put) branch.push(decodePut(field));
    else if (field.number === ofOperation.deletion) branch.push(decodeDeletion(field));
    else if (field.number === ofOperation.transaction) branch.push(decodeTransaction(field));
}

/** etcd writes the fields in the order of their numbers, and omits a bool that is false. */
function decodePut(field: FieldReader): Put {
  let key = '';
  let value: Buffer | null = noBytes;
  let lease: string | null = noLease;
  let readsPrevious = false;
  for (const end = field.enter(); field.next(end); )
    if (field.number === ofPut.key) key = readKey(field);
    else if (field.number === ofPut.value) value = field.readBytes();
    else if (field.number === ofPut.lease) lease = leaseText(field.readId());
    else if (field.number === ofPut.previous) readsPrevious = true;
    else if (field.number === ofPut.ignoreValue) value = null;
    else if (field.number === ofPut.ignoreLease) lease = null;
  return { kind: 'put', key, end: requestedRange(key).end, value, lease, readsPrevious };
}

function decodeDeletion(field: FieldReader): Deletion {
  let key = '';
  let givenEnd = '';
  let readsPrevious = false;
  for (const end = field.enter(); field.next(end); )
    if (field.number === ofRange.key) key = readKey(field);
    else if (field.number === ofRange.end) givenEnd = field.readText();
    else if (field.number === ofRange.previous) readsPrevious = true;
  return { kind: 'delete', key, end: requestedRange(key, givenEnd).end, readsPrevious };
}

function decodeRead(field: FieldReader): Read {
  let key = '';
  let givenEnd = '';
  let revision = 0;
  for (const end = field.enter(); field.next(end); )
    if (field.number === ofRange.key) key = readKey(field);
    else if (field.number === ofRange.end) givenEnd = field.readText();
    else if (field.number === ofRange.revision) revision = field.readInteger();
  return { kind: 'read', key, end: requestedRange(key, givenEnd).end, revision };
}

/** An operand that does not belong to the target counts as missing (etcd: compareKV). */
function decodeComparison(field: FieldReader): Comparison {
  let result = 0;
  let target = 0;
  let key = '';
  let givenEnd = '';
  let operand: Comparison['operand'];
  for (const end = field.enter(); field.next(end); )
    if (field.number === ofComparison.result) result = field.readInteger();
    else if (field.number === ofComparison.target) target = field.readInteger();
    else if (field.number === ofComparison.key) key = readKey(field);
    else if (field.number === ofComparison.end) givenEnd = field.readText();
    else if (field.number === ofComparison.operands + target) operand = readOperand(field, comparisonTargets[target]);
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
function decodeV2Request(fields: RawFields): Request {
  const path = readText(fields, ofV2.path);
  return { kind: 'v2', writes: path.startsWith('/1/') ? listV2Writes(fields, path.slice('/1'.length)) : [] };
}

function listV2Writes(fields: RawFields, key: string): readonly Write[] {
  const method = readText(fields, ofV2.method);
  const own = requestedRange(key);
  const below = prefixRange(`${key}/`);
  if (method === 'DELETE') {
    const ranges = fields[ofV2.recursive] ? [own, below] : [own];
    return ranges.map((range) => ({ kind: 'delete', ...range, readsPrevious: false }));
  }
  if (method !== 'PUT' && method !== 'POST') return [];
  // POST creates a key in a directory, and etcd chooses its name.
  const range = method === 'PUT' ? own : below;
  return [{ kind: 'put', ...range, value: bytesIn(fields, ofV2.value), lease: noLease, readsPrevious: false }];
}
