/**
 * The account: its quotas in Service Quotas and its AWS Free Tier plan, both of which limit launches. Not supported:
 * other quotas, quota increases.
 */

import { documents } from '../wire/documents.ts';
import { readBody } from '../wire/request.ts';
import { AwsError, type LocalContext, type RawService, type Service } from '../wire/service.ts';
import { typeOf } from './instanceTypes.ts';

export interface AccountLimits {
  /** Per region: vCPUs of "Running On-Demand Standard instances", Elastic IP addresses, VPCs, endpoints. */
  readonly vCpus: number;
  readonly addresses: number;
  readonly vpcs: number;
  readonly gatewayEndpoints: number;
  /** Per zone. */
  readonly natGateways: number;
  /** Largest memory of a Lambda function. No API returns it. */
  readonly functionMiB: number;
  readonly plan: 'FREE' | 'PAID';
}

export interface Account {
  limits(): AccountLimits;
  /** Changes the given limits and keeps the others. */
  change(limits: Partial<AccountLimits>): void;
  /**
   * Checks whether the account may launch an instance.
   * @param running types of the region's running instances
   * @throws AwsError with EC2's message if not
   */
  admit(instanceType: string, running: readonly string[]): void;
  readonly quotas: Service;
  readonly freeTier: RawService;
}

/** The limits of an established account. */
const usual: AccountLimits = {
  vCpus: 256,
  addresses: 5,
  vpcs: 5,
  gatewayEndpoints: 20,
  natGateways: 5,
  functionMiB: 10_240,
  plan: 'PAID',
};
/** By quota code. */
const quotas = {
  'L-1216C47A': 'vCpus',
  'L-0263D0A3': 'addresses',
  'L-F678F1CE': 'vpcs',
  'L-1B52E74A': 'gatewayEndpoints',
  'L-FE5A380F': 'natGateways',
} as const;

export function createAccount({ database, region }: LocalContext): Account {
  const table = documents<AccountLimits>(database, 'account_limits');
  const limits = () => ({ ...usual, ...table.get('limits') });
  return {
    limits,
    change: (changed) => table.put('limits', { ...limits(), ...changed }),
    admit(instanceType, running) {
      const { vCpus, plan } = limits();
      if (plan === 'FREE' && !typeOf(instanceType).freeTier)
        throw new AwsError(
          'InvalidParameterCombination',
          "The specified instance type is not eligible for Free Tier. For a list of Free Tier instance types, run 'describe-instance-types' with the filter 'free-tier-eligible=true'.",
        );
      const wanted = [...running, instanceType].reduce((sum, type) => sum + typeOf(type).vCpus, 0);
      if (wanted > vCpus)
        throw new AwsError(
          'VcpuLimitExceeded',
          `You have requested more vCPU capacity than your current vCPU limit of ${vCpus} allows for the instance bucket that the specified instance type belongs to.`,
        );
    },
    quotas: {
      name: 'servicequotas',
      operations: {
        GetServiceQuota({ ServiceCode, QuotaCode }: { ServiceCode?: string; QuotaCode?: string }) {
          const name = quotas[QuotaCode as keyof typeof quotas];
          if (name === undefined)
            throw new AwsError('NoSuchResourceException', `The local AWS has no quota ${QuotaCode} of ${ServiceCode}.`);
          return { Quota: { ServiceCode, QuotaCode, Value: limits()[name] } };
        },
      },
    },
    // The SDK client of the Free Tier API is not installed, so its requests are not decoded by schema.
    freeTier: {
      name: 'freetier',
      async handle(request, response) {
        await readBody(request);
        if (request.headers['x-amz-target'] !== 'AWSFreeTierService.GetAccountPlanState')
          throw new AwsError(
            'UnknownOperationException',
            `${region}: the local AWS only supports GetAccountPlanState.`,
          );
        response.writeHead(200, { 'content-type': 'application/x-amz-json-1.0' });
        response.end(JSON.stringify({ accountPlanType: limits().plan, accountPlanStatus: 'ACTIVE' }));
      },
    },
  };
}
