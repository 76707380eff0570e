/** Reads what a renewal keeps of a client's files. */
import { createPrivateKey, type KeyObject, X509Certificate } from 'node:crypto';
import { existsSync } from 'node:fs';
import { clientDaysRefusal } from '../../../tasks/certificates/decide/clientCertificate.ts';
import { readSmallFile, readSmallFileIfThere } from '../../package/smallFile.ts';
import { refusal } from '../shared/options.ts';

/** @throws Fault `InvalidInput` if the file is missing, or has no key that the signer accepts */
export function keptKey(file: string): KeyObject {
  // A new key in a mistyped folder would end the alarm, while the client keeps its old certificate.
  if (!existsSync(file))
    throw refusal(`--renew: ${file} does not exist; check --out and the name, or omit --renew to create a key`);
  const pem = readSmallFile(file);
  const key = parsed(() => createPrivateKey(pem));
  if (key?.asymmetricKeyDetails?.namedCurve === 'prime256v1') return key;
  throw refusal(`--renew: ${file} is not a private key on P-256 without a passphrase; move it, and omit --renew`);
}

interface KeptProperties {
  readonly days?: number;
  readonly gateway?: boolean;
  /** Absent if the certificate is for another key. */
  readonly serial?: string;
}

/** Returns the lifetime and the kind of a certificate, or nothing if it is missing or damaged. */
export function keptProperties(file: string, key: KeyObject): KeptProperties {
  const pem = readSmallFileIfThere(file) ?? '';
  const certificate = parsed(() => new X509Certificate(pem));
  if (certificate === null) return {};
  const days = Math.round((Date.parse(certificate.validTo) - Date.parse(certificate.validFrom)) / 86_400_000);
  return {
    ...(clientDaysRefusal(days) === null && { days }),
    gateway: !hasCommonName(certificate),
    ...(certificate.checkPrivateKey(key) && { serial: certificate.serialNumber }),
  };
}

function hasCommonName({ subject = '' }: X509Certificate): boolean {
  return /^CN=/m.test(subject);
}

/**
 * Without `--renew`, no option has named the files in the folder. Adding the cluster's CA to the ca.crt of another
 * program would be no better than replacing it: that program would then trust the cluster's clients.
 * @param isOwn whether an authority with this name belongs to the cluster
 * @throws Fault `InvalidInput` if a file has content, but no certificate from such an authority
 */
export function refuseForeignFiles(files: readonly string[], isOwn: (issuer: string) => boolean): void {
  const isForeign = (file: string) =>
    (readSmallFileIfThere(file) ?? '').trim() !== '' && !certificatesIn(file).some((pem) => isOwn(issuerOf(pem) ?? ''));
  const foreign = files.find(isForeign);
  if (foreign !== undefined)
    throw refusal(
      `--out: ${foreign} exists, and is not from this cluster. No file was changed; move it, or choose another folder`,
    );
}

/**
 * Returns the new content of a CA file; null if it has the right authorities, whose order does not matter to TLS. What
 * the operator has added stays, such as the CA of an adopted cluster. Damaged certificates go, since TLS rejects the file.
 * @param trusted PEM of the cluster's CA certificates
 */
export function withAuthorities(file: string, trusted: readonly string[]): string | null {
  const own = trusted.map(issuerOf);
  const isReplaced = (pem: string) => [null, ...own].includes(issuerOf(pem));
  const present = certificatesIn(file).filter(isReplaced);
  if (present.toSorted().join('') === trusted.toSorted().join('')) return null;
  const added = (readSmallFileIfThere(file) ?? '').replaceAll(certificateBlock, (pem) => (isReplaced(pem) ? '' : pem));
  return `${trusted.join('')}${added}`;
}

/** The authorities of a cluster differ only in the number at the end of their names (`authorityContents`). */
export function issuerOf(pem: string): string | null {
  return parsed(() => new X509Certificate(pem).issuer.replace(/ \d+$/, ''));
}

/** Also one that is cut short. */
const certificateBlock = /-----BEGIN CERTIFICATE-----[^-]*(-----END CERTIFICATE-----\r?\n?)?/g;

function certificatesIn(file: string): readonly string[] {
  return (readSmallFileIfThere(file)?.match(certificateBlock) ?? []).map((pem) => `${pem.trimEnd()}\n`);
}

function parsed<T>(parse: () => T): T | null {
  try {
    return parse();
  } catch {
    return null;
  }
}
