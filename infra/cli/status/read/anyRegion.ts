/** Lets `status` address any region of a cluster, and names the way on if that region is silent. */
import { CloudFormationClient } from '@aws-sdk/client-cloudformation';
import { classifyFailedCall } from '#model/reports/failedCalls.ts';
import { Fault } from '#model/reports/faults.ts';
import { type ClusterLocation, commandFor } from '../../shared/clusterLocation.ts';
import { endSilentRequests, type SilentService } from '../../shared/deadline.ts';
import { say } from '../../shared/invocation.ts';
import { commandLine } from '../../shared/options.ts';
import { type Outputs, withCluster } from '../../shared/outputs.ts';
import { homeSilentHeading } from '../verdict/regionStatus.ts';

type StackLocation = Extract<ClusterLocation, { readonly stack: string }>;
type Work = (outputs: Outputs) => Promise<number>;

/** The SDK makes three attempts, so a call to a silent service fails after half a minute. */
const silentMs = 10_000;

/** Calls `work` with the outputs of the cluster's stack in the selected region, and returns its exit code. */
export async function withStackOfRegion(location: StackLocation, work: Work): Promise<number> {
  const stopWatching = endSilentRequests(silentMs, createSilenceReporter(location));
  try {
    return await withEitherStack(location, work);
  } catch (error) {
    if (classifyFailedCall(error) !== 'unreachable') throw error;
    const region = await readSelectedRegion();
    const failure = `The region ${region} does not answer: ${(error as Error).message}`;
    throw new Error(`${failure}\n${adviseOtherRegion(location, region)}`, { cause: error });
  } finally {
    stopWatching();
  }
}

/** Outside the home region, the stack's name ends with its region (`stackNames`). The operator can omit that. */
async function withEitherStack(location: StackLocation, work: Work): Promise<number> {
  const isMissing = (error: unknown) => error instanceof Fault && error.name === 'InvalidInput';
  try {
    return await withCluster(location, work);
  } catch (missing) {
    if (!isMissing(missing)) throw missing;
    const stack = `${location.stack}-${await readSelectedRegion()}`;
    // That name can also be the home stack of another cluster.
    const workOutsideHome: Work = (outputs) => ('HomeRegion' in outputs ? work(outputs) : Promise.reject(missing));
    return withCluster({ ...location, stack }, workOutsideHome).catch((error: unknown) => {
      throw isMissing(error) ? missing : error;
    });
  }
}

/** The region can also come from the profile. */
function readSelectedRegion(): Promise<string> {
  return new CloudFormationClient({}).config.region();
}

/** Names each silent region at once. The status asks its services one after the other, which can take minutes. */
function createSilenceReporter(location: StackLocation): (silent: SilentService) => void {
  const reported = new Set<string>();
  return ({ region, service }) => {
    if (reported.has(region)) return;
    reported.add(region);
    say(`Still waiting: ${service} in ${region} has not answered for ${silentMs / 1_000} s.`);
    // A region from the profile is in the environment only after the stack was read.
    if (region === process.env.AWS_REGION || service === 'cloudformation') say(adviseOtherRegion(location, region));
  };
}

/** Only the home region has the list of the cluster's regions. */
function adviseOtherRegion(location: StackLocation, silentRegion: string): string {
  const stack = location.stack.replace(new RegExp(`-${silentRegion}$`), '');
  return [
    'etcd may still serve. If the cluster has members in another region, ask that region:',
    `  ${commandFor({ ...location, stack, region: 'OTHER_REGION' }, 'status')}`,
    `Before you deploy a clone, read '${commandLine('runbook')} ${homeSilentHeading}'.`,
  ].join('\n');
}
