/** Random faults and operations on a real cluster, chosen by a seed. The cluster can survive each of them. */
import { setTimeout as sleep } from 'node:timers/promises';
import { quorum } from '#model/rules/membership.ts';
import type { Disturbance } from '../../../infra/local/aws/wire/disturbanceRules.ts';
import type { DisturbanceHandle } from '../../../infra/local/aws/wire/disturbances.ts';
import { type Random, seeded } from '../../simulation/machinery/random.ts';
import type { TestCluster } from '../support/cluster.ts';
import { describeGroup, type Member, terminate, updateGroup } from '../support/group.ts';
import { cutPower, type LastingFault, pause, wipe } from '../support/instanceFaults.ts';
import { startExecution, stopExecution } from './randomExecutions.ts';

interface RandomOperations {
  /** Descriptions of the operations so far. */
  readonly done: readonly string[];
  /** Runs one operation of the schedule, and waits. An operation does not depend on the others of its seed. */
  run(index: number): Promise<void>;
  /** Ends all lasting faults. */
  end(): Promise<void>;
}

type Operation = (cluster: TestCluster, random: Random, lasting: Lasting) => Promise<string | null>;
type Lasting = (forMs: number, fault: LastingFault) => void;

const operations: readonly Operation[] = [
  killEtcd,
  killAgent,
  killAgent,
  hang,
  disturb,
  disturb,
  terminateOne,
  loseOne,
  wipeOne,
  grow,
  shrink,
  startExecution,
  startExecution,
  stopExecution,
  waitLonger,
];

export function operationsOf(cluster: TestCluster, seed: number): RandomOperations {
  const done: string[] = [];
  const open = new Set<LastingFault>();
  const lasting: Lasting = (forMs, fault) => {
    open.add(fault);
    setTimeout(() => fault.end(), forMs).unref();
  };
  return {
    done,
    async run(index) {
      const random = seeded(seed * 1_000 + index);
      const operation = random.pick(operations);
      const text = (await operation(cluster, random, lasting)) ?? `no ${operation.name}`;
      process.stdout.write(`${index}. ${text}\n`);
      done.push(text);
      await sleep(random.between(200, 4_000));
    },
    async end() {
      for (const fault of open) fault.end();
      cluster.localAws.services.disturbances.removeAll();
    },
  };
}

async function anyMember(cluster: TestCluster, random: Random): Promise<Member> {
  return random.pick(await cluster.members());
}

/** Returns a member that the cluster can lose without losing its quorum; null if there is none. */
async function spare(cluster: TestCluster, random: Random): Promise<Member | null> {
  const chosen = random.next();
  const members = await cluster.members();
  const { Instances = [] } = await describeGroup(cluster);
  const staying = Instances.filter(({ LifecycleState }) => LifecycleState === 'InService');
  const healthy = members.filter(
    ({ instanceId, status }) =>
      status?.health.verdict === 'healthy' && staying.some(({ InstanceId }) => InstanceId === instanceId),
  );
  const listed = Math.max(0, ...healthy.map(({ status }) => status?.member?.members.length ?? 0));
  // Another voter may be joining.
  if (healthy.length - 1 < quorum(listed + 1)) return null;
  return healthy[Math.floor(chosen * healthy.length)] ?? null;
}

async function killEtcd(cluster: TestCluster, random: Random): Promise<string | null> {
  const { instanceId, status } = await anyMember(cluster, random);
  if (!status?.etcd.pid) return null;
  signal(status.etcd.pid);
  return `etcd of ${instanceId} killed`;
}

async function killAgent(cluster: TestCluster, random: Random): Promise<string | null> {
  const { instanceId } = await anyMember(cluster, random);
  const pid = cluster.localAws.services.ec2.machine(instanceId)?.agentPid();
  if (!pid) return null;
  signal(pid);
  return `agent of ${instanceId} killed`;
}

function signal(pid: number): void {
  try {
    process.kill(pid, 'SIGKILL');
  } catch {
    // The process has already ended.
  }
}

async function hang(cluster: TestCluster, random: Random, lasting: Lasting): Promise<string> {
  const { instanceId } = await anyMember(cluster, random);
  const forMs = Math.round(random.between(1_000, 8_000));
  lasting(forMs, await pause(cluster.localAws, instanceId));
  return `${instanceId} hangs for ${forMs} ms`;
}

async function disturb(cluster: TestCluster, random: Random, lasting: Lasting): Promise<string> {
  const service = random.pick(['ec2', 'autoscaling', 'dynamodb']);
  const kinds = ['throttle', 'error', 'drop', ...(service === 'dynamodb' ? [] : ['partialPage', 'stale'])];
  const kind = random.pick(kinds);
  const [probability, forMs] = [random.pick([0.3, 0.7, 1]), Math.round(random.between(1_000, 8_000))];
  const seed = random.below(1_000);
  // Affects only instances, because the test calls these services too.
  const rule = { service, kind, probability, seed, caller: /\/i-/ } as Disturbance;
  const handle: DisturbanceHandle = cluster.localAws.services.disturbances.add(rule);
  lasting(forMs, { end: () => handle.remove() });
  return `${service}: ${kind} ${probability} for ${forMs} ms`;
}

async function terminateOne(cluster: TestCluster, random: Random): Promise<string | null> {
  const member = await spare(cluster, random);
  if (member === null) return null;
  await terminate(cluster, member.instanceId);
  return `${member.instanceId} terminated by the group`;
}

async function loseOne(cluster: TestCluster, random: Random): Promise<string | null> {
  const member = await spare(cluster, random);
  if (member === null) return null;
  await cutPower(cluster.localAws, member.instanceId);
  return `${member.instanceId} lost`;
}

async function wipeOne(cluster: TestCluster, random: Random): Promise<string | null> {
  const disks = random.pick(['data', 'data and state'] as const);
  const member = await spare(cluster, random);
  if (member === null) return null;
  await wipe(cluster.localAws, member.instanceId, disks);
  return `${disks} of ${member.instanceId} wiped`;
}

async function grow(cluster: TestCluster): Promise<string> {
  await updateGroup(cluster, { MinSize: 5, MaxSize: 6, DesiredCapacity: 5 });
  return 'capacity set to 5';
}

/** Lets operations get further. */
async function waitLonger(_: TestCluster, random: Random): Promise<string> {
  const forMs = Math.round(random.between(5_000, 60_000));
  await sleep(forMs);
  return `${forMs} ms pass`;
}

/** Only with 5 healthy members, because the cluster must keep its quorum without the two that leave. */
async function shrink(cluster: TestCluster): Promise<string | null> {
  const members = await cluster.members();
  const { DesiredCapacity = 0 } = await describeGroup(cluster);
  const healthy = members.filter(({ status }) => status?.health.verdict === 'healthy').length;
  if (DesiredCapacity !== 5 || members.length !== 5 || healthy !== 5) return null;
  await updateGroup(cluster, { MinSize: 3, MaxSize: 4, DesiredCapacity: 3 });
  return 'capacity set to 3';
}
