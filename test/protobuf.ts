import { field, type Message } from '#storage/protobuf/wire.ts';

/** Encodes a message with the field numbers 1, 2, 3 and so on, independent of the product's tables; null: omitted. */
export function message(fields: readonly (number | bigint | Buffer | null)[]): Buffer {
  return Buffer.concat(fields.flatMap((value, at) => (value === null ? [] : [field(at + 1, value)])));
}

/** Returns an answer without the fields that the product's table lacks, as its decoder would skip them. */
export function knownFields(of: Message, answer: object): Record<string, unknown> {
  const known = Object.entries(answer).filter(([name, value]) => name in of && value != null);
  const cleaned = (inner: Message | undefined, value: unknown): unknown => {
    if (Array.isArray(value)) return value.map((one) => cleaned(inner, one));
    return inner === undefined ? value : knownFields(inner, value as object);
  };
  return Object.fromEntries(known.map(([name, value]) => [name, cleaned(of[name]?.of, value)]));
}
