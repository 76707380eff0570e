/** Reads the members in one region other than the home. It calls no service of any other region. */
import { getGroupName } from '../../../../agent/protocol.ts';
import { readInstances } from '../../../../tasks/cluster/readInstances.ts';
import { documentName, queryDocumentName } from '../../../cdk/names.ts';
import { type Outputs, output } from '../../shared/outputs.ts';
import type { RegionFacts } from '../verdict/regionStatus.ts';
import { describeAgent } from './describeAgent.ts';

/** One silent agent must not delay the answer beyond a minute. */
const agentTimeoutMs = 35_000;

/** @param outputs of the stack in the region `AWS_REGION` */
export async function readRegion(outputs: Outputs): Promise<RegionFacts> {
  const cluster = output(outputs, 'ClusterName');
  const region = process.env.AWS_REGION ?? '';
  // With one region in this list, Run Command does not look for the instances in the others.
  Object.assign(process.env, {
    REGIONS: region,
    CLUSTER: cluster,
    GROUP: getGroupName(cluster),
    DOCUMENT: documentName(cluster),
  });
  const at = new Date().toISOString();
  // This stack has the document, but no output with its name.
  const documents = { QueryDocumentName: queryDocumentName(cluster) };
  const { groups, group, silent } = await readInstances([region], (id) => describeAgent(id, documents, agentTimeoutMs));
  if (groups.length === 0) throw new Error(`the instances in ${region} cannot be listed: ${silent[0]?.reason}`);
  return { cluster, region, homeRegion: output(outputs, 'HomeRegion'), at, instances: group.instances };
}
