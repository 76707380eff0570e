/**
 * Runs etcd programs that find the cluster by its SRV records. They use the servers in /etc/resolv.conf, always on port
 * 53.
 */
import type { ChildProcess } from 'node:child_process';
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { closeSync, mkdtempSync, openSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { clientPort } from '#model/dns/addresses.ts';
import { identityFiles } from '../../../infra/cli/clientCertificate/issue.ts';
import { resolveEtcd, resolveEtcdctl } from '../../../infra/local/etcd/resolve.ts';
import { connects } from '../../loopback.ts';
import { eventually, type TestCluster } from './cluster.ts';
import { kill } from './commands.ts';
import { spawnWithFile, whyNoMounts } from './ownMounts.ts';

export interface EtcdDiscovery {
  /** File with the CA certificates of the cluster. */
  readonly authorities: string;
  /** Runs etcdctl as the client of this test. Returns its stdout. Throws an error with its output if it fails. */
  etcdctl(...args: readonly string[]): Promise<string>;
  /**
   * Starts a gateway or proxy that serves clients at `address`, port 2379, until `close`.
   * @returns the names that it discovered, in its order; empty for a proxy
   */
  serve(address: string, ...args: readonly string[]): Promise<readonly string[]>;
  close(): Promise<void>;
}

/** Returns why etcd's programs cannot use the DNS server of the local AWS; null if they can. */
export async function whyNoDiscovery(): Promise<string | null> {
  const why = whyNoMounts();
  if (why !== null) return why;
  const socket = createSocket('udp4').bind(53, '127.0.0.53');
  // EADDRINUSE also shows that port 53 is allowed.
  const refusal = await Promise.race([once(socket, 'listening').then(() => null), once(socket, 'error')]);
  if (refusal === null) socket.close();
  const { code } = (refusal?.[0] ?? {}) as NodeJS.ErrnoException;
  return code === 'EACCES' ? 'only root may listen on port 53, and etcd uses no other port for DNS' : null;
}

export async function openEtcdDiscovery(cluster: TestCluster, version: string): Promise<EtcdDiscovery> {
  const { address } = cluster.localAws.services.dns;
  const folder = mkdtempSync(join(cluster.folder, 'discovery-'));
  const resolver = join(folder, 'resolv.conf');
  writeFileSync(resolver, `nameserver ${address}\n`);
  const { key, certificate, authorities } = identityFiles(folder, 'client');
  const { identity } = cluster;
  if (identity === null) throw new Error('the cluster has no TLS');
  writeFileSync(key, identity.key, { mode: 0o600 });
  writeFileSync(certificate, identity.certificate);
  writeFileSync(authorities, identity.authorities);
  const shown = [`--cacert=${authorities}`, `--cert=${certificate}`, `--key=${key}`];
  const [etcd, etcdctl] = [await resolveEtcd(version), await resolveEtcdctl()];
  const domain = `--discovery-srv=${cluster.outputs.DiscoveryDomain}`;
  const served: ChildProcess[] = [];

  const start = (command: readonly string[], output: number) =>
    spawnWithFile(resolver, '/etc/resolv.conf', command, {
      cwd: folder,
      stdio: ['ignore', 'pipe', output],
      env: { PATH: process.env.PATH, ETCDCTL_API: '3' },
    });

  return {
    authorities,
    async etcdctl(...args) {
      const log = openSync(join(folder, 'etcdctl.log'), 'w');
      const child = start([etcdctl, domain, ...shown, ...args], log);
      closeSync(log);
      let out = '';
      child.stdout?.on('data', (chunk: Buffer) => (out += chunk));
      const [code] = await once(child, 'close');
      if (code === 0) return out;
      throw new Error(`etcdctl ${args.join(' ')}: exit ${code}: ${out}${readFileSync(join(folder, 'etcdctl.log'))}`);
    },
    async serve(listening, ...args) {
      const file = join(folder, `${args[0]}-${served.length}.log`);
      const output = openSync(file, 'w');
      const child = start([etcd, ...args, domain], output);
      closeSync(output);
      child.stdout?.resume();
      served.push(child);
      const log = () => readFileSync(file, 'utf8');
      const serving = eventually(`${args.join(' ')} serves`, () => connects(listening, clientPort));
      await serving.catch((error: Error) => {
        throw new Error(`${error.message}; its log ends with ${log().slice(-2_000)}`);
      });
      return endpointsIn(log());
    },
    async close() {
      await Promise.all(served.map(kill));
      rmSync(folder, { recursive: true, force: true });
    },
  };
}

/** Returns the names in a gateway's log line about its discovery. */
function endpointsIn(log: string): readonly string[] {
  const endpoints = /"discovered cluster from SRV".*?"endpoints":\[(.*?)\]/.exec(log)?.[1] ?? '';
  return [...endpoints.matchAll(/https:\/\/([^:"]+?)\.?:2379/g)].map(([, name = '']) => name);
}
