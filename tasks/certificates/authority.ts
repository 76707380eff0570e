/**
 * The cluster's certificate authority. Its private key never leaves KMS. Its certificate is in a partition of the
 * record's table that only the signer can write.
 */
import type { CertificateAuthority } from '#model/record/authorityRecord.ts';
import { replaceAuthority } from '../aws/authorityRecord.ts';
import { type AuthorityKey, chooseIssuing, type KnownAuthority } from './decide/authority.ts';
import { newAuthority, readAuthorities, selectUnexpired } from './knownAuthorities.ts';

export interface Authority {
  /** PEM of the issuing certificate. `keyArn` is its key. */
  readonly certificate: string;
  readonly keyArn: string;
  /** PEM of all trusted CA certificates, the issuing one first. */
  readonly trusted: readonly string[];
  /** ARNs of the keys of the trusted certificates. */
  readonly trustedKeys: readonly string[];
}

export interface AuthorityOptions {
  readonly cluster: string;
  /** Oldest first. A new cluster uses the newest key. */
  readonly keys: readonly AuthorityKey[];
  /** Lifetime of the certificates that the authority signs. */
  readonly days: number;
}

/** Number of attempts to write the record, which other executions may change at the same time. */
export const mostTries = 5;

/** Returns the certificate authority. Creates its certificate if there is none, or if it expires too soon. */
export async function openAuthority({ cluster, keys, days }: AuthorityOptions): Promise<Authority> {
  for (let attempt = 0; attempt < mostTries; attempt++) {
    const { record, known } = await readAuthorities(keys);
    const nowMs = Date.now();
    const found = chooseIssuing(known, keys, nowMs, days);
    if ('use' in found) return toAuthority(found.use, selectUnexpired(known, nowMs));
    const made = await newAuthority(cluster, found.make);
    await replaceAuthority(record, [made, ...selectUnexpired(known, nowMs).map(asRecorded)]);
  }
  throw new Error(
    `the CA's item in the DynamoDB table changed during each of ${mostTries} attempts to write it: try again`,
  );
}

export function asRecorded({ certificate, keyArn, generation, madeAt }: CertificateAuthority): CertificateAuthority {
  return { certificate, keyArn, generation, madeAt };
}

function toAuthority(issuer: KnownAuthority, known: readonly KnownAuthority[]): Authority {
  const trusted = [issuer, ...known.filter((one) => one !== issuer)];
  return {
    certificate: issuer.certificate,
    keyArn: issuer.keyArn,
    trusted: trusted.map(({ certificate }) => certificate),
    trustedKeys: [...new Set(trusted.map(({ keyArn }) => keyArn))],
  };
}
