/** Deploys the product for one test, into a local AWS with its own folder and loopback addresses. */
import { cpSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { DescribeExecutionCommand, SFNClient } from '@aws-sdk/client-sfn';
import { presentToEtcd } from '../../../agent/clients/etcd/etcdHttp.ts';
import type { TlsIdentity } from '../../../agent/clients/http.ts';
import type { Description } from '../../../agent/protocol.ts';
import { followExecution } from '../../../infra/cli/executions/follow.ts';
import type { Instance } from '../../../infra/local/aws/ec2/instance.ts';
import { type LocalAws, type LocalAwsOptions, openLocalAws } from '../../../infra/local/aws/localAws.ts';
import type { SlowTimes } from '../../../infra/local/aws/slowTimes.ts';
import {
  deployCluster,
  localRegions,
  type Prepared,
  placeLocally,
  prepareCluster,
  setRoundTrip,
} from '../../../infra/local/start/deploy.ts';
import { holdLogs } from '../../jest/failureLogs.ts';
import { poll } from '../../jest/poll.ts';
import { clientIdentity } from './clientIdentity.ts';

/** Factor on all time limits, because the limits were chosen on a fast machine. */
const patience = 4;

/** The end of an execution. `path` has a line for each state that it entered. */
export interface Ended {
  readonly status: string;
  readonly error?: string;
  readonly cause?: string;
  readonly output?: string;
  readonly path: readonly string[];
}

export interface TestCluster extends AsyncDisposable {
  readonly localAws: LocalAws;
  readonly folder: string;
  readonly outputs: Readonly<Record<string, string>>;
  readonly states: SFNClient;
  /** Identity that this process presents to etcd; null with plain HTTP, or if the test presents its own. */
  readonly identity: TlsIdentity | null;
  /** ARN of the execution that the deployment started. */
  readonly firstExecution: string;
  /** Waits for the end of an execution. */
  ended(executionArn: string): Promise<Ended>;
  members(): Promise<{ instanceId: string; address: string; status: Description | null }[]>;
  /** Aborted by `close`, which stops the background work of the test. */
  readonly closing: AbortSignal;
  /** Stops the processes and deletes the folder. Idempotent. */
  close(): Promise<void>;
}

export interface TestClusterOptions {
  /** In one region, or in each of two or three regions. */
  readonly members:
    | number
    | readonly [home: number, second: number]
    | readonly [home: number, second: number, third: number];
  readonly etcd: string;
  /**
   * Whether members and this process use TLS. Off by default, because most tests do not depend on it. It costs 13 %
   * more CPU time: 16.3 s, not 14.4 s, for a bootstrap and an upgrade of three members. One test of each kind uses TLS.
   */
  readonly tls?: boolean;
  /** Fields of `etcd-appliance` in cdk.json. */
  readonly settings?: Readonly<Record<string, unknown>>;
  /** Called with the folder that is the instance's file system. If it throws, the instance does not boot. */
  readonly beforeBoot?: (instance: Instance, root: string) => void | Promise<void>;
  /** Changes the synthesized template before the deployment, for values that the settings do not allow. */
  readonly revised?: (template: string) => string;
  /** Default: that of these sources and options. */
  readonly assembly?: string;
  /** Lets partitions.ts cut the members of one region off from each other. See LocalAwsOptions. */
  readonly links?: boolean;
  /** Of each instance. Default: that of this machine. */
  readonly memoryMiB?: number;
  /** The delays of AWS. Only a simulation has the time for them. */
  readonly slow?: SlowTimes;
  /** Round trip between every two regions in milliseconds. */
  readonly roundTripMs?: number;
  /** Called before the deployment. */
  readonly opened?: (localAws: LocalAws) => unknown;
}

/** Returns the assembly and the release. Both are cached. */
export function prepareTestCluster(options: TestClusterOptions): Promise<Prepared> {
  // A leaving member waits for the TTL of its DNS records.
  const settings = { recordTtlSeconds: 1, tls: options.tls ?? false, ...membersOf(options), ...options.settings };
  return prepareCluster({ etcd: options.etcd }, settings);
}

/** Opens a local AWS, and announces it to the simulation, if there is one, which then enforces its security groups. */
async function openAnnouncedAws(options: LocalAwsOptions): Promise<LocalAws> {
  const localAws = await openLocalAws(options);
  (process as NodeJS.EventEmitter).emit('localAws', localAws);
  return localAws;
}

export async function openTestCluster(options: TestClusterOptions): Promise<TestCluster> {
  const folder = mkdtempSync(join(tmpdir(), 'etcd-appliance-'));
  const prepared = await prepareTestCluster(options);
  const { beforeBoot } = options;
  const localAws = await openAnnouncedAws({
    folder,
    memoryMiB: options.memoryMiB,
    instanceNode: process.env.INSTANCE_NODE,
    slow: options.slow,
    links: options.links ?? typeof options.members !== 'number',
    ...(beforeBoot && {
      beforeBoot: (instance) => beforeBoot(instance, join(folder, 'instances', instance.instanceId)),
    }),
  });
  try {
    await options.opened?.(localAws);
    if (typeof options.members !== 'number')
      await setRoundTrip(localAws, options.roundTripMs ?? 0, localRegions.slice(0, options.members.length));
    const { revised, assembly: synthesized = prepared.assembly } = options;
    const assembly = revised === undefined ? synthesized : revisedCopy(synthesized, folder, revised);
    const outputs = await deployCluster(localAws, { ...prepared, assembly });
    const identity = options.tls ? await clientIdentity({ localAws, outputs }) : null;
    presentToEtcd(identity);
    return testCluster(localAws, folder, outputs, identity);
  } catch (error) {
    await localAws.close();
    throw error;
  }
}

/** The home region and the second region. */
export const testRegions = [localRegions[0], localRegions[1]] as const;
export const threeTestRegions = localRegions;

function membersOf({ members }: TestClusterOptions): Readonly<Record<string, unknown>> {
  if (typeof members === 'number') return { members };
  return { regions: placeLocally(members) };
}

export function revisedCopy(assembly: string, folder: string, revised: (template: string) => string): string {
  const copy = join(folder, 'assembly');
  cpSync(assembly, copy, { recursive: true });
  for (const name of readdirSync(copy).filter((file) => file.endsWith('.template.json')))
    writeFileSync(join(copy, name), revised(readFileSync(join(copy, name), 'utf8')));
  return copy;
}

/** Opens a test cluster and waits until its first execution has created the cluster. */
export async function createdCluster(options: TestClusterOptions): Promise<TestCluster> {
  const cluster = await openTestCluster(options);
  try {
    await succeeds(cluster.ended(cluster.firstExecution));
    return cluster;
  } catch (error) {
    await cluster.close();
    throw error;
  }
}

/** @throws Error with the cause if the execution did not succeed */
export async function succeeds(end: Ended | Promise<Ended>): Promise<Ended> {
  const ended = await end;
  if (ended.status === 'SUCCEEDED') return ended;
  throw new Error(`the execution ended with ${ended.status}: ${ended.error}: ${ended.cause}`);
}

/** Options of an SDK client that calls the local AWS as the operator. */
export function sdkOptions({ endpoint, credentials, context }: LocalAws, region = context.region) {
  return { endpoint, credentials, region };
}

/** Closes the local AWS and opens it again with the same data, as Ctrl-C and the next `npm start` do. */
export async function reopen(cluster: TestCluster): Promise<TestCluster> {
  cluster.states.destroy();
  await cluster.localAws.close();
  const { folder, outputs, identity } = cluster;
  return testCluster(await openAnnouncedAws({ folder }), folder, outputs, identity);
}

/** Returns the cluster that a local AWS runs. */
export function testCluster(
  localAws: LocalAws,
  folder: string,
  outputs: Readonly<Record<string, string>>,
  identity: TlsIdentity | null,
): TestCluster {
  const states = new SFNClient(sdkOptions(localAws));
  const closing = new AbortController();
  let closed: Promise<void> | undefined;
  async function close(): Promise<void> {
    closing.abort();
    presentToEtcd(null);
    states.destroy();
    await localAws.close();
    holdLogs(folder);
    rmSync(folder, { recursive: true, force: true });
  }
  return {
    localAws,
    folder,
    outputs,
    states,
    identity,
    firstExecution: outputs.FirstExecutionArn ?? '',
    async ended(executionArn) {
      const path: string[] = [];
      const end = await followExecution(
        states,
        executionArn,
        (line) => path.push(line),
        () => nextChange(localAws),
      );
      const { output } = await states.send(new DescribeExecutionCommand({ executionArn }));
      return { ...end, ...(output !== undefined && { output }), path };
    },
    members: () => statusOfAll(localAws),
    closing: closing.signal,
    close() {
      closed ??= close();
      return closed;
    },
    [Symbol.asyncDispose]() {
      return this.close();
    },
  };
}

function nextChange(localAws: LocalAws): Promise<void> {
  return new Promise((resolve) => {
    const timer = setTimeout(done, 250);
    function done(): void {
      clearTimeout(timer);
      localAws.context.events.off('change', done);
      resolve();
    }
    localAws.context.events.once('change', done);
  });
}

/** Returns the instances of all regions that are not terminated. */
export async function allInstances({ localAws }: Pick<TestCluster, 'localAws'>) {
  return (await Promise.all(localAws.regions().map((region) => region.instances()))).flat();
}

async function statusOfAll(localAws: LocalAws): ReturnType<TestCluster['members']> {
  // On a busy machine, an instance can still shut down after the operation that replaced it.
  const members = (await allInstances({ localAws })).filter(({ state }) => state !== 'shutting-down');
  return Promise.all(
    members.map(async ({ instanceId, address }) => ({ instanceId, address, status: await statusOf(address) })),
  );
}

/** Returns the status of the agent at this address; null if it does not answer. */
export async function statusOf(address: string): Promise<Description | null> {
  try {
    const answer = await fetch(`http://${address}:2378/status`, { signal: AbortSignal.timeout(5000) });
    return (await answer.json()) as Description;
  } catch {
    return null;
  }
}

/**
 * Polls until `ask` returns a truthy value, and returns that value. Errors count as "not yet", except mistakes in the code.
 * @param withinMs what a fast and idle machine needs at most. The simulation asserts the product's times
 */
export function eventually<T>(
  what: string,
  ask: () => Promise<T | null | false | undefined>,
  withinMs = 30_000,
): Promise<T> {
  return poll(ask, { what, limitMs: withinMs * patience, intervalMs: 250 });
}

/** Does the same as `eventually`, with the time limit first. */
export function within<T>(limitMs: number, what: string, ask: () => Promise<T | null | false | undefined>): Promise<T> {
  return eventually(what, ask, limitMs);
}
