/**
 * The machine of an instance: a folder as its file system, its metadata service, the software that user data installs,
 * and the agent, which is restarted like a systemd unit with Restart=always.
 *
 * Not supported: running the user data script itself, separate volumes, users, systemd units, a network of its own.
 */
import { type ChildProcess, spawn } from 'node:child_process';
import { createHash } from 'node:crypto';
import { chmodSync, closeSync, existsSync, mkdirSync, openSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import type { Server } from 'node:http';
import { dirname, join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { layoutBelow } from '../../../../agent/host/layout.ts';
import { endProcess, readPidFile, readStartTime } from '../../../../agent/host/processes.ts';
import { launcher } from '../../../cdk/members/launcher.ts';
import { clusterFile, nodeOptions } from '../../../cdk/members/userData.ts';
import type { InstanceLinks } from '../../links/index.ts';
import { readInternetVariables } from '../internet.ts';
import type { ObjectStore } from '../s3/store.ts';
import { AwsError, type LocalContext } from '../wire/service.ts';
import { type MetadataSource, metadataPort, startMetadata } from './metadata.ts';
import { killProcesses } from './processes.ts';

/** Where user data installs the agent, below the root of an instance. */
export const agentBundle = 'usr/local/lib/etcd-agent/etcd-agent.cjs';

/** The same as `RestartSec` of the agent's unit. */
const restartDelayMs = 1_000;
/** Polling interval of user data. */
const pollMs = 250;

export interface Machine {
  /** Root of its file system. */
  readonly root: string;
  /** Starts the metadata service, runs user data and starts the agent. Throws an error if user data fails. */
  boot(): Promise<void>;
  /** Resolves once user data waits for an object, which may take any time. */
  readonly waiting: Promise<void>;
  /** Stops the agent and etcd, and keeps the disk. */
  stop(): Promise<void>;
  /** Stops all processes as a shutdown does, then starts the agent again with the same disk and address. */
  reboot(): Promise<void>;
  /** Kills all processes with SIGKILL, as a power failure does, and does not restart them. Keeps the disk. */
  cutPower(): Promise<void>;
  /** The environment of Run Command scripts. */
  readonly environment: Readonly<Record<string, string>>;
  /** Returns the command that runs a Run Command script, which is its last argument. Default: `/bin/sh -c`. */
  shell?(): readonly string[];
  /** Process id of the agent, or null if it is not running. */
  agentPid(): number | null;
}

/** The object store that user data reads. */
type Objects = Pick<ObjectStore, 'get' | 'read'>;

export function createMachine(
  context: LocalContext,
  links: InstanceLinks,
  objects: Objects,
  source: MetadataSource,
): Machine {
  const { instanceId, address, zone } = source.instance();
  const root = join(context.folder, 'instances', instanceId);
  const bundle = join(root, agentBundle);
  const node = context.instanceNode ?? process.execPath;
  const listenAddress = links.listenAddress(address);
  const environment = {
    PATH: `${join(root, 'usr/local/bin')}:${process.env.PATH ?? '/usr/bin:/bin'}`,
    ...readInternetVariables(),
    ETCD_AGENT_ROOT: root,
    ETCD_AGENT_SUPERVISOR: 'child',
    ETCD_AGENT_STATUS_ADDRESS: address,
    ...(listenAddress !== null && { ETCD_AGENT_LISTEN_ADDRESS: listenAddress }),
    AWS_ENDPOINT_URL: context.endpoint,
    // Two minutes on EC2.
    ETCD_AGENT_ACCEPTED_AFTER_SECONDS: '1',
    // Five minutes on EC2.
    ETCD_AGENT_VOLUME_WAIT_SECONDS: '30',
    ...(context.memoryMiB !== undefined && { ETCD_AGENT_MEMORY_MIB: String(context.memoryMiB) }),
    AWS_EC2_METADATA_SERVICE_ENDPOINT: `http://${address}:${metadataPort}`,
  };
  let metadata: Server | null = null;
  let agent: ChildProcess | null = null;
  let restart: NodeJS.Timeout | null = null;
  let stopped = false;
  let rebooting = false;
  const waiting = Promise.withResolvers<void>();

  function startAgent(): void {
    if (stopped || rebooting) return;
    mkdirSync(join(root, 'var/log/etcd-agent'), { recursive: true });
    const output = openSync(join(root, 'var/log/etcd-agent/stdout.log'), 'a');
    const child = spawn(join(root, 'usr/local/bin/etcd-agent'), ['run'], {
      env: environment,
      cwd: root,
      stdio: ['ignore', output, output],
    });
    closeSync(output);
    agent = child;
    child.once('exit', (code, signal) => startAgain(child, `the agent exited (${signal ?? `exit code ${code}`})`));
    child.once('error', (error) => startAgain(child, `the agent could not be started: ${error.message}`));
  }

  function startAgain(ended: ChildProcess, why: string): void {
    // Node can report an exit after a reboot has started the next agent.
    if (ended !== agent) return;
    agent = null;
    if (stopped || rebooting) return;
    context.log(`${instanceId}: ${why}; restarting it`);
    restart = setTimeout(startAgent, restartDelayMs);
  }

  /** Sends SIGTERM to the agent, then to etcd, as systemd does, and kills all other processes. */
  async function shutDown(): Promise<void> {
    if (restart !== null) clearTimeout(restart);
    const startTime = agent?.pid === undefined ? null : readStartTime(agent.pid);
    if (agent?.pid !== undefined && startTime !== null) await endProcess({ pid: agent.pid, startTime });
    for (const name of ['agent.pid', 'etcd.pid']) {
      const running = readPidFile(join(root, 'run/etcd-agent', name));
      if (running !== null) await endProcess(running);
    }
    await killProcesses(root);
  }

  function disconnect(): Promise<void> {
    links.close(instanceId);
    return new Promise((resolve) => {
      if (metadata === null) return resolve();
      metadata.close(() => resolve());
      metadata.closeAllConnections();
    });
  }

  /**
   * Waits for the bucket, because the home region's stack creates it and may be deployed after this instance's
   * stack.
   */
  async function runUserData(): Promise<void> {
    const release = releaseIn(source.instance().userData);
    while (!stopped && !isThere(objects, release)) {
      waiting.resolve();
      await new Promise((resolve) => setTimeout(resolve, pollMs));
    }
    if (stopped) return;
    writeClusterFile(root, source.instance().userData);
    await installAgent(root, node, release, objects);
  }

  return {
    root,
    environment,
    waiting: waiting.promise,
    agentPid: () => agent?.pid ?? null,
    async boot() {
      if (stopped) return;
      mkdirSync(join(root, 'run/etcd-agent'), { recursive: true });
      // After a crash of the local AWS, the old agent may still run. It is replaced, because systemd runs one agent
      // only. etcd keeps running.
      const leftover = readPidFile(join(root, 'run/etcd-agent/agent.pid'));
      if (leftover !== null) await endProcess(leftover);
      if (stopped) return;
      metadata = await startMetadata(source);
      if (!stopped) await links.open({ instanceId, address, zone, root });
      if (stopped) return disconnect();
      // The Node of the first boot may have been moved or deleted.
      if (existsSync(bundle)) writeLauncher(root, node);
      else await runUserData();
      startAgent();
    },
    async stop() {
      stopped = true;
      await shutDown();
      await disconnect();
    },
    async reboot() {
      rebooting = true;
      await shutDown();
      rmSync(join(root, 'run'), { recursive: true, force: true });
      mkdirSync(join(root, 'run/etcd-agent'), { recursive: true });
      rebooting = false;
      // Without the bundle, user data has not finished and continues.
      if (existsSync(bundle)) startAgent();
    },
    async cutPower() {
      stopped = true;
      if (restart !== null) clearTimeout(restart);
      await killProcesses(root);
      await disconnect();
    },
  };
}

interface AgentRelease {
  readonly bucket: string;
  readonly key: string;
  readonly sha256: string;
}

/** Returns the agent release in the user data. Throws an error if it contains none. */
function releaseIn(userData: string): AgentRelease {
  const script = Buffer.from(userData, 'base64').toString('utf8');
  const value = (name: string) => assigned(script, name);
  return { bucket: value('AGENT_BUCKET'), key: value('AGENT_KEY'), sha256: value('AGENT_SHA256') };
}

/** Writes the file exactly as the user data script does. */
function writeClusterFile(root: string, userData: string): void {
  const script = Buffer.from(userData, 'base64').toString('utf8');
  const [, after] = script.split(`cat > ${clusterFile} <<'CLUSTER'\n`);
  if (after === undefined) return;
  const file = join(root, clusterFile);
  mkdirSync(dirname(file), { recursive: true });
  writeFileSync(file, after.slice(0, after.indexOf('CLUSTER\n')));
}

/** @throws AwsError if the instance may not read the object: user data would wait forever */
function isThere(objects: Objects, { bucket, key }: AgentRelease): boolean {
  try {
    return objects.get(bucket, key) !== null;
  } catch (error) {
    if (error instanceof AwsError && error.code === 'NoSuchBucket') return false;
    throw error;
  }
}

/** Does what user data does on EC2: downloads the agent, checks it and adds `etcd-agent` to the PATH. */
async function installAgent(root: string, node: string, release: AgentRelease, objects: Objects): Promise<void> {
  const { bucket, key, sha256 } = release;
  const object = objects.get(bucket, key);
  if (object === null) throw new Error(`user data: s3://${bucket}/${key} does not exist`);
  const bytes = await buffer(objects.read(object));
  const actual = createHash('sha256').update(bytes).digest('hex');
  if (actual !== sha256)
    throw new Error(`user data: the SHA-256 of s3://${bucket}/${key} is ${actual}, expected ${sha256}`);
  const bundle = join(root, agentBundle);
  // The data volume.
  mkdirSync(join(root, 'var/lib/etcd'), { recursive: true });
  mkdirSync(join(bundle, '..'), { recursive: true });
  writeLauncher(root, node);
  // Renamed when complete, because the existence of the bundle marks a finished boot.
  writeFileSync(`${bundle}.part`, bytes);
  renameSync(`${bundle}.part`, bundle);
}

function writeLauncher(root: string, node: string): void {
  const file = join(root, 'usr/local/bin/etcd-agent');
  const [bundle, releases] = [join(root, agentBundle), layoutBelow(root).agentReleases];
  mkdirSync(dirname(file), { recursive: true });
  writeFileSync(file, launcher({ node: `'${node}' ${nodeOptions}`, bundle, releases }));
  chmodSync(file, 0o755);
}

function assigned(script: string, name: string): string {
  const value = new RegExp(`^(?:export )?${name}=(['"]?)(.*?)\\1$`, 'm').exec(script)?.[2];
  if (value === undefined) throw new Error(`user data does not set ${name}`);
  return value;
}
