/** One real etcd, with the agent's command line. */
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { peerUrl } from '#model/dns/addresses.ts';
import { buildEtcdArguments } from '#model/process/arguments.ts';
import { getDatabasePath, readLastRevision } from '#storage/bbolt/database.ts';
import type { EtcdCommand } from '../../agent/host/etcdProcess.ts';
import { resolveEtcd } from '../../infra/local/etcd/resolve.ts';
import { waitUntil } from '../jest/time.ts';

export const memberName = 'i-0123456789abcdef0';

export async function singleMember(version: string, address: string, folder: string): Promise<EtcdCommand> {
  const dataDir = join(folder, 'data');
  const members = [{ name: memberName, peerUrl: peerUrl(address) }];
  const spec = {
    name: memberName,
    version,
    dataDir,
    address,
    members,
    clusterToken: 'test',
    clusterState: 'new',
  } as const;
  return { binary: await resolveEtcd(version), arguments: buildEtcdArguments(spec), dataDir };
}

export interface EtcdServer extends AsyncDisposable {
  readonly address: string;
  readonly dataDir: string;
  kill(): Promise<void>;
  /** Also deletes its data. */
  stop(): Promise<void>;
}

/** @param folder with the data of an earlier member below `data`; default: an empty one */
export async function startEtcd(
  version: string,
  address: string,
  folder = mkdtempSync(join(tmpdir(), 'etcd-server-')),
  flags: readonly string[] = [],
): Promise<EtcdServer> {
  const { binary, arguments: args, dataDir } = await singleMember(version, address, folder);
  const child: ChildProcess = spawn(binary, [...args, ...flags], { stdio: 'ignore', cwd: folder });
  const ended = once(child, 'exit');
  const kill = async () => {
    child.kill('SIGKILL');
    await ended;
  };
  return {
    address,
    dataDir,
    kill,
    [Symbol.asyncDispose](this: EtcdServer) {
      return this.stop();
    },
    async stop() {
      await kill();
      rmSync(folder, { recursive: true, force: true });
    },
  };
}

/** Waits until the database file has this revision. etcd acknowledges a write first, and commits it later. */
export async function awaitCommit(dataDir: string, revision: number): Promise<void> {
  const isCommitted = () => {
    try {
      return readLastRevision(getDatabasePath(dataDir)) >= revision;
    } catch (error) {
      // A read that meets a commit can fail in any way, also as only a mistake in the code otherwise does.
      throw new Error('the database is not readable', { cause: error });
    }
  };
  await waitUntil(isCommitted);
}
