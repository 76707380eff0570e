/** Refuses a deployment from another stage of the CDK app than the one that has deployed the stack. Pure. */

const page = 'docs/settings.md#stages';
const harm = 'would rename the rules that connect the members, and CloudFormation could revoke them';

/**
 * Returns the reason with the ways out, or null.
 * @param before `stages` of the cluster's settings
 * @param after those of the deployment
 */
export function whyStageDiffers(before: readonly string[], after: readonly string[]): string | null {
  const [owner = '', deployer = ''] = [before.at(-1), after.at(-1)];
  if (after[0] === before[0] && after.includes(owner)) return null;
  if (owner === deployer)
    return `this deployment ${harm}: set the construct's formerStages to ${JSON.stringify(before.slice(0, -1))} (${page})`;
  return `${describeStage(owner)} has deployed this cluster, but this deployment is from ${describeStage(deployer)}. For a second cluster, set cluster to another name. A move of the construct ${harm}: to keep them, set its formerStages to ${JSON.stringify(before)} (${page})`;
}

function describeStage(path: string): string {
  return path === '' ? 'an app without a stage' : `the stage ${path}`;
}
