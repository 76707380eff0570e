/**
 * The part of Protocol Buffers that etcd's messages need (protobuf.dev: Encoding). `fieldsOf` and `messageOf`
 * read and write the wire format. They copy nothing, which the entries of the log need. On top of them, `decode` and
 * `encode` follow the JSON mapping: 64-bit numbers as decimal strings, bytes in base64, default values omitted. Pure.
 */

export type Message = Readonly<Record<string, Field>>;

export interface Field {
  readonly number: number;
  /** `signed` is an int64 that can be negative. */
  readonly kind: 'integer' | 'signed' | 'bool' | 'string' | 'bytes' | 'message' | 'enum';
  readonly repeated?: true;
  /** Fields of a message. */
  readonly of?: Message;
  /** Names of an enum, by number. */
  readonly names?: readonly string[];
}

type Value = Readonly<Record<string, unknown>>;

/** @throws RangeError for an unknown field */
export function encode(of: Message, value: Value): Buffer {
  const parts = Object.entries(value).flatMap(([name, given]) => {
    const known = of[name];
    if (known === undefined) throw new RangeError(`the message has no field ${name}`);
    return (Array.isArray(given) ? given : [given]).map((one) => field(known.number, rawOf(known, one)));
  });
  return Buffer.concat(parts);
}

function rawOf({ kind, of = {}, names = [] }: Field, value: unknown): Raw {
  if (kind === 'message') return encode(of, value as Value);
  if (kind === 'string' || kind === 'bytes') return Buffer.from(String(value), kind === 'bytes' ? 'base64' : 'utf8');
  return BigInt(kind === 'enum' ? names.indexOf(String(value)) : (value as number));
}

/** Skips unknown fields. Throws RangeError if the bytes are not a message. */
export function decode(of: Message, bytes: Buffer): Record<string, unknown> {
  const byNumber = new Map(Object.entries(of).map(([name, known]) => [known.number, { name, known }]));
  const value: Record<string, unknown> = {};
  fieldsOf(bytes, (number, raw) => {
    const { name = '', known } = byNumber.get(number) ?? {};
    if (known === undefined) return;
    const one = valueIn(known, raw);
    value[name] = known.repeated ? [...((value[name] as unknown[] | undefined) ?? []), one] : one;
  });
  return value;
}

function valueIn({ kind, of = {}, names }: Field, raw: Raw): unknown {
  if (typeof raw !== 'object') {
    if (kind === 'bool') return raw !== 0;
    if (kind === 'signed') return String(BigInt.asIntN(64, BigInt(raw)));
    return kind === 'enum' ? (names?.[Number(raw)] ?? Number(raw)) : String(raw);
  }
  return kind === 'message' ? decode(of, raw) : raw.toString(kind === 'bytes' ? 'base64' : 'utf8');
}

/** A value on the wire. A number above 2^53, such as an id, is a bigint. */
type Raw = number | bigint | Buffer;
/** Values by field number. */
export type RawFields = readonly (Raw | undefined)[];

/** Lengths of the wire types with 64 and 32 bits. Type 0 is a varint, and type 2 begins with its length. */
const fixedBytes: Readonly<Record<number, number>> = { 1: 8, 5: 4 };

/**
 * Returns the last value of each field.
 * @param each gets every value, also those of a repeated field
 * @throws RangeError if the bytes are not a message
 */
export function fieldsOf(bytes: Buffer, each?: (number: number, value: Raw) => void): RawFields {
  const fields: (Raw | undefined)[] = [];
  for (let at = 0; at < bytes.length;) {
    // Most numbers have one byte. Instances that release 1.0 booted interpret this code, and a call is costly there.
    let tag = bytes[at++] as number;
    if (tag > 127) [tag, at] = [Number(readVarint(bytes, at - 1)), afterVarint];
    const wire = tag & 7;
    let value: Raw | undefined = wire === 0 || wire === 2 ? bytes[at++] : fixedLength(wire);
    if (value === undefined || value > 127) [value, at] = [readVarint(bytes, at - 1), afterVarint];
    if (wire !== 0) {
      const end = at + Number(value);
      if (end > bytes.length) throw new RangeError('the message is truncated');
      value = bytes.subarray(at, end);
      at = end;
    }
    fields[tag >>> 3] = value;
    each?.(tag >>> 3, value);
  }
  return fields;
}

