/** The size of an item as DynamoDB counts it (its guide: DynamoDB item sizes and formats). Pure. */

/** DynamoDB guide: Constraints in Amazon DynamoDB. */
export const mostItemBytes = 400 * 1024;

/** A list or a map takes 3 bytes, and each of its elements 1 more. */
const overheadBytes = { collection: 3, element: 1 };

/** Returns the bytes of a JSON value. For a whole item, that is a few more than DynamoDB counts. */
export function measureStoredBytes(value: unknown): number {
  if (typeof value === 'string') return Buffer.byteLength(value);
  if (typeof value === 'number') return Math.ceil(String(value).length / 2) + 2;
  if (typeof value !== 'object' || value === null) return 1;
  let bytes = overheadBytes.collection;
  for (const [name, element] of Object.entries(value)) {
    if (element === undefined) continue;
    const nameBytes = Array.isArray(value) ? 0 : Buffer.byteLength(name);
    bytes += overheadBytes.element + nameBytes + measureStoredBytes(element);
  }
  return bytes;
}
