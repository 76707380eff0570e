/**
 * Encodes a certificate revocation list (RFC 5280, section 5.1) for etcd's `--client-crl-file`. The library with which
 * the signer encodes certificates is not part of the agent, whose memory is limited.
 */

/** The tags of X.690. */
const tags = { integer: 0x02, bitString: 0x03, identifier: 0x06, utcTime: 0x17, sequence: 0x30 } as const;

function encode(tag: number, ...contents: readonly Buffer[]): Buffer {
  const content = Buffer.concat(contents);
  const digits = toBytes(content.length.toString(16));
  const length = content.length < 0x80 ? digits : Buffer.concat([Buffer.of(0x80 + digits.length), digits]);
  return Buffer.concat([Buffer.of(tag), length, content]);
}

const toBytes = (hex: string): Buffer => Buffer.from(hex.padStart(hex.length + (hex.length % 2), '0'), 'hex');

/** DER wants the shortest form, and a first bit of 1 would make the number negative. */
function encodePositive(hex: string): Buffer {
  const bytes = toBytes(BigInt(`0x${hex}`).toString(16));
  return encode(tags.integer, ...(bytes.readUInt8() >= 0x80 ? [Buffer.of(0)] : []), bytes);
}

/** 1.2.840.10045.4.3.2 (RFC 5758). */
const ecdsaWithSha256 = encode(tags.sequence, encode(tags.identifier, toBytes('2a8648ce3d040302')));
const anyTime = encode(tags.utcTime, Buffer.from('700101000000Z'));

/**
 * Returns the list as DER of version 2, the only form that etcd 3.6 and later read. etcd compares only the serials
 * (client/pkg/transport/listener_tls.go: checkCRL), so the list has no issuer and no real signature.
 * The same serials give the same bytes.
 * @param serials hex
 */
export function encodeRevocationList(serials: readonly string[]): Buffer {
  const entries = Buffer.concat(serials.map((serial) => encode(tags.sequence, encodePositive(serial), anyTime)));
  const versionTwo = encodePositive('1');
  const issuer = encode(tags.sequence);
  const revoked = serials.length === 0 ? [] : [encode(tags.sequence, entries)];
  const list = encode(tags.sequence, versionTwo, ecdsaWithSha256, issuer, anyTime, ...revoked);
  const signature = encode(tags.sequence, encodePositive('1'), encodePositive('1'));
  return encode(tags.sequence, list, ecdsaWithSha256, encode(tags.bitString, Buffer.of(0), signature));
}

/** Returns false for a file that is empty, cut short or zeroed, as after a power cut. */
export function isWholeList(list: Buffer): boolean {
  const digitsOfLength = Math.max(0, (list[1] ?? 0) - 0x80);
  return encode(tags.sequence, list.subarray(2 + digitsOfLength)).equals(list);
}
