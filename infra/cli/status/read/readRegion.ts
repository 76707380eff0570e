/** Reads the members in one region other than the home. It calls no service of any other region. */
import { getGroupName } from '../../../../agent/protocol.ts';
import { documentName, queryDocumentName } from '../../../cdk/names.ts';
import { type Outputs, output } from '../../shared/outputs.ts';
import { withoutStrays } from '../problems/hosts.ts';
import type { RegionFacts } from '../verdict/regionStatus.ts';
import { describeAgent } from './describeAgent.ts';
import { describeInstances, readGroups } from './readInstances.ts';

/** One silent agent must not delay the answer beyond a minute. */
const agentTimeoutMs = 35_000;

/** @param outputs of the stack in the region `AWS_REGION` */
export async function readRegion(outputs: Outputs): Promise<RegionFacts> {
  const cluster = output(outputs, 'ClusterName');
  const region = process.env.AWS_REGION ?? '';
  // With one region in this list, Run Command does not look for the instances in the others.
  Object.assign(process.env, { REGIONS: region, DOCUMENT: documentName(cluster) });
  const at = new Date().toISOString();
  const { groups, silent } = await readGroups([region], getGroupName(cluster), cluster);
  const [group] = groups;
  if (group === undefined) throw new Error(`the instances in ${region} cannot be listed: ${silent[0]?.reason}`);
  // This stack has the document, but no output with its name.
  const documents = { QueryDocumentName: queryDocumentName(cluster) };
  const instances = await describeInstances(group, (id) => describeAgent(id, documents, agentTimeoutMs));
  return { cluster, region, homeRegion: output(outputs, 'HomeRegion'), at, instances: withoutStrays(instances) };
}
