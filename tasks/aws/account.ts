/**
 * Quotas and the plan of the account. If AWS does not return them, the result is null or false: not every partition has
 * these services, and an organization may deny access to them.
 */
import { GetServiceQuotaCommand, ServiceQuotasClient } from '@aws-sdk/client-service-quotas';
import { perRegion } from './clients.ts';
import { onceGranted } from './granted.ts';

export interface QuotaCode {
  readonly service: string;
  readonly code: string;
}

/** An organization's policy may deny access permanently. */
const grantedWithinMs = 15_000;
const quotas = perRegion((region) => new ServiceQuotasClient({ region }));

/**
 * Returns a quota in a region.
 * @param service and code, as in `quotaCodes`
 */
export async function quotaOf(region: string, { service, code }: QuotaCode): Promise<number | null> {
  const asked = new GetServiceQuotaCommand({ ServiceCode: service, QuotaCode: code });
  return onceGranted(() => quotas(region).send(asked), grantedWithinMs).then(
    ({ Quota }) => Quota?.Value ?? null,
    unknown(null, `the quota ${code} of ${service}`),
  );
}

/**
 * Returns whether the account is on the Free plan, which accounts since July 2025 may have. It launches only instance
 * types that are eligible for the Free Tier. The API exists in one region (Billing and Cost Management API reference:
 * GetAccountPlanState).
 */
export async function isOnFreePlan(): Promise<boolean> {
  return onceGranted(planType, grantedWithinMs).then((plan) => plan === 'FREE', unknown(false, "the account's plan"));
}

async function planType(): Promise<string | undefined> {
  const url = new URL(process.env.AWS_ENDPOINT_URL ?? 'https://freetier.us-east-1.api.aws');
  const request = {
    method: 'POST',
    protocol: url.protocol,
    hostname: url.hostname,
    path: '/',
    headers: {
      host: url.host,
      'content-type': 'application/x-amz-json-1.0',
      'x-amz-target': 'AWSFreeTierService.GetAccountPlanState',
    },
    body: '{}',
  };
  // One request needs no client of its own. Any client of the region can sign it.
  const signer = await quotas('us-east-1').config.signer();
  const answer = await fetch(url, {
    method: request.method,
    headers: (await signer.sign(request, { signingService: 'freetier' })).headers,
    body: request.body,
    signal: AbortSignal.timeout(10_000),
  });
  const { accountPlanType, __type, message } = (await answer.json()) as Readonly<Record<string, string | undefined>>;
  if (!answer.ok)
    throw Object.assign(new Error(message), { name: __type?.split('#').at(-1) ?? `HTTP ${answer.status}` });
  return accountPlanType;
}

function unknown<T>(value: T, what: string): (error: Error) => T {
  return ({ name, message }) => {
    console.warn(`${what} could not be read and is not checked: ${name}: ${message}`);
    return value;
  };
}
