/** Processes of etcd without agents, behind the proxies of the local AWS. In a simulation they are the model. */
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { peerUrl } from '#model/dns/addresses.ts';
import { buildEtcdArguments, withListenAddress } from '#model/process/arguments.ts';
import { hiddenAddress } from '../../../../infra/local/links/configuration.ts';
import { startProxies } from '../../../../infra/local/links/proxyProcess.ts';
import { type Link, undisturbed } from '../../../../infra/local/links/rules.ts';

export interface Member {
  readonly name: string;
  readonly address: string;
  version: string;
  isLearner: boolean;
  isCutOff: boolean;
  process: ChildProcess | null;
}

export type Members = ReturnType<typeof createMembers>;

const region = 'eu-west-1';

/**
 * @param network first three octets
 * @param binaries paths by version
 */
export function createMembers(network: string, binaries: Readonly<Record<string, string>>) {
  const folder = mkdtempSync(join(tmpdir(), 'members-'));
  const proxies = startProxies(() => {});
  /** The members of the cluster. */
  const listed = new Set<Member>();
  /** Further links between members, by their names. */
  const disturbed: Link[] = [];
  let count = 0;

  async function connect(): Promise<void> {
    const instances = [...listed].map(({ name, address }) => ({
      instanceId: name,
      address,
      zone: `${region}a`,
      root: join(folder, name),
    }));
    const cuts = [...listed].filter(({ isCutOff }) => isCutOff);
    const ends = cuts.flatMap(({ name }) => [
      { from: name, to: region },
      { from: region, to: name },
    ]);
    const links = [...ends.map((link) => ({ ...undisturbed, ...link, cut: true })), ...disturbed];
    await proxies.configure({ regions: [{ region, network }], instances, links });
  }

  async function kill(member: Member): Promise<void> {
    const { process: child } = member;
    if (child !== null) await Promise.all([once(child, 'exit'), child.kill('SIGKILL')]);
  }

  return {
    listed,
    disturbed,
    connect,
    kill,
    next(version: string, isLearner = false): Member {
      count++;
      return { name: `i-${count}`, address: `${network}.${count}`, version, isLearner, isCutOff: false, process: null };
    },
    async start(member: Member, clusterState: 'new' | 'existing' = 'existing'): Promise<void> {
      await connect();
      const { name, version, address } = member;
      const args = buildEtcdArguments({
        name,
        version,
        address,
        clusterState,
        clusterToken: 'test',
        dataDir: join(folder, name, 'data'),
        members: [...listed].map((one) => ({ name: one.name, peerUrl: peerUrl(one.address) })),
      });
      member.process = spawn(binaries[version] ?? '', withListenAddress(args, hiddenAddress(address)), {
        stdio: ['ignore', 'ignore', 'ignore'],
      });
      member.process.once('exit', () => Object.assign(member, { process: null }));
    },
    async close(): Promise<void> {
      await Promise.all([...[...listed].map(kill), proxies.close()]);
      rmSync(folder, { recursive: true, force: true });
    },
  };
}
