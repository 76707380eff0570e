/** Lets `status` address any region of a local cluster, and asks another one while the home region is away. */
import { classifyFailedCall } from '#model/reports/failedCalls.ts';
import { say } from '../../shared/invocation.ts';
import { refusal } from '../../shared/options.ts';
import { localRegionsOf, type Outputs, output, withCluster } from '../../shared/outputs.ts';

/** Gets the outputs of the stack in the selected region, and returns the exit code. */
type Work = (outputs: Outputs, isHomeSilent?: boolean) => Promise<number>;

/** @param region null: the home region */
export function withLocalRegion(data: string, region: string | null, work: Work): Promise<number> {
  return withCluster({ data }, (outputs) => {
    const askFar = (far: string, isHomeSilent: boolean): Promise<number> => {
      process.env.AWS_REGION = far;
      return work({ ClusterName: output(outputs, 'ClusterName'), HomeRegion: localRegionsOf(data)[0] }, isHomeSilent);
    };
    if (region !== null && isFar(region, data)) return askFar(region, false);
    return work(outputs).catch((error: Error) => askOthers(error, data, (far) => askFar(far, true)));
  });
}

/** @throws Fault `InvalidInput` if the cluster lacks the region */
function isFar(region: string, data: string): boolean {
  const regions = localRegionsOf(data);
  if (!regions.includes(region))
    throw refusal(`--region is '${region}'; allowed for this local cluster: ${regions.join(', ')}`);
  return region !== regions[0];
}

/** Returns the exit code of the first far region that answers. Throws the error of the home region if none does. */
async function askOthers(ofHome: Error, data: string, ask: (region: string) => Promise<number>): Promise<number> {
  // All regions of a local AWS that was stopped refuse the connection.
  if (classifyFailedCall(ofHome) !== 'unreachable' || (ofHome as NodeJS.ErrnoException).code === 'ECONNREFUSED')
    throw ofHome;
  const [home, ...others] = localRegionsOf(data);
  for (const far of others) {
    say(`The home region ${home} does not answer. Asking ${far}.`);
    const exitCode = await ask(far).catch(({ message }: Error) => say(message));
    if (exitCode !== undefined) return exitCode;
  }
  throw ofHome;
}
