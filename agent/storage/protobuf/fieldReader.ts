/**
 * Walks through the fields of a message of Protocol Buffers (protobuf.dev: Encoding). Unlike `fieldsOf`, it decodes a
 * value only on request, and makes no object for an inner message: a replay reads 25 fields of millions of entries.
 */

const wireTypes = { varint: 0, fixed64: 1, withLength: 2, fixed32: 5 } as const;
/** Seven bytes of a varint have 49 bits, which a number holds exactly. */
const exactVarintBytes = 7;

export class FieldReader {
  /** The number of the current field. */
  number = 0;
  readonly #bytes: Buffer;
  /** The value of the current field lies from `#start` to before `#end`. */
  #start = 0;
  #end: number;

  /** At first, all bytes count as the value of a field, so that `enter` begins the outermost message. */
  constructor(bytes: Buffer) {
    this.#bytes = bytes;
    this.#end = bytes.length;
  }

  /** Moves before the first field of the message that is the current value. Returns its end, for `next`. */
  enter(): number {
    const messageEnd = this.#end;
    this.#end = this.#start;
    return messageEnd;
  }

  /**
   * Moves to the next field. Returns false at the end of the message, where the outer message continues.
   * @throws RangeError if the bytes are not a message
   */
  next(messageEnd: number): boolean {
    if (this.#end === messageEnd) return false;
    const tag = this.#takeVarint();
    const wireType = tag & 7;
    const length = wireType === wireTypes.withLength ? this.#takeVarint() : this.#measureValue(wireType);
    this.number = tag >>> 3;
    this.#start = this.#end;
    this.#end += length;
    if (this.#end > messageEnd) throw new RangeError('the message is truncated');
    return true;
  }

  /** Reads an int64, a bool or an enum. */
  readInteger(): number {
    if (this.#end - this.#start > exactVarintBytes) return Number(BigInt.asIntN(64, this.readId()));
    let value = 0;
    for (let at = this.#end - 1; at >= this.#start; at--) value = value * 128 + ((this.#bytes[at] as number) & 127);
    return value;
  }

  /** Reads all 64 bits of a number, without a sign. */
  readId(): bigint {
    let value = 0n;
    for (let at = this.#end - 1; at >= this.#start; at--)
      value = (value << 7n) | BigInt((this.#bytes[at] as number) & 127);
    return BigInt.asUintN(64, value);
  }

  readBytes(): Buffer {
    return this.#bytes.subarray(this.#start, this.#end);
  }

  /**
   * Reads a string with one character for each byte.
   * @param likely is returned if it has these bytes, which takes less time than a new string
   */
  readText(likely = ''): string {
    const bytes = this.#bytes;
    const start = this.#start;
    if (likely.length !== this.#end - start) return bytes.toString('latin1', start, this.#end);
    // Keys differ at their end.
    for (let at = likely.length - 1; at >= 0; at--)
      if (bytes[start + at] !== likely.charCodeAt(at)) return bytes.toString('latin1', start, this.#end);
    return likely;
  }

  #takeVarint(): number {
    let byte = this.#bytes[this.#end++] as number;
    let value = byte & 127;
    for (let factor = 128; byte > 127; factor *= 128) {
      byte = this.#bytes[this.#end++] as number;
      value += (byte & 127) * factor;
    }
    return value;
  }

  /** Returns the bytes of a value that does not begin with its length. */
  #measureValue(wireType: number): number {
    if (wireType === wireTypes.fixed64) return 8;
    if (wireType === wireTypes.fixed32) return 4;
    if (wireType !== wireTypes.varint) throw new RangeError(`the message has a field of the wire type ${wireType}`);
    let length = 1;
    while ((this.#bytes[this.#end + length - 1] as number) > 127) length++;
    return length;
  }
}
