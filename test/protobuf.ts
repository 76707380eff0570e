import { field } from '#etcd/formats/protobuf.ts';

/** Encodes a message with the field numbers 1, 2, 3 and so on, independent of the product's tables; null: omitted. */
export function message(fields: readonly (number | bigint | Buffer | null)[]): Buffer {
  return Buffer.concat(fields.flatMap((value, at) => (value === null ? [] : [field(at + 1, value)])));
}
