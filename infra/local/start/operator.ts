/**
 * The operator's client certificate, signed by the cluster's CA. The data folder keeps it for etcdctl, curl and the
 * operator's commands. A start renews it when it is due.
 */

import { createPrivateKey, X509Certificate } from 'node:crypto';
import { clientUrl } from '#model/dns/addresses.ts';
import { isRenewalDue } from '#model/security/certificates.ts';
import { exchange, type TlsIdentity } from '../../../agent/clients/http.ts';
import { writeDurably } from '../../../agent/host/files.ts';
import { type IdentityFiles, identityFiles, issueClient } from '../../cli/clientCertificate/issue.ts';
import { output } from '../../cli/shared/outputs.ts';
import { readSmallFileIfThere } from '../../package/smallFile.ts';
import type { LocalAws } from '../aws/localAws.ts';
import type { Choice } from './chooseSettings.ts';

/** Common name of the certificate, and name of its files. */
const name = 'operator';
/** The same as for `etcd-appliance client-certificate`. */
const days = 30;
const askTimeoutMs = 5_000;

/** `DIR/operator.key`, `DIR/operator.crt`, `DIR/ca.crt` */
export function operatorFiles(folder: string): IdentityFiles {
  return identityFiles(folder, name);
}

/**
 * Declares the operator as a user with the role root, once a start has wanted auth. Otherwise auth would wait for this
 * certificate, and the printed commands would be denied. The user stays for as long as auth does: until `auth: false`.
 */
export function withOperatorUser({ cluster, settings }: Choice): Choice {
  const { hasOperatorUser, ...withoutOperator } = cluster;
  const wantsAuth = settings.auth ?? (hasOperatorUser || Object.keys(settings.users ?? {}).length > 0);
  if (wantsAuth !== true) return { cluster: withoutOperator, settings };
  const users = { [name]: { root: true }, ...(settings.users as object | undefined) };
  return { cluster: { ...cluster, hasOperatorUser: true }, settings: { ...settings, users } };
}

/** Returns the saved certificate, or null if there is none that stays valid until the next start. */
export function keptIdentity(folder: string, nowMs: number): TlsIdentity | null {
  const files = operatorFiles(folder);
  const [certificate, key, authorities] = [files.certificate, files.key, files.authorities].map(readSmallFileIfThere);
  if (certificate == null || key == null || authorities == null) return null;
  const issued = new X509Certificate(certificate);
  const validity = { notBeforeMs: Date.parse(issued.validFrom), notAfterMs: Date.parse(issued.validTo) };
  // An interrupted start may leave a new key with an old certificate.
  const fits = issued.checkPrivateKey(createPrivateKey(key));
  return fits && !isRenewalDue(validity, nowMs) ? { certificate, key, authorities } : null;
}

/**
 * Returns the saved certificate if a member accepts it, otherwise a new one.
 * @param address of a member that uses TLS
 * @throws Error if the cluster's signer issues none
 */
export async function operatorIdentity(localAws: LocalAws, folder: string, address: string): Promise<TlsIdentity> {
  const kept = keptIdentity(folder, Date.now());
  if (kept !== null && (await isTaken(kept, address))) return kept;
  const { endpoint, credentials, context, outputs } = localAws;
  const caller = { endpoint, credentials, region: context.region };
  const { identity } = await issueClient(output(outputs, 'CertificateSigner'), { name, days }, caller);
  const files = operatorFiles(folder);
  writeDurably(files.authorities, identity.authorities);
  writeDurably(files.key, identity.key);
  writeDurably(files.certificate, identity.certificate);
  return identity;
}

/** Returns false after the CA has been replaced. */
async function isTaken(tls: TlsIdentity, address: string): Promise<boolean> {
  const url = `${clientUrl(address, true)}/version`;
  return exchange({ method: 'GET', url, timeoutMs: askTimeoutMs, tls }).then(
    () => true,
    () => false,
  );
}
