/**
 * The requests in etcd's log. Keys and names are strings with one character for each byte, which sort as etcd sorts
 * keys. Pure.
 */
import { bytesIn, fieldsOf, idIn, type RawFields } from '../protobuf/wire.ts';

/** From `key` to before `end`. */
export interface Range {
  readonly key: string;
  readonly end: string;
}

export interface Put extends Range {
  readonly kind: 'put';
  /** Null: the key keeps its value, or its lease. */
  readonly value: Buffer | null;
  readonly lease: string | null;
  readonly readsPrevious: boolean;
}

export interface Deletion extends Range {
  readonly kind: 'delete';
  readonly readsPrevious: boolean;
}

export interface Read extends Range {
  readonly kind: 'read';
  /** 0: the newest. */
  readonly revision: number;
}

export interface Comparison extends Range {
  /** False: it compares only `key`. */
  readonly hasEnd: boolean;
  readonly result: (typeof comparisonResults)[number] | undefined;
  readonly target: (typeof comparisonTargets)[number] | undefined;
  /** Bytes for a value, a bigint for a lease, and otherwise a number. */
  readonly operand: Buffer | bigint | number | undefined;
}

export interface Transaction {
  readonly kind: 'transaction';
  readonly comparisons: Comparison[];
  readonly success: Operation[];
  readonly failure: Operation[];
}

export type Write = Put | Deletion;
export type Operation = Write | Read | Transaction;

export interface Sender {
  /** Empty if the entry has no name. */
  readonly client: string;
  readonly authRevision: number;
}

/** In the order of etcd's enums. */
export const comparisonResults = ['equal', 'greater', 'less', 'notEqual'] as const;
export const comparisonTargets = ['version', 'created', 'modified', 'value', 'lease'] as const;

/** Sorts after all keys. */
const afterAll = '\u0100';
export const noLease = '0'.repeat(16);

export const readText = (fields: RawFields, number: number) =>
  fields[number] === undefined ? '' : bytesIn(fields, number).toString('latin1');
export const readMessage = (fields: RawFields, number: number) => fieldsOf(bytesIn(fields, number));
/** Returns 16 hex digits, as etcdctl prints a lease. */
export const leaseText = (id: bigint) => id.toString(16).padStart(16, '0');
export const readLease = (fields: RawFields, number: number) =>
  fields[number] ? leaseText(idIn(fields, number)) : noLease;
export const readSigned = (fields: RawFields, number: number) => Number(BigInt.asIntN(64, idIn(fields, number)));

/** @param end as in a request: empty for one key, and a zero byte for all keys from `key` on */
export function requestedRange(key: string, end = ''): Range {
  return { key, end: end === '' ? `${key}\0` : end === '\0' ? afterAll : end };
}

export function prefixRange(key: string): Range {
  let last = key.length - 1;
  while (key[last] === '\xff') last--;
  return { key, end: last < 0 ? afterAll : key.slice(0, last) + String.fromCharCode(key.charCodeAt(last) + 1) };
}

export const isOneKey = ({ key, end }: Range) =>
  end.length === key.length + 1 && end.charCodeAt(key.length) === 0 && end.startsWith(key);
export const overlap = (one: Range, other: Range) => one.key < other.end && other.key < one.end;

/** Returns the puts and deletions of all branches. */
export function listWrites(operation: Operation): readonly Write[] {
  if (operation.kind === 'transaction') return [...operation.success, ...operation.failure].flatMap(listWrites);
  return operation.kind === 'read' ? [] : [operation];
}
