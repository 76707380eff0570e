/** Follows docs/adopting.md#from-kubeadm, while a client writes through two API servers. */
import { cpSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import { readArguments } from '../../agent/host/processes.ts';
import { deployCluster } from '../../infra/local/start/deploy.ts';
import {
  eventually,
  openTestCluster,
  prepareTestCluster,
  succeeds,
  type TestCluster,
  within,
} from '../cluster/support/cluster.ts';
import { whyNoDiscovery } from '../cluster/support/etcdDiscovery.ts';
import { expectSoft } from '../jest/expectations.ts';
import { createTestSignal, onTestFinished } from '../jest/lifecycle.ts';
import { requireProgram } from '../packages.ts';
import { type ControlPlaneNode, createControlPlane, installKubeadm, nodeAddresses } from './kubeadm.ts';
import { startBalancer } from './kubernetes.ts';
import { addLog, keepLogs } from './leadership.ts';
import { startLoad } from './load.ts';
import { announce, expectUndisturbed, saveLogs } from './moving.ts';
import { createReader, recipeOf } from './recipes.ts';

const recipe = recipeOf('From kubeadm', 'docs/adopting.md');
const kubectl = 'kubectl --kubeconfig /etc/kubernetes/admin.conf';
const oldLimits = { 'quota-backend-bytes': '4294967296', 'max-request-bytes': '10485760' };
/** Above etcd's default limit of a request. No ConfigMap may be that large. */
const largeObject = {
  apiVersion: 'apps/v1',
  kind: 'ControllerRevision',
  metadata: { name: 'large' },
  revision: 1,
  data: { text: 'x'.repeat(1_800_000) },
};

/** Returns the page's settings for both deployments, without what only exists on AWS. */
function readSettings() {
  const { vpcId: _, adopt, ...kept } = JSON.parse(`{${recipe.blockWith('"adopt"')}}`)['etcd-appliance'];
  const own = { ...kept, tls: true, clientCidrs: ['127.0.0.0/8'] };
  const options = { members: 3, etcd: kept.etcdVersion as string };
  return {
    adopt: adopt as { readonly endpoints: readonly string[]; readonly secretArn: string },
    first: { ...options, settings: { ...own, adopt } },
    last: { ...options, settings: { ...own, ...JSON.parse(`{${recipe.blockWith('"advertiseNames"')}}`) } },
  };
}

/** Creates the control plane, deploys the stack beside it, and follows the page that far. */
async function deployBesideKubeadm(page: ReturnType<typeof createReader>) {
  const { adopt, first: options } = readSettings();
  const programs = await installKubeadm(options.etcd);
  const closing = createTestSignal();
  let nodes: readonly ControlPlaneNode[] = [];
  const replaced = new Map(adopt.endpoints.map((url, index) => [new URL(url).hostname, nodeAddresses[index] ?? '']));
  onTestFinished(() => Promise.all(nodes.map(({ host }) => host.close())).then(() => undefined));
  const cluster = await openTestCluster({
    ...options,
    async opened(localAws) {
      nodes = await createControlPlane({ localAws, closing }, programs, oldLimits);
      replaced.set(adopt.secretArn, (await nodes[0]?.run(page.next('create-secret')))?.trim() ?? '');
      page.next('"adopt"');
    },
    revised: (template) => [...replaced].reduce((text, [example, own]) => text.replaceAll(example, own), template),
  });
  onTestFinished(cluster.close);
  return { cluster, nodes };
}

/** Repeats a command while the preflight refuses it: an instance can still be installing the release. */
function runWhenReady(node: ControlPlaneNode, script: string, attempts = 5): Promise<string> {
  return node.run(script).catch((error: Error) => {
    if (attempts === 1 || !/still being installed|did not answer in time|no answer within/.test(error.message))
      throw error;
    return runWhenReady(node, script, attempts - 1);
  });
}

/** Waits until all members are healthy, and each has restarted with this argument. */
function awaitRestarts(cluster: TestCluster, argument: RegExp): Promise<boolean> {
  return within(180_000, `all members run with ${argument}`, async () =>
    (await cluster.members()).every(
      ({ status }) =>
        status?.health.verdict === 'healthy' && readArguments(status.etcd.pid ?? 0).some((one) => argument.test(one)),
    ),
  );
}

test('a cluster of kubeadm moves in while Kubernetes serves, and ends with new names and the new CA', async () => {
  const why = await whyNoDiscovery();
  if (why !== null) throw new Error(`the API servers cannot use the local DNS: ${why}`);
  requireProgram('jq', 'the recipe for kubeadm');
  requireProgram('aws', 'the recipe for kubeadm', 'awscli');
  // Before the load, from which the synthesis would take a core.
  const withoutAdopt = await prepareTestCluster(readSettings().last);
  const page = createReader(recipe);
  const { cluster, nodes } = await deployBesideKubeadm(page);
  const [first, second] = nodes as [ControlPlaneNode, ControlPlaneNode];
  const logs = keepLogs(cluster);
  for (const { host, name } of nodes) addLog(logs, host, name);
  onTestFinished(() => saveLogs('kubeadm', [logs, first.host.folder, second.host.folder]));

  announce('Kubernetes starts');
  const start = (address: string) => (address === first.address ? first : second).startApiServer();
  const balancer = await startBalancer(first.host, [first.address, second.address], start);
  writeFileSync(join(first.host.folder, 'large.json'), JSON.stringify(largeObject));
  await first.run(`kubeadm init phase upload-config kubeadm --config init.yaml\n${kubectl} create -f large.json`);
  const load = startLoad({ ...balancer, name: 'Kubernetes', host: first.host, renew: async () => undefined }, 200);

  announce('the new CA is signed');
  const refusal = await first.run('npx etcd-appliance adopt --dry-run').catch(({ message }: Error) => message);
  expectSoft(refusal.match(/do not trust the new CA|SSL routines/g), refusal).toEqual(['do not trust the new CA']);
  await first.run(page.next('openssl x509'));
  const plan = await runWhenReady(first, page.next('--dry-run'));
  announce(plan);
  expectSoft(plan).toContain('quotaMiB: 4096 in the old cluster, 4096 in this stack');
  expectSoft(plan).toContain('watchProgressSeconds: 5 in the old cluster, 5 in this stack');
  expectSoft(plan).toMatch(/ 18\d{5} bytes with its key \/registry\/controllerrevisions\/default\/large/);
  expectSoft(plan).not.toMatch(/STUPS|and deploy/);

  announce('the new members join');
  expectSoft(await runWhenReady(first, page.next('adopt --observe'))).toMatch(/In use\s+- node-\d.*\s+- node-\d/i);

  announce('the API servers move');
  await first.run(page.next('kubeadm-config'));
  const file = join(first.host.folder, 'cluster.yaml');
  writeFileSync(file, readFileSync(file, 'utf8').replace(/^etcd:\n( .*\n)+/m, page.next('external:')));
  cpSync(file, join(second.host.folder, 'cluster.yaml'));
  const move = page.next('control-plane apiserver');
  for (const node of [first, second]) await balancer.restart(node.address, () => node.run(move));

  announce('the old members leave');
  // On a terminal, the operator would answer the question.
  const adopted = await first.run(`${page.next('--confirm').trim()} --yes`);
  announce(adopted);
  expect(adopted).toContain('Cluster adopted');
  const removeManifest = page.next('etcd.yaml');
  for (const node of nodes) await node.run(removeManifest).then(node.syncEtcd);
  await first.run(page.next('upload-config'));
  expectSoft(await first.run(`${kubectl} -n kube-system get configmap kubeadm-config -o yaml`)).toContain('external:');
  await awaitRestarts(cluster, /^--peer-cert-allowed-cn/);
  const status = page.next('status');
  expectSoft(await eventually('status finds no problem', () => first.run(status))).not.toContain('Not restarted');

  announce('the setting adopt is removed');
  page.next('"advertiseNames"');
  const { FirstExecutionArn = '' } = await deployCluster(cluster.localAws, withoutAdopt);
  await awaitRestarts(cluster, /^--advertise-client-urls=.*etcd\.internal/);
  await succeeds(cluster.ended(FirstExecutionArn));
  const members = await cluster.members();
  const connect = (address: string, files: string) =>
    first
      .run(
        `curl -sS --cacert /etc/kubernetes/pki/etcd-appliance/ca.crt --cert ${files}.crt --key ${files}.key https://${address}:2379/version`,
      )
      .then(
        () => true,
        () => false,
      );
  for (const { address } of members)
    await within(120_000, `${address} accepts only the new CA`, async () => {
      const acceptsOld = await connect(address, '/etc/kubernetes/pki/apiserver-etcd-client');
      return !acceptsOld && connect(address, '/etc/kubernetes/pki/etcd-appliance/client');
    });
  await eventually('status finds no problem', () => first.run(status));

  announce('the certificates are renewed');
  const renew = page.next('--renew');
  await second.run(renew);
  // An open connection would hide a client that is locked out.
  await balancer.restart(first.address, () => first.run(renew));
  expect(page.left).toEqual([]);

  expectSoft(await first.run(`${kubectl} label controllerrevision large moved=yes`)).toContain('labeled');
  const names = (await cluster.members())[0]?.status?.member?.members.map(({ name }) => name);
  expectSoft(names?.toSorted()).toEqual(members.map(({ instanceId }) => instanceId).toSorted());
  await expectUndisturbed(load, logs);
});
