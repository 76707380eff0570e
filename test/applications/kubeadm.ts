/** Control plane nodes whose certificates and manifests the real kubeadm writes. The test acts as their kubelet. */
import type { ChildProcess } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { cpSync, existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { resolveEtcd } from '../../infra/local/etcd/resolve.ts';
import type { TestCluster } from '../cluster/support/cluster.ts';
import { kill } from '../cluster/support/commands.ts';
import { installFromCondaForge } from '../condaForge.ts';
import { ownAddress } from '../loopback.ts';
import { type ApiServer, installApiServer, kubernetesVersion, startApiServer } from './apiServer.ts';
import { type ClientHost, openClientHost } from './clientHost.ts';
import { setCluster } from './moving.ts';

export interface ControlPlaneNode {
  readonly name: string;
  readonly address: string;
  /** Its folder is the root of the node's file system. */
  readonly host: ClientHost;
  /** Runs a script of the recipe on this node, with the variables `CLIENT` and `ADDRESS`. */
  run(script: string): Promise<string>;
  /** Starts or stops etcd, so that it runs exactly if its manifest exists. */
  syncEtcd(): Promise<void>;
  /** Starts the API server as its manifest is now. */
  startApiServer(): Promise<ApiServer>;
}

export async function installKubeadm(etcd: string): Promise<Readonly<Record<string, string>>> {
  return {
    kubeadm: await installFromCondaForge('kubeadm', kubernetesVersion, 'kubernetes-node'),
    kubectl: await installFromCondaForge('kubectl', kubernetesVersion, 'kubernetes-client'),
    'kube-apiserver': await installApiServer(),
    etcd: await resolveEtcd(etcd),
  };
}

const numbers = [1, 2, 3];
export const nodeAddresses = numbers.map(ownAddress);
/** kubeadm replaces a loopback address with that of the machine, so it gets one for documentation (RFC 5737). */
const configuredAddress = (number: number) => `192.0.2.${number}`;
/** Stands for 127.0.0.1 of a node, which all nodes would share here. */
const localAddress = (number: number) => ownAddress(10 + number);

/**
 * Starts etcd on three nodes.
 * @param programs the result of `installKubeadm`
 * @param etcdFlags those that the operator has added to kubeadm's
 */
export async function createControlPlane(
  cluster: Pick<TestCluster, 'localAws' | 'closing'>,
  programs: Readonly<Record<string, string>>,
  etcdFlags: Readonly<Record<string, string>>,
): Promise<readonly ControlPlaneNode[]> {
  const token = randomUUID();
  const nodes: ControlPlaneNode[] = [];
  for (const number of numbers) {
    const node = openNode(openClientHost(cluster), number, token);
    const { folder, install } = node.host;
    for (const [name, path] of Object.entries(programs)) install(path, name);
    mkdirSync(join(folder, 'etc/kubernetes/pki/etcd'), { recursive: true });
    writeFileSync(join(folder, 'etc/kubernetes/pki/tokens.csv'), `${token},test,test,system:masters\n`);
    writeFileSync(join(folder, 'init.yaml'), buildConfiguration(number, etcdFlags));
    for (const file of nodes[0] === undefined ? [] : sharedFiles)
      cpSync(join(nodes[0]?.host.folder ?? '', 'etc/kubernetes/pki', file), join(folder, 'etc/kubernetes/pki', file));
    const phases = ['certs all', 'kubeconfig admin', 'kubeconfig super-admin', 'etcd local', 'control-plane apiserver'];
    await node.run(phases.map((phase) => `kubeadm init phase ${phase} --config init.yaml`).join('\n'));
    nodes.push(node);
  }
  for (const node of nodes) await node.syncEtcd();
  return nodes;
}

/** What `kubeadm join --control-plane` copies from the first node. */
const sharedFiles = [
  'sa.key',
  'sa.pub',
  ...['ca', 'front-proxy-ca', 'etcd/ca'].flatMap((ca) => [`${ca}.crt`, `${ca}.key`]),
];

function buildConfiguration(number: number, etcdFlags: Readonly<Record<string, string>>): string {
  const apiVersion = 'kubeadm.k8s.io/v1beta4';
  const toArguments = (flags: object) => Object.entries(flags).map(([name, value]) => ({ name, value }));
  const names = [ownAddress(number), localAddress(number)];
  const members = numbers.map((one) => `node-${one}=https://${configuredAddress(one)}:2380`).join();
  const node = {
    apiVersion,
    kind: 'InitConfiguration',
    nodeRegistration: { name: `node-${number}`, criSocket: 'unix:///none.sock' },
    localAPIEndpoint: { advertiseAddress: configuredAddress(number) },
  };
  // The service `kubernetes` cannot have a loopback address as an endpoint.
  const ofApiServer = { 'endpoint-reconciler-type': 'none', 'token-auth-file': '/etc/kubernetes/pki/tokens.csv' };
  const all = {
    apiVersion,
    kind: 'ClusterConfiguration',
    kubernetesVersion: `v${kubernetesVersion}`,
    controlPlaneEndpoint: `${nodeAddresses[0]}:6443`,
    networking: { serviceSubnet: '127.254.0.0/24' },
    apiServer: { certSANs: nodeAddresses, extraArgs: toArguments(ofApiServer) },
    etcd: {
      local: {
        serverCertSANs: names,
        peerCertSANs: names,
        extraArgs: toArguments({ 'initial-cluster': members, ...etcdFlags }),
      },
    },
  };
  return [node, all].map((document) => JSON.stringify(document)).join('\n---\n');
}

function openNode(host: ClientHost, number: number, token: string): ControlPlaneNode {
  const [name, address] = [`node-${number}`, ownAddress(number)];
  const onNode = (text: string) => text.replaceAll(/(?<![\w/])\/(etc\/kubernetes|var\/lib\/etcd)/g, `${host.folder}$&`);
  const manifestOf = (program: string) => join(host.folder, `etc/kubernetes/manifests/${program}.yaml`);

  /** Returns the command of a static pod, with the paths and the addresses that the node has here. */
  function readCommand(program: string): string {
    const flags = [...readFileSync(manifestOf(program), 'utf8').matchAll(/^ +- (--.*)$/gm)].map(([, flag]) => flag);
    const local = onNode(flags.map((flag) => `'${flag}'`).join(' '))
      .replaceAll('//127.0.0.1:', `//${localAddress(number)}:`)
      .replaceAll(/192\.0\.2\.(\d)/g, (_, host) => ownAddress(Number(host)));
    return `exec '${host.folder}/bin/${program}' ${local}`;
  }

  const variables = `CLIENT=kube-${number} ADDRESS=${configuredAddress(number)}`;
  const kubeadm = `kubeadm() { command kubeadm --rootfs '${host.folder}' "$@"; }`;
  let etcd: ChildProcess | undefined;
  return {
    name,
    address,
    host,
    run: (script) => host.run(`${setCluster}\n${variables}\n${kubeadm}\n${onNode(script)}`),
    async syncEtcd() {
      if (existsSync(manifestOf('etcd'))) etcd ??= host.start(name, readCommand('etcd'));
      else if (etcd !== undefined) await kill(etcd);
    },
    startApiServer() {
      const script = `${readCommand('kube-apiserver')} --bind-address=${address}`;
      return startApiServer(host, { address, script, token, caFile: onNode('/etc/kubernetes/pki/ca.crt') });
    },
  };
}
