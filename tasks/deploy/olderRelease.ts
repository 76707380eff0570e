/** Refuses a deployment over a stack or an agent that is older than the oldest release which can be updated. */
import { isTooOld, oldestUpdatable } from '#model/record/agentRelease.ts';
import { fallBackTo } from '../../agent/host/errors.ts';
import type { Description } from '../../agent/protocol.ts';
import { onceGranted } from '../aws/granted.ts';
import { findGroup } from '../aws/group.ts';
import { findSettings, readActiveRegions } from '../aws/record.ts';
import { regions } from '../aws/regions.ts';
import { noteRegionOf, queryAgent } from '../aws/runCommand.ts';
import type { CustomResourceEvent } from './respond.ts';

const page = 'docs/updating.md#older-releases';

/**
 * Returns the reason with the step, or null. All other resources depend on the preflight, so CloudFormation has changed
 * none of them (template reference: DependsOn attribute).
 * @param event of the preflight in a stack that exists
 */
export async function whyReleaseIsTooOld(region: string, event: CustomResourceEvent): Promise<string | null> {
  const { OldResourceProperties: old = {}, ResourceProperties: wanted } = event;
  if (event.RequestType === 'Create') return whyStackIsOfZeroOne();
  // An earlier deployment has passed this check.
  if (old.UpdatesFrom === wanted.UpdatesFrom) return null;
  // Stacks have this property from 2.0 on. Their agents can still be older, as under a lock or a pause.
  const older =
    old.UpdatesFrom === undefined
      ? [`the stack in ${region}`]
      : await listOlderAgents(region, wanted.QueryDocument ?? '');
  if (older.length === 0) return null;
  return `this release only updates a cluster that runs ${oldestUpdatable}, and these parts are older: ${older.join(', ')}. The cluster is unchanged: deploy all stacks with release ${oldestUpdatable}, wait until its status shows that release for every agent, and then deploy this one (${page})`;
}

/** Such a stack has no preflight, and its agents cannot update themselves. */
async function whyStackIsOfZeroOne(): Promise<string | null> {
  const settings = await findSettings();
  if (settings === null || settings.agentSha256 !== undefined) return null;
  return `the cluster ${settings.cluster} was deployed by version 0.1, which a deployment cannot update. It is unchanged: move its data to a new cluster (docs/updating.md#from-version-01)`;
}

/** Asks in all regions, so that no stack changes while another one is refused. The deployment may repair a silent agent. */
async function listOlderAgents(ownRegion: string, document: string): Promise<readonly string[]> {
  const ofRegions = (await readActiveRegions().catch(fallBackTo(regions()))).map(async (region) => {
    const group = await (region === ownRegion ? findGroup(region) : findGroup(region).catch(fallBackTo(null)));
    const inService = (group?.instances ?? []).filter(({ lifecycleState }) => lifecycleState === 'InService');
    const found = inService.map(async ({ instanceId }) => {
      noteRegionOf(instanceId, region);
      const version = await readAgentVersion(instanceId, document).catch(fallBackTo(null));
      return version !== null && isTooOld(version) ? [`the agent ${version} of ${instanceId}`] : [];
    });
    return (await Promise.all(found)).flat();
  });
  return (await Promise.all(ofRegions)).flat();
}

/**
 * This deployment grants the query, which can take as long as in respond.ts. An instance that is not registered with
 * Systems Manager is denied in the same way, so a denial that lasts counts as silence.
 */
const grantedWithinMs = 200_000;

async function readAgentVersion(instanceId: string, document: string): Promise<string | null> {
  const query = () => queryAgent(instanceId, document).catch((error: Error) => Promise.reject(error.cause ?? error));
  const { outcome } = (await onceGranted(query, grantedWithinMs)).entry;
  return outcome.status === 'succeeded' ? (outcome.result as Description).agentVersion : null;
}
