/**
 * Obtains this instance's certificates from the signer, stores them, and renews them at half of their lifetime. The
 * keys are created here once and never leave the instance. A renewed certificate therefore always matches its key,
 * whenever etcd reads the two files.
 */
import { createPrivateKey, createPublicKey, generateKeyPairSync, hash, X509Certificate } from 'node:crypto';
import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import type { TlsFiles } from '#model/process/arguments.ts';
import type { Problem } from '#model/reports/problems.ts';
import {
  type CertificateAnswer,
  type CertificateRefusal,
  type CertificateRequest,
  type CertificateUse,
  certificateUses,
  isRenewalDue,
  notRenewedProblem,
  signedKeys,
  type Validity,
} from '#model/security/certificates.ts';
import type { CertificateFiles } from '#model/security/transport.ts';
import { parseDnsNames } from '../../clients/etcd/etcdHandshake.ts';
import type { TlsIdentity } from '../../clients/http.ts';
import { createCertificateStore } from '../../host/certificateStore.ts';
import { describeError } from '../../host/errors.ts';
import { formatCertificates, parseOrNull, parsePem } from '../../host/pem.ts';
import { remembered } from '../../host/remembered.ts';
import type { AgentBasics } from '../runtime/basics.ts';

/** What connects the members with those of an adopted cluster. Both are PEM, or empty. */
export interface OldTrust {
  /** The old CA, which is trusted too. */
  readonly authorities: string;
  /** This cluster's CA, signed by the old one. It follows each certificate, so that the old cluster accepts it. */
  readonly chain: string;
}

/** Precedes the part of `OldTrust` in a file. PEM parsers skip text between two blocks (RFC 7468, section 2). */
const oldMark = '\n# adopted cluster\n';
const withOld = (own: string, old: string) => (old === '' ? own : `${own}${oldMark}${old}\n`);

export interface Certificates {
  /**
   * Renews all certificates if one is missing or past half of its lifetime, if they lack a name, or if
   * they are shorter than wanted. If the signer does not answer, certificates that are still valid are sufficient.
   *
   * @param names that the server's certificate needs: the lasting names, and the load balancer. Absent: unknown
   * @param old absent: as on disk
   * @param days the setting `certificateDays`. Absent: unknown
   * @returns whether there are new ones
   * @throws Error if none is valid and the signer returns none
   */
  ensure(names?: readonly string[], old?: OldTrust, days?: number): Promise<boolean>;
  /**
   * Requests new certificates, even if the existing ones are new.
   * @throws Error if the signer returns none
   */
  renew(): Promise<void>;
  /** Removes private keys from the certificate files, into which release 1.4 copied whole fields of the old secret. */
  removeOldKeys(): void;
  /** The files that etcd is started with. */
  readonly files: TlsFiles;
  /**
   * The agent's identity as a client of etcd, or that of its peer.
   * @throws Error before `ensure` has succeeded
   */
  identity(use?: 'client' | 'peer'): TlsIdentity;
  /** When the first certificate expires, epoch milliseconds; null if one is missing. */
  endsAtMs(): number | null;
  /** The whole validity of that certificate; 0 if one is missing. */
  lifetimeMs(): number;
  /** Reports certificates that were not renewed in time, with the cause. */
  problems(): readonly Problem[];
  /** The certificates on disk; null if one is missing. */
  onDisk(): CertificateFiles | null;
  /**
   * Serial number of the server certificate: hex, upper case.
   * @throws Error as identity
   */
  serverSerial(): string;
  /** DNS names in the server certificate; empty if it is missing. */
  serverNames(): readonly string[];
}

const callTimeoutMs = 15_000;