function fixedLength(wire: number): number {
  const length = fixedBytes[wire];
  if (length === undefined) throw new RangeError(`the message has a field of the wire type ${wire}`);
  return length;
}

/** Byte after the last number that `readVarint` has read. */
let afterVarint = 0;

function readVarint(bytes: Buffer, begin: number): number | bigint {
  let value = 0;
  for (let at = begin, factor = 1; ; factor *= 128) {
    const byte = bytes[at++];
    if (byte === undefined || at - begin > 10) throw new RangeError('a number of the message has no end');
    value += (byte & 127) * factor;
    if (byte > 127) continue;
    afterVarint = at;
    return value <= Number.MAX_SAFE_INTEGER ? value : exact(bytes.subarray(begin, at));
  }
}

function exact(bytes: Buffer): bigint {
  const value = bytes.reduceRight((sum, byte) => (sum << 7n) | BigInt(byte & 127), 0n);
  return BigInt.asUintN(64, value);
}

/**
 * Returns the number after a tag of one byte, which is the value or the length of that field, and the byte after it.
 * Unlike `fieldsOf`, it needs only the beginning of a message.
 * @returns null if another field is there, or the number has no end
 */
export function peekField(
  beginning: Buffer,
  at: number,
  number: number,
  kind: 'integer' | 'bytes',
): { readonly value: number; readonly end: number } | null {
  if (beginning[at] !== ((number << 3) | (kind === 'bytes' ? 2 : 0))) return null;
  try {
    const value = Number(readVarint(beginning, at + 1));
    return { value, end: afterVarint };
  } catch {
    return null;
  }
}

export function numberIn(fields: RawFields, number: number): number {
  return Number(fields[number] ?? 0);
}

/** Returns a number that can need all 64 bits. */
export function idIn(fields: RawFields, number: number): bigint {
  return BigInt((fields[number] as number | bigint | undefined) ?? 0);
}

const none = Buffer.alloc(0);

export function bytesIn(fields: RawFields, number: number): Buffer {
  const value = fields[number];
  return value instanceof Buffer ? value : none;
}

/** Returns each value of a repeated field of bytes, strings or messages. */
export function repeatedIn(message: Buffer, field: number): readonly Buffer[] {
  const values: Buffer[] = [];
  fieldsOf(message, (number, value) => number === field && values.push(value as Buffer));
  return values;
}

/**
 * Encodes the fields that have a value.
 * @param numbers of the fields by name, in ascending order
 */
export function messageOf<Name extends string>(
  numbers: Readonly<Record<Name, number>>,
  values: { readonly [Key in NoInfer<Name>]?: Raw | undefined },
): Buffer {
  const parts: Buffer[] = [];
  for (const name in numbers) if (values[name] !== undefined) parts.push(field(numbers[name], values[name]));
  return Buffer.concat(parts);
}

/** Encodes one field of a message. */
export function field(number: number, value: Raw): Buffer {
  const tag = number << 3;
  return typeof value === 'object'
    ? Buffer.concat([varint(tag | 2), varint(value.length), value])
    : Buffer.concat([varint(tag), varint(value)]);
}

function varint(value: number | bigint): Buffer {
  const bytes: number[] = [];
  let rest = BigInt.asUintN(64, BigInt(value));
  for (; rest > 127n; rest >>= 7n) bytes.push(Number(rest & 127n) | 128);
  return Buffer.from([...bytes, Number(rest)]);
}
