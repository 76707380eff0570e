/** Signs certificates for clients of etcd. */
import { hash } from 'node:crypto';
import type { IssuedCertificate } from '#model/security/certificates.ts';
import { passwordSecretName } from '#model/users/declaredUsers.ts';
import { completeIndex, indexClient, readRevocations, recordClient } from '../aws/authorityRecord.ts';
import { environment } from '../aws/environment.ts';
import { audit, readItem } from '../aws/record.ts';
import { homeRegion } from '../aws/regions.ts';
import { makeCertificate } from './certificate.ts';
import { type CertificateRefusal, isRefused } from './decide/certificateRefusal.ts';
import { adviseClient, type ClientAdvice } from './decide/clientAdvice.ts';
import { clientContents, judgeClient } from './decide/clientCertificate.ts';
import { findRevokedKeyRefusal, normalizeSerial } from './decide/revocation.ts';
import { openOwnAuthority } from './ownAuthority.ts';
import { parsePublicKey } from './publicKey.ts';

export interface ClientCertificateAnswer extends IssuedCertificate {
  /** PEM of the CA certificates that verify the members. */
  readonly trusted: readonly string[];
  /** True if the certificate has no common name. */
  readonly gateway?: boolean;
  /** Where Secrets Manager has the password, if the setting `users` declares the name with `gateway`. */
  readonly passwordSecret?: { readonly name: string; readonly region: string };
  /** Only for an operator, because it can name another user. */
  readonly advice?: ClientAdvice;
}

/** Signs a certificate with any allowed name. IAM controls who may invoke the function. */
export async function signClient(
  event: unknown,
  requester: 'an operator' | 'a service' = 'an operator',
): Promise<ClientCertificateAnswer | CertificateRefusal> {
  const asked = judgeClient(event);
  if (isRefused(asked)) return asked;
  const { name, days, askedBy } = asked;
  const key = parsePublicKey(asked.key, 'the key');
  if (isRefused(key)) return key;
  const ofKey = { keyHash: hash('sha256', key), ...(asked.renews && { renews: normalizeSerial(asked.renews) }) };
  const ofRevocation = findRevokedKeyRefusal(ofKey, await readRevocations());
  if (ofRevocation !== null) return ofRevocation;
  const settings = await readItem('settings');
  const hasPassword = settings?.users?.[name]?.gateway === true;
  const kind = asked.gateway || hasPassword ? { gateway: true } : {};
  const authority = await openOwnAuthority(days);
  const nowMs = Date.now();
  const contents = clientContents({ name, days, ...kind }, nowMs);
  const made = await makeCertificate(contents, key, authority.certificate, authority.sign);
  const { pem, ...issued } = made;
  const what = `issued a client certificate: ${name}`;
  const { serial, notAfter } = issued;
  const { keyArn: signedBy, trustedKeys: trusts } = authority;
  // The record comes first: a rotation reads it to find the clients that would lose access. If the authority has
  // changed since, this certificate must not be issued.
  const recorded = {
    name,
    serial,
    signedBy,
    trusts,
    notAfter,
    issuedAt: new Date(nowMs).toISOString(),
    ...kind,
    ...ofKey,
  };
  await recordClient(recorded);
  const reopened = await openOwnAuthority(days);
  if (reopened.keyArn !== signedBy || reopened.trustedKeys.join() !== trusts.join())
    throw new Error('the certificate authority changed during the request: send the request again');
  // A revocation that ended before the record was written does not list this certificate.
  const ofLaterRevocation = findRevokedKeyRefusal(ofKey, await readRevocations());
  if (ofLaterRevocation !== null) return ofLaterRevocation;
  await completeIndex();
  await indexClient(recorded);
  // Written before the response, as for instances.
  await audit(
    {
      at: recorded.issuedAt,
      who: askedBy,
      what,
      why: `requested by ${requester}`,
      after: { name, ...issued, ...kind },
    },
    `certificates-${made.serial}`,
  );
  const passwordSecret = { name: passwordSecretName(environment('CLUSTER'), name), region: homeRegion() };
  const advice = requester === 'an operator' && adviseClient(asked, settings?.users ?? {}, settings?.auth === true);
  return {
    certificate: pem,
    ...issued,
    trusted: authority.trusted,
    ...kind,
    ...(hasPassword && { passwordSecret }),
    ...(advice && { advice }),
  };
}
