/** Finds the account and region that the selftest addresses. */
import { fork } from 'node:child_process';
import { once } from 'node:events';
import { EC2Client, paginateDescribeVpcs } from '@aws-sdk/client-ec2';
import { GetParameterCommand, SSMClient } from '@aws-sdk/client-ssm';
import { GetCallerIdentityCommand, STSClient } from '@aws-sdk/client-sts';
import { listed } from '../../../tasks/aws/pages.ts';
import { refusal } from '../shared/options.ts';
import type { SelftestOptions } from './options.ts';
import type { Plan } from './plan.ts';

export interface Account {
  readonly id: string;
  readonly region: string;
  /** ARN of the operator. */
  readonly caller: string;
}

/** Options of every client. By default, the SDK waits forever on a connection that a sleeping laptop has lost. */
export const patient = {
  requestHandler: { connectionTimeout: 15_000, requestTimeout: 60_000, throwOnRequestTimeout: true },
} as const;

/**
 * Sets the variables from which the SDK and the CDK read profile and region, and returns the account.
 * @throws Fault `InvalidInput` without a region or valid credentials
 */
export async function chooseAccount({ profile, region: given }: SelftestOptions): Promise<Account> {
  if (profile !== null) process.env.AWS_PROFILE = profile;
  // The AWS CLI and the CDK read the second variable, but the SDK does not.
  const named = given ?? (process.env.AWS_REGION || process.env.AWS_DEFAULT_REGION);
  if (named) process.env.AWS_REGION = named;
  const sts = new STSClient(patient);
  const region = await sts.config.region().catch(() => {
    throw refusal('no AWS region is set: add --region, such as --region eu-west-1');
  });
  process.env.AWS_REGION = region;
  const { Account = '', Arn = '' } = await sts.send(new GetCallerIdentityCommand({})).catch((error: Error) => {
    const help = 'log in, or name a profile with --profile. To try the selftest without an account, use --local';
    throw refusal(`the AWS credentials are missing or do not work (${error.message || error.name}): ${help}`);
  });
  return { id: Account, region, caller: Arn };
}

/** Reads the parameter that every CDK template checks. Throws `InvalidInput` if a region lacks it. */
export async function requireBootstrap({ id }: Account, { context, regions }: Plan): Promise<void> {
  const Name = `/cdk-bootstrap/${context['@aws-cdk/core:bootstrapQualifier'] ?? 'hnb659fds'}/version`;
  for (const region of regions)
    await new SSMClient({ ...patient, region }).send(new GetParameterCommand({ Name })).catch((error: Error) => {
      if (error.name !== 'ParameterNotFound') throw new Error(`${Name} cannot be read in ${region}: ${error.message}`);
      const help = `run npx cdk bootstrap aws://${id}/${region}`;
      throw refusal(`the CDK is not bootstrapped in this account in ${region} (${Name} does not exist): ${help}`);
    });
}

/**
 * Returns the account that shares a VPC; undefined if it belongs to this one.
 * @throws Fault `InvalidInput` if the VPC does not exist
 */
export async function readOtherOwner({ id, region }: Account, vpcId: string): Promise<string | undefined> {
  const Filters = [{ Name: 'vpc-id', Values: [vpcId] }];
  const found = await listed(
    paginateDescribeVpcs({ client: new EC2Client(patient) }, { Filters }),
    (page) => page.Vpcs,
  );
  if (found.length === 0) throw refusal(`--vpc is ${vpcId}, which does not exist in this account in ${region}`);
  return found.find(({ OwnerId }) => OwnerId !== id)?.OwnerId;
}

/**
 * Starts a local AWS, and replaces all variables that configure AWS. Its process has a group of its own, so that it
 * still answers the clean-up after Ctrl-C.
 * @returns the function that stops and deletes it
 */
export async function useLocalAws(secondRegion: string | null): Promise<() => Promise<unknown>> {
  const child = fork(new URL('../../local/account/serve.ts', import.meta.url), secondRegion ? [secondRegion] : [], {
    detached: true,
  });
  const ended = once(child, 'exit');
  const [variables] = await Promise.race([once(child, 'message'), ended.then(() => [null])]);
  if (variables === null) throw new Error('the local AWS did not start');
  for (const name of Object.keys(process.env)) if (/^(AWS_|(https?|all)_proxy$)/i.test(name)) delete process.env[name];
  Object.assign(process.env, variables);
  return () => {
    if (child.connected) child.disconnect();
    return ended;
  };
}