export function createCertificates({ identity, layout, volume, aws, clock, log }: AgentBasics): Certificates {
  const { signerArn, instanceId, address } = identity;
  const folder = layout.tls;
  const store = createCertificateStore(folder, volume);
  let failure: string | null = null;
  const getKeyPath = (use: CertificateUse) => join(folder, `${use}.key`);
  const getCertificatePath = (use: CertificateUse) => join(folder, `${use}.crt`);
  const trusted = join(folder, 'trusted.crt');
  const pair = (use: CertificateUse) => ({ certificate: getCertificatePath(use), key: getKeyPath(use) });

  const readParts = (file: string) => (store.read(file) ?? '').split(oldMark);
  const readOldPart = (file: string) => readParts(file)[1]?.trim() ?? '';
  const readOldTrust = (): OldTrust => ({
    authorities: readOldPart(trusted),
    chain: readOldPart(getCertificatePath('client')),
  });
  let wantedOld: OldTrust | undefined;

  function removeOldKeys(): void {
    for (const file of [trusted, ...certificateUses.map(getCertificatePath)]) {
      const [own = '', old = ''] = readParts(file);
      const { certificates, keys } = parsePem(old);
      if (keys.length === 0) continue;
      store.write(file, withOld(own, formatCertificates(certificates)), 0o644);
      log('a private key of the old cluster was readable, and is removed', { file }, 'error');
    }
  }

  function ensureKey(use: CertificateUse): string {
    const known = store.read(getKeyPath(use));
    if (known !== null && parseOrNull(() => createPrivateKey(known)) !== null) return known;
    const { privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
    const pem = privateKey.export({ type: 'pkcs8', format: 'pem' }).toString();
    store.write(getKeyPath(use), pem, 0o600);
    return pem;
  }

  /** Returns the certificate on disk; null if it is missing or damaged, or does not match its key. */
  function readStored(use: CertificateUse): X509Certificate | null {
    const [certificate, key] = [getCertificatePath(use), getKeyPath(use)].map(store.read);
    return parseOrNull(() => parseIfKeyMatches(certificate ?? '', key ?? ''));
  }

  /** Returns all certificates on disk, in the order of their uses; null if one is missing or damaged. */
  function readAllStored(): readonly X509Certificate[] | null {
    const found = certificateUses.flatMap((use) => readStored(use) ?? []);
    return found.length < certificateUses.length ? null : found;
  }

  const publicKeys = () => Object.fromEntries(certificateUses.map((use) => [use, derivePublicKey(ensureKey(use))]));

  async function requestCertificates(): Promise<CertificateAnswer> {
    const keys = publicKeys();
    const proof = await aws.proveIdentity(hash('sha256', signedKeys(keys)));
    const request: CertificateRequest = { keys, identity: proof };
    const answer = (await aws.invoke(signerArn, request, callTimeoutMs)) as unknown as
      | CertificateAnswer
      | CertificateRefusal;
    if ('refused' in answer)
      throw new Error(`the certificate signer rejected the request: ${answer.refused}: ${answer.why}`);
    // The certificates for the keys in memory must not replace those on a volume that has just returned.
    if (!isDeepStrictEqual(keys, publicKeys())) throw new Error('the keys have changed during the request');
    return answer;
  }

  async function renew(): Promise<void> {
    try {
      await replace();
      failure = null;
    } catch (error) {
      failure = describeError(error);
      throw error;
    }
  }

  async function replace(): Promise<void> {
    const { certificates, trusted: authorities } = await requestCertificates();
    const old = wantedOld ?? readOldTrust();
    // The trusted authorities come first: a certificate of a new authority must not be served before other members
    // trust it.
    store.write(trusted, withOld(authorities.join(''), old.authorities), 0o644);
    for (const use of certificateUses) {
      const issued = certificates[use];
      if (issued === undefined) throw new Error(`the certificate signer returned no certificate for ${use}`);
      store.write(getCertificatePath(use), withOld(issued.certificate, old.chain), 0o644);
      log('certificate', { use, serial: issued.serial, notAfter: issued.notAfter });
    }
  }

  function classifyStored(names: readonly string[] = [], days = 0): 'missing' | 'foreign' | 'ended' | 'due' | 'fresh' {
    const nowMs = clock.awsMs();
    const certificates = readAllStored();
    if (certificates === null || parseAuthorities(store.read(trusted)).length === 0) return 'missing';
    const server = certificates[certificateUses.indexOf('server')];
    // Certificates with another address came with another instance's disk.
    if (server?.checkIP(address) === undefined) return 'foreign';
    const validities = certificates.map(getValidity);
    if (validities.some(({ notAfterMs }) => nowMs >= notAfterMs)) return 'ended';
    if (names.some((name) => server.checkHost(name) === undefined)) return 'due';
    if (wantedOld !== undefined && !isDeepStrictEqual(wantedOld, readOldTrust())) return 'due';
    return validities.some((validity) => isRenewalDue(validity, nowMs, days)) ? 'due' : 'fresh';
  }

  /** Returns the validity that ends first; null if a certificate is missing. */
  function findFirstToEnd(): Validity | null {
    const validities = (readAllStored() ?? []).map(getValidity);
    return validities.sort((a, b) => a.notAfterMs - b.notAfterMs)[0] ?? null;
  }

  return {
    files: { server: pair('server'), peer: pair('peer'), trusted },
    async ensure(names, old, days) {
      removeOldKeys();
      wantedOld = old ?? wantedOld;
      const before = classifyStored(names, days);
      if (before === 'fresh') return false;
      if (before === 'foreign') {
        log('certificates of another instance removed', {}, 'error');
        store.clear();
      }
      try {
        await renew();
        return true;
      } catch (error) {
        if (before !== 'due') throw error;
        log('certificates not renewed yet', { error: describeError(error) }, 'warn');
        return false;
      }
    },
    renew,
    removeOldKeys,
    onDisk() {
      const [authorities = [], old = []] = readParts(trusted).map(parseAuthorities);
      const own = readAllStored();
      if (own === null || authorities.length === 0) return null;
      const issuers = own.map((one) => authorities.find((authority) => isSignedBy(`${one}`, `${authority}`)));
      const [issuer] = issuers;
      return {
        trusted: authorities.map(getFingerprint).sort(),
        issuer: issuer !== undefined && issuers.every((other) => other === issuer) ? getFingerprint(issuer) : '',
        serials: own.map(({ serialNumber }) => serialNumber),
        ...(old.length > 0 && { trustedOld: old.map(getFingerprint).sort() }),
      };
    },
    endsAtMs: () => findFirstToEnd()?.notAfterMs ?? null,
    lifetimeMs() {
      const { notBeforeMs = 0, notAfterMs = 0 } = findFirstToEnd() ?? {};
      return notAfterMs - notBeforeMs;
    },
    problems() {
      const validity = findFirstToEnd();
      const problem = validity && notRenewedProblem({ name: instanceId, validity, nowMs: clock.awsMs(), failure });
      return problem === null ? [] : [problem];
    },
    serverSerial() {
      const certificate = readStored('server');
      if (certificate === null) throw new Error('this instance has no server certificate yet');
      return certificate.serialNumber;
    },
    serverNames: () => parseDnsNames(readStored('server')?.subjectAltName),
    identity(use = 'client') {
      const [certificate, key, authorities] = [getCertificatePath(use), getKeyPath(use), trusted].map(store.read);
      if (certificate == null || key == null || authorities == null)
        throw new Error(`this instance has no ${use} certificate yet`);
      return { certificate, key, authorities };
    },
  };
}

// Each round of the duties reads the files. All arguments are PEM.
const parseStored = remembered((pem: string) => parsePem(pem));
const parseCertificate = remembered((pem: string) => new X509Certificate(pem));
const parseIfKeyMatches = remembered((pem: string, key: string) =>
  parseCertificate(pem).checkPrivateKey(createPrivateKey(key)) ? parseCertificate(pem) : null,
);
const isSignedBy = remembered((pem: string, by: string) =>
  parseCertificate(pem).verify(parseCertificate(by).publicKey),
);

/** Both are PEM. */
function derivePublicKey(privateKey: string): string {
  return createPublicKey(privateKey).export({ type: 'spki', format: 'pem' }).toString();
}

/** Returns no certificate if one is damaged: a power cut can leave any content. */
function parseAuthorities(pems: string | null): readonly X509Certificate[] {
  const { certificates, hasDamagedCertificate } = parseStored(pems ?? '');
  return hasDamagedCertificate ? [] : certificates;
}

/** SHA-256, 64 hex digits, lower case. */
function getFingerprint({ fingerprint256 }: X509Certificate): string {
  return fingerprint256.replaceAll(':', '').toLowerCase();
}

function getValidity({ validFrom, validTo }: X509Certificate): Validity {
  return { notBeforeMs: Date.parse(validFrom), notAfterMs: Date.parse(validTo) };
}
