import { hash } from 'node:crypto';
import {
  type CertificateAnswer,
  type CertificateUse,
  type PublicKeys,
  signedKeys,
} from '#model/security/certificates.ts';
import { describeError } from '../../agent/host/errors.ts';
import { callerOf } from '../aws/callerIdentity.ts';
import { countRefusal, countRequest } from '../aws/certificateRecord.ts';
import { environment } from '../aws/environment.ts';
import { describeGroup } from '../aws/group.ts';
import { findInstance } from '../aws/instances.ts';
import { audit } from '../aws/record.ts';
import { checkNesting } from '../input/nesting.ts';
import { makeCertificate } from './certificate.ts';
import { judgeCaller } from './decide/certificateCaller.ts';
import { buildInstanceContents } from './decide/certificateContents.ts';
import { groupTag, judgeInstance } from './decide/certificateInstance.ts';
import { type CertificateRefusal, isRefused } from './decide/certificateRefusal.ts';
import { judgeRequest } from './decide/certificateRequest.ts';
import { openOwnAuthority } from './ownAuthority.ts';
import { parsePublicKey } from './publicKey.ts';

/**
 * An agent requests certificates when it starts, and days before they expire. An agent in a crash loop sends more
 * requests.
 */
const mostRequestsPerHour = 60;

/**
 * Signs certificates for the calling instance, with its address and names. Lambda does not tell a function who invoked
 * it, so the payload contains a proof of identity that STS verifies. A refused request changes nothing.
 */
export async function handler(event: unknown): Promise<CertificateAnswer | CertificateRefusal> {
  checkNesting('the payload', event);
  const request = judgeRequest(event, Date.now());
  if (isRefused(request)) return recordRefusal(request, 'unknown');
  const caller = await callerOf(request.identity, hash('sha256', signedKeys(request.keys)));
  if (typeof caller !== 'string') return recordRefusal(caller, 'unknown');
  const answer = await certify(request.keys, caller);
  return isRefused(answer) ? recordRefusal(answer, caller) : answer;
}

async function certify(pems: PublicKeys, callerArn: string): Promise<CertificateAnswer | CertificateRefusal> {
  const caller = judgeCaller(callerArn, environment('INSTANCE_ROLES').split(','));
  if (isRefused(caller)) return caller;
  const { instanceId } = caller;
  const keys = parseKeys(pems);
  if (isRefused(keys)) return keys;
  if (!(await countRequest(instanceId, getCurrentHour(), mostRequestsPerHour)))
    return { refused: 'tooMany', why: `${instanceId} has sent ${mostRequestsPerHour} requests within this hour` };
  const found = await findInstance(instanceId);
  const group = found?.instance.tags[groupTag];
  const standing = judgeInstance(
    instanceId,
    environment('CLUSTER'),
    found?.instance ?? null,
    found === null || group === undefined ? null : await describeGroup(found.region, group),
  );
  if (isRefused(standing)) return standing;
  const names = { domain: environment('DOMAIN'), loadBalancer: process.env.LOAD_BALANCER };
  const instance = { instanceId, address: standing.address, ...names };
  return issue(keys, instance).catch((error: Error) => {
    console.error(error);
    // The agent reports this reason, because the operator may not know that there is a signer.
    return { refused: 'failed', why: `${error.name}: ${describeError(error)}` };
  });
}

type Keys = ReadonlyMap<CertificateUse, Buffer>;

function parseKeys(pems: PublicKeys): Keys | CertificateRefusal {
  const keys = new Map<CertificateUse, Buffer>();
  for (const [use, pem] of Object.entries(pems)) {
    const key = parsePublicKey(pem, `the key for ${use}`);
    if (isRefused(key)) return key;
    keys.set(use as CertificateUse, key);
  }
  return keys;
}

async function issue(keys: Keys, instance: Parameters<typeof buildInstanceContents>[1]): Promise<CertificateAnswer> {
  const days = Number(environment('CERTIFICATE_DAYS'));
  const authority = await openOwnAuthority(days);
  const nowMs = Date.now();
  const made = await Promise.all(
    [...keys].map(async ([use, publicKey]) => {
      const contents = buildInstanceContents(use, instance, nowMs, days);
      const { pem, ...rest } = await makeCertificate(contents, publicKey, authority.certificate, authority.sign);
      const { dnsNames, addresses } = contents;
      return { use, issued: { certificate: pem, ...rest }, audited: { ...rest, dnsNames, addresses } };
    }),
  );
  const entry = {
    at: new Date(nowMs).toISOString(),
    who: instance.instanceId,
    what: `issued certificates: ${made.map(({ use }) => use).join(', ')}`,
    why: 'requested by the instance',
    after: Object.fromEntries(made.map(({ use, audited }) => [use, audited])),
  };
  // Written before the response: the record then contains every certificate that may be in use.
  await audit(entry, `certificates-${made[0]?.issued.serial}`);
  return {
    certificates: Object.fromEntries(made.map(({ use, issued }) => [use, issued])),
    trusted: authority.trusted,
  };
}

/** Logs a refusal. The record only contains a counter for each reason and hour, so that refusals cannot fill it. */
async function recordRefusal(refusal: CertificateRefusal, who: string): Promise<CertificateRefusal> {
  const { refused, why } = refusal;
  console.log(JSON.stringify({ refused, why, who }));
  await countRefusal({ code: refused, why, who, at: new Date().toISOString() }, getCurrentHour());
  return refusal;
}

function getCurrentHour(): string {
  return `${new Date().toISOString().slice(0, 13)}:00:00.000Z`;
}
