/**
 * Creates X.509 certificates (RFC 5280) for P-256 keys. They are signed with ECDSA and SHA-256, by KMS or by a key of a
 * test.
 */
import { webcrypto } from 'node:crypto';
import type { CertificateContents } from './decide/certificateContents.ts';
import {
  AsnEcSignatureFormatter,
  AuthorityKeyIdentifierExtension,
  BasicConstraintsExtension,
  ExtendedKeyUsage,
  ExtendedKeyUsageExtension,
  type Extension,
  KeyUsageFlags,
  KeyUsagesExtension,
  Name,
  PublicKey,
  SubjectAlternativeNameExtension,
  SubjectKeyIdentifierExtension,
  X509Certificate,
  X509CertificateGenerator,
} from './library.ts';

/**
 * Signs a message.
 * @returns DER of the `Ecdsa-Sig-Value` (RFC 3279, 2.2.3) of the SHA-256 of the message
 */
export type Sign = (message: Uint8Array) => Promise<Uint8Array>;

export interface Made {
  readonly pem: string;
  /** Hex. */
  readonly serial: string;
  /** ISO 8601 */
  readonly notBefore: string;
  /** ISO 8601 */
  readonly notAfter: string;
}

const crypto = webcrypto as typeof globalThis.crypto;
const ecdsa = { name: 'ECDSA', namedCurve: 'P-256', hash: 'SHA-256' } as const;

/**
 * Creates a certificate.
 * @param publicKey SubjectPublicKeyInfo, DER
 * @param issuer PEM of the CA certificate, or null for a self-signed CA certificate
 * @param sign signs with the issuer's key
 */
export async function makeCertificate(
  contents: CertificateContents,
  publicKey: Uint8Array,
  issuer: string | null,
  sign: Sign,
): Promise<Made> {
  const { commonName, unit } = contents;
  const subject = new Name([...(unit ? [{ OU: [unit] }] : []), ...(commonName === null ? [] : [{ CN: [commonName] }])]);
  const authority = issuer === null ? null : new X509Certificate(issuer);
  const key = new PublicKey(Uint8Array.from(publicKey));
  const made = await X509CertificateGenerator.create(
    {
      serialNumber: randomSerial(),
      subject,
      issuer: authority?.subjectName ?? subject,
      notBefore: new Date(contents.notBeforeMs),
      notAfter: new Date(contents.notAfterMs),
      publicKey: key,
      signingKey: { algorithm: ecdsa, type: 'private', extractable: false, usages: ['sign'] },
      signingAlgorithm: ecdsa,
      extensions: await buildExtensions(contents, key, authority),
    },
    signingCrypto(sign),
  );
  return {
    pem: `${made.toString('pem').trim()}\n`,
    serial: made.serialNumber,
    notBefore: made.notBefore.toISOString(),
    notAfter: made.notAfter.toISOString(),
  };
}

async function buildExtensions(
  { ca, commonName, dnsNames, addresses, extendedKeyUsage }: CertificateContents,
  publicKey: PublicKey,
  authority: X509Certificate | null,
): Promise<Extension[]> {
  const own = await SubjectKeyIdentifierExtension.create(publicKey, false, crypto);
  const alternatives = [
    ...dnsNames.map((value) => ({ type: 'dns', value }) as const),
    ...addresses.map((value) => ({ type: 'ip', value }) as const),
  ];
  const usages = ca ? KeyUsageFlags.keyCertSign | KeyUsageFlags.cRLSign : KeyUsageFlags.digitalSignature;
  return [
    // Path length 0: the CA cannot sign other CA certificates.
    new BasicConstraintsExtension(ca, ca ? 0 : undefined, true),
    new KeyUsagesExtension(usages, true),
    ...(extendedKeyUsage.length > 0
      ? [new ExtendedKeyUsageExtension(extendedKeyUsage.map((usage) => ExtendedKeyUsage[usage]))]
      : []),
    // The extension is critical if the subject is empty (RFC 5280, 4.2.1.6).
    ...(alternatives.length > 0 ? [new SubjectAlternativeNameExtension(alternatives, commonName === null)] : []),
    own,
    ...(authority === null ? [] : [await AuthorityKeyIdentifierExtension.create(authority.publicKey, false, crypto)]),
  ];
}

const serialBytes = 16;

/** Returns 128 random bits. The generator adds a zero byte if the number would be negative. */
function randomSerial(): string {
  return Buffer.from(crypto.getRandomValues(new Uint8Array(serialBytes))).toString('hex');
}

/** Adapts `sign` to the generator, which expects signatures in the format of WebCrypto. */
function signingCrypto(sign: Sign): typeof crypto {
  const subtle = {
    sign: async (_algorithm: unknown, _key: unknown, message: ArrayBuffer) =>
      new AsnEcSignatureFormatter().toWebSignature(ecdsa, Uint8Array.from(await sign(new Uint8Array(message)))),
  };
  return { ...crypto, subtle: subtle as unknown as typeof crypto.subtle };
}
