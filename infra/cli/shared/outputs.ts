/** Reads the outputs of a cluster's stack, and configures the AWS SDK for it. */
import { existsSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { classifyFailedCall } from '#model/reports/failedCalls.ts';
import { readSmallFile } from '../../package/smallFile.ts';
import { type Account, type ClusterLocation, commandFor } from './clusterLocation.ts';
import { adviseOnDenial } from './denial.ts';
import { say } from './invocation.ts';
import { commandLine, refusal } from './options.ts';
import type { DescribedStack } from './stack.ts';

/** Key of the status of a stack for which CloudFormation has reported no outputs. */
export const withheldIn = Symbol('withheldIn');

/** Outputs of a stack, by name. With `withheldIn`, only those that could be derived. */
export type Outputs = Readonly<Record<string, string>> & { readonly [withheldIn]?: string };

/**
 * Says which cluster is addressed, and calls `work` with its outputs. It also sets the environment variables from which
 * SDK clients read region, endpoint and credentials, so import modules with clients inside `work`.
 * @throws Fault `InvalidInput` if the stack or the local cluster does not exist
 */
export async function withCluster<T>(location: ClusterLocation, work: (outputs: Outputs) => Promise<T>): Promise<T> {
  try {
    const { outputs, place } = await locate(location);
    say(`Cluster ${output(outputs, 'ClusterName')}: ${place}`);
    return await work(outputs);
  } catch (error) {
    throw Object.assign(explained(error as Error, location), { location });
  }
}

async function locate(location: ClusterLocation): Promise<{ readonly outputs: Outputs; readonly place: string }> {
  if ('data' in location) return { outputs: localOutputs(location.data), place: `local, in ${resolve(location.data)}` };
  useAccount(location);
  const stack = await (await import('./stack.ts')).describeStack(location.stack);
  const { name, region, account, status } = stack;
  // The region can also come from the profile.
  process.env.AWS_REGION = region;
  const place = `stack ${name} in ${region}, account ${account}${status.endsWith('_COMPLETE') ? '' : `, ${status}`}`;
  return { outputs: await readOutputs(stack), place };
}

async function readOutputs(stack: DescribedStack): Promise<Outputs> {
  const { outputs, cluster, status } = stack;
  if (Object.keys(outputs).length > 0 || (cluster === null && status.endsWith('_COMPLETE'))) return outputs;
  // In a creation or a deletion, the resources with the cluster's names can be missing, or belong to another stack.
  if (cluster === null || !/^(UPDATE|IMPORT)_/.test(status)) return { [withheldIn]: status };
  const { deriveOutputs } = await import('./derivedOutputs.ts');
  return { ...(await deriveOutputs(cluster, stack)), [withheldIn]: status };
}

export function useAccount({ profile, region }: Account): void {
  if (profile !== null) process.env.AWS_PROFILE = profile;
  if (region !== null) process.env.AWS_REGION = region;
}

/** Sets the environment variables that the modules of the tasks read. */
export function useForTasks(outputs: Outputs): void {
  const names = { CLUSTER: 'ClusterName', TABLE: 'TableName', GROUP: 'GroupName', DOCUMENT: 'DocumentName' };
  for (const [variable, name] of Object.entries(names)) process.env[variable] = output(outputs, name);
  process.env.REGIONS = process.env.AWS_REGION ?? '';
}

/** Returns one output. Throws an error if the stack does not have it. */
export function output(outputs: Outputs, name: string): string {
  const value = outputs[name];
  if (value !== undefined) return value;
  const status = outputs[withheldIn];
  if (status === undefined) throw new Error(`the stack has no output ${name}: it is not the stack of a cluster`);
  const advice = status.endsWith('_IN_PROGRESS')
    ? 'wait until CloudFormation has finished'
    : "read the stack's events in the CloudFormation console";
  throw new Error(`the stack is in the state ${status}, and does not report its output ${name}: ${advice}`);
}

/** Returns a clearer error if a permission is missing, or if a local cluster was stopped or has lost its home region. */
export function explained(error: Error, location: ClusterLocation): Error {
  const advice = adviseOnDenial(error);
  if (advice !== null) return new Error(`${error.message}\n${advice}`);
  if (!('data' in location)) return error;
  if ((error as NodeJS.ErrnoException).code === 'ECONNREFUSED')
    return new Error(
      `the local cluster in ${resolve(location.data)} does not answer; check that npm start is still running, or start it again with '${commandFor(location, 'start')}'`,
    );
  if (classifyFailedCall(error) !== 'unreachable') return error;
  return new Error(
    `the local AWS does not answer: ${error.message}. If you took the home region away, the page still shows the members, and has the button End outage`,
  );
}

/** The fields of `endpoints.json` in the data folder that are used here. */
interface LocalEndpoints {
  /** URL of the page, with the token for changes. */
  readonly page: string;
  readonly awsEndpoint: string;
  readonly region: string;
  readonly credentials: {
    readonly accessKeyId: string;
    readonly secretAccessKey: string;
    readonly sessionToken?: string;
  };
  /** Outputs of the stack. */
  readonly outputs: Outputs;
  /** Client URLs that work without the local DNS. */
  readonly localEndpoints?: readonly string[];
  /** The DNS servers of the far regions, by region. */
  readonly secondDns?: Readonly<Record<string, unknown>>;
}

/** Also configures the AWS SDK for the local AWS. */
export function localOutputs(folder: string): Outputs {
  const { awsEndpoint, region, credentials, outputs } = endpointsIn(endpointsFile(folder));
  useLocalAws(awsEndpoint, region, credentials);
  return outputs;
}

/** Sets the environment variables of the AWS SDK. Its clients keep what they find at their first call. */
export function useLocalAws(awsEndpoint: string, region: string, credentials: LocalEndpoints['credentials']): void {
  for (const name of ['AWS_PROFILE', 'AWS_SESSION_TOKEN']) delete process.env[name];
  Object.assign(process.env, {
    AWS_ENDPOINT_URL: awsEndpoint,
    AWS_REGION: region,
    AWS_ACCESS_KEY_ID: credentials.accessKeyId,
    AWS_SECRET_ACCESS_KEY: credentials.secretAccessKey,
    ...(credentials.sessionToken && { AWS_SESSION_TOKEN: credentials.sessionToken }),
  });
}

/**
 * Returns the URL of a local cluster's page, with the token.
 * @throws Fault `InvalidInput` if there is no such cluster
 */
export function localPage(folder: string): URL {
  return new URL(endpointsIn(endpointsFile(folder)).page);
}

/** Returns the client URLs of a local cluster that work without its DNS server. */
export function localEndpoints(folder: string): readonly string[] | undefined {
  return endpointsIn(endpointsFile(folder)).localEndpoints;
}

/** Returns the regions of a local cluster, the home region first. */
export function localRegionsOf(folder: string): readonly [string, ...string[]] {
  const { region, secondDns = {} } = endpointsIn(endpointsFile(folder));
  return [region, ...Object.keys(secondDns)];
}

export function hasLocalCluster(folder: string): boolean {
  return existsSync(endpointsFile(folder));
}

function endpointsFile(folder: string): string {
  return join(resolve(folder), 'endpoints.json');
}

function endpointsIn(file: string): LocalEndpoints {
  try {
    return JSON.parse(readSmallFile(file)) as LocalEndpoints;
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException;
    const why = code === 'ENOENT' ? 'no local cluster has run there' : message;
    const help = `set --stack for a cluster on AWS, set --data to the folder of a local cluster, or run '${commandLine('start')}'`;
    throw refusal(`--data: ${file} cannot be read (${why}); ${help}`);
  }
}
