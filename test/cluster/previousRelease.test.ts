/**
 * Deploys these sources over a running cluster of the newest release: the commit that added it to the changelog, since
 * a clone can lack tags. `PREVIOUS_RELEASE` names another commit. Outside of Git, there is nothing to compare with.
 */
import { execFileSync, spawnSync } from 'node:child_process';
import { symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { createdResources } from '../../infra/local/aws/cloudformation/resources.ts';
import { account, homeRegion } from '../../infra/local/aws/place.ts';
import { deployCluster } from '../../infra/local/start/deploy.ts';
import { newFolder } from '../folders.ts';
import { lastingTypes } from '../infra/synthesized.ts';
import { startClients } from './clients.ts';
import { createdCluster, eventually, prepareTestCluster, succeeds } from './cluster.ts';
import { testRestore, upgrade } from './executions.ts';
import { expectUpgraded } from './upgrade.ts';

const project = join(import.meta.dirname, '../..');
const git = (...args: string[]) => spawnSync('git', args, { cwd: project, encoding: 'utf8' }).stdout.trim();
const previous = process.env.PREVIOUS_RELEASE ?? git('log', '-1', '--format=%H', '-G^## [0-9]', 'CHANGELOG.md');
const options = { members: 3, etcd: '3.5.31', tls: true };

/** Synthesizes the previous release with the packages of this one. */
function previousAssembly(): string {
  const folder = newFolder();
  git('archive', `--output=${join(folder, 'sources.tar')}`, previous);
  execFileSync('tar', ['-xf', 'sources.tar'], { cwd: folder });
  symlinkSync(join(project, 'node_modules'), join(folder, 'node_modules'));
  const settings = JSON.stringify({ etcdVersion: options.etcd, recordTtlSeconds: 1 });
  const env = { ...process.env, CDK_DEFAULT_ACCOUNT: account, CDK_DEFAULT_REGION: homeRegion };
  execFileSync(process.execPath, ['infra/synthesize.ts', '--settings', settings], { cwd: folder, env });
  return join(folder, 'cdk.out');
}

test.skipIf(previous === '')('a deployment over the previous release keeps the cluster and its clients', async () => {
  const cluster = await createdCluster({ ...options, assembly: previousAssembly() });
  onTestFinished(cluster.close);
  const lasting = () =>
    createdResources(cluster.localAws.context).flatMap(({ type, physicalId }) =>
      lastingTypes.includes(type) ? physicalId : [],
    );
  const processes = async () => (await cluster.members()).map(({ status }) => [status?.member?.id, status?.etcd.pid]);
  const before = { resources: lasting(), processes: await processes() };
  const clients = await startClients(cluster, { etcd: options.etcd, mostLost: 0.02 });

  await deployCluster(cluster.localAws, await prepareTestCluster(options));
  const settings = createdResources(cluster.localAws.context).find(({ type }) => type === 'Custom::ClusterSettings');
  const release = String(settings?.properties.AgentSha256).slice(0, 7);
  // The agents change one at a time, so old and new ones work side by side meanwhile.
  await eventually('all agents run the new release', async () =>
    (await cluster.members()).every(({ status }) => status?.agentVersion.endsWith(release) && status.member !== null),
  );
  expect({ resources: lasting(), processes: await processes() }).toEqual(before);

  await succeeds(upgrade(cluster, { to: '3.5.36' }));
  await clients.wereServed();
  await expectUpgraded(cluster, '3.5.36', 3);
  await eventually('the archive can be restored', () => succeeds(testRestore(cluster, {})));
});
