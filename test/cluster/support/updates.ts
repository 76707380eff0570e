/** The way from an earlier release to these sources. */
import { type TestCluster, within } from './cluster.ts';
import { assemblyOf, lastOfOneFour } from './olderSources.ts';

import { itemOf } from './record.ts';

/** Waits until every agent runs the release of the last deployment, and sees its member. */
export async function awaitUpdatedAgents(cluster: TestCluster): Promise<void> {
  const release = (await itemOf(cluster, 'settings'))?.agentSha256.slice(0, 7) ?? '';
  await within(120_000, 'every agent is updated', async () =>
    (await cluster.members()).every(({ status }) => status?.agentVersion.endsWith(release) && status.member !== null),
  );
}

/**
 * Takes the step that a deployment of these sources requires of an older cluster.
 * @param settings as for `assemblyOf`
 */
export async function updateToOneFour(cluster: TestCluster, settings: object): Promise<void> {
  await cluster.localAws.deploy(assemblyOf(lastOfOneFour, settings));
  await awaitUpdatedAgents(cluster);
}
