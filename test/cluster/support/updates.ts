/** The way from an earlier release to these sources. */
import { type TestCluster, within } from './cluster.ts';
import { assemblyOf, lastOfOneFour, lastOfTwoZero } from './olderSources.ts';
import { itemOf } from './record.ts';

/** Waits until every agent runs the release of the last deployment, and sees its member. */
export async function awaitUpdatedAgents(cluster: TestCluster): Promise<void> {
  const release = (await itemOf(cluster, 'settings'))?.agentSha256.slice(0, 7) ?? '';
  await within(120_000, 'every agent is updated', async () =>
    (await cluster.members()).every(({ status }) => status?.agentVersion.endsWith(release) && status.member !== null),
  );
}

/**
 * Deploys a commit, and waits until every agent runs it.
 * @param settings as for `assemblyOf`
 */
export async function updateTo(cluster: TestCluster, commit: string, settings: object): Promise<void> {
  await cluster.localAws.deploy(assemblyOf(commit, settings));
  await awaitUpdatedAgents(cluster);
}

/** Takes the steps that a deployment of these sources requires of a cluster from before 1.4. */
export async function updateToTwoZero(cluster: TestCluster, settings: object): Promise<void> {
  for (const commit of [lastOfOneFour, lastOfTwoZero]) await updateTo(cluster, commit, settings);
}
