/** Faults of agents, instances, disks, zones and regions. None destroys more data than the cluster can survive. */

import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { AutoScalingClient, TerminateInstanceInAutoScalingGroupCommand } from '@aws-sdk/client-auto-scaling';
import { createMemberNotes } from '../../../../agent/duties/runtime/memberNotes.ts';
import { layoutBelow } from '../../../../agent/host/layout.ts';
import { readPidFile } from '../../../../agent/host/processes.ts';
import { signalProcesses } from '../../../../infra/local/aws/ec2/processes.ts';
import { allOfAws } from '../../../../infra/local/links/places.ts';
import { sdkOptions } from '../../../cluster/support/cluster.ts';
import { crash, pause, wipe } from '../../../cluster/support/instanceFaults.ts';
import { logFileIn } from '../../etcd/etcdDisk.ts';
import { sicknesses } from '../../machinery/weather.ts';
import { makeSick } from '../health/sickness.ts';
import { silenceNextCall } from './awsFaults.ts';
import { disturb, type Fault, forMinutes, type Occasion } from './fault.ts';
import { diskOf, doom, type Host, hostsOf, type Scene } from './scene.ts';

type HostFault = (host: Host, occasion: Occasion) => unknown;

/** Chooses an instance, a moment after the call. In half of the cases it is one that the task's input names. */
export const onHost =
  (cause: HostFault): Fault =>
  async (moment) => {
    const { scene, call, random } = moment;
    await sleep(random.pick([1, 300, 3_000]) * random.next());
    const hosts = hostsOf(scene);
    const named = hosts.filter(({ instanceId }) => JSON.stringify(call.event.input).includes(instanceId));
    if (hosts.length === 0) return;
    const host = random.pick(random.chance(0.5) && named.length > 0 ? named : hosts);
    await cause(host, { ...moment, say: (details = '') => moment.say(`${host.instanceId} ${details}`) });
  };

/** Notes that the fault stops a member, so that a lost quorum does not count as the product's doing. */
function strike({ scene, say }: Occasion, details?: string): void {
  scene.struckAtMs = Date.now();
  say(details);
}

function signal({ machine }: Host, program: 'agent' | 'etcd', name: NodeJS.Signals): void {
  const found = readPidFile(join(layoutBelow(machine.root).run, `${program}.pid`));
  if (found !== null) signalProcesses([found], name);
}

const services = ['dynamodb', 'ec2', 'autoscaling', 'route53', 's3', 'ssm', 'states', 'lambda'];
const dropped = (which: { caller: RegExp } | { region: string }) =>
  services.map((service) => ({ service, kind: 'drop', ...which }) as const);

/** Cuts or restores the links from an instance or a region to all other places. */
export async function setCut({ cluster }: Scene, from: string, cut: boolean): Promise<void> {
  const { links } = cluster.localAws;
  // The local AWS forgets the links of a terminated instance.
  for (const to of links.regions())
    if (to !== from && links.refusal({ from, to, cut }) === null) await links.set({ from, to, cut });
}

async function cutOff(from: string, { scene, forMs }: Occasion): Promise<void> {
  await setCut(scene, from, true);
  await sleep(forMs);
  await setCut(scene, from, false);
}

/** @returns false if the cluster would not survive it */
async function lose(hosts: readonly Host[], occasion: Occasion): Promise<boolean> {
  if (!doom(occasion.scene, hosts)) return false;
  strike(occasion);
  await Promise.all(hosts.map(({ region, instanceId }) => region.services.ec2.lose(instanceId)));
  return true;
}

/** Kills etcd, which then fails at each start while the entry is in this set of the weather. */
async function failsWhileIn(set: Set<string>, entry: string, host: Host, occasion: Occasion): Promise<void> {
  strike(occasion, `for ${occasion.forMs} ms`);
  set.add(entry);
  signal(host, 'etcd', 'SIGKILL');
  await sleep(occasion.forMs);
  set.delete(entry);
}

/** Lasts long enough for the agents to act, in most cases. */
async function sicken(hosts: readonly Host[], occasion: Occasion): Promise<void> {
  const { scene, random } = occasion;
  const [sickness, forMs] = [random.pick(sicknesses), 2 * occasion.forMs];
  strike(occasion, `${sickness}, for ${forMs} ms`);
  await Promise.all(
    hosts.map(({ address, machine }) => makeSick(scene.weather, { address, root: machine.root }, sickness, forMs)),
  );
}

/** The faults of one instance. */
export const ofHost = {
  agentCrashes(host, { say }) {
    say();
    signal(host, 'agent', 'SIGKILL');
  },
  async agentHangs(host, { say, forMs }) {
    say(`for ${forMs} ms`);
    signal(host, 'agent', 'SIGSTOP');
    await sleep(forMs);
    signal(host, 'agent', 'SIGCONT');
  },
  agentLosesAws({ instanceId }, occasion) {
    occasion.say(`for ${occasion.forMs} ms`);
    return disturb(occasion, ...dropped({ caller: new RegExp(instanceId) }));
  },
  etcdCrashes(host, occasion) {
    strike(occasion);
    signal(host, 'etcd', 'SIGKILL');
  },
  instanceCrashes({ region, instanceId }, occasion) {
    strike(occasion);
    return crash(region, instanceId);
  },
  async instanceHangs({ region, instanceId }, occasion) {
    strike(occasion, `for ${occasion.forMs} ms`);
    const paused = await pause(region, instanceId);
    await sleep(occasion.forMs);
    paused.end();
  },
  instanceIsCutOff({ instanceId }, occasion) {
    strike(occasion, `for ${occasion.forMs} ms`);
    return cutOff(instanceId, occasion);
  },
  instanceIsLost: (host, occasion) => lose([host], occasion),
  zoneIsLost: ({ zone }, occasion) =>
    lose(
      hostsOf(occasion.scene).filter((host) => host.zone === zone),
      occasion,
    ),
  async diskIsLost(host, occasion) {
    if (!doom(occasion.scene, [host])) return;
    strike(occasion);
    await wipe(host.region, host.instanceId);
  },
  diskIsFull: (host, occasion) =>
    failsWhileIn(occasion.scene.weather.fullVolumes, layoutBelow(host.machine.root).dataVolume, host, occasion),
  async diskIsSlow({ instanceId }, { scene, say, forMs }) {
    say(`for ${forMs} ms`);
    scene.weather.slowDisks.add(instanceId);
    await sleep(forMs);
    scene.weather.slowDisks.delete(instanceId);
  },
  memberIsSick: (host, occasion) => sicken([host], occasion),
  etcdFailsAtStart: (host, occasion) =>
    failsWhileIn(occasion.scene.weather.failingStarts, host.instanceId, host, occasion),
  async diskGoesBack(host, occasion) {
    const { dataDir, state } = layoutBelow(host.machine.root);
    const [disk, file] = [diskOf(occasion.scene, host), logFileIn(dataDir)];
    if (!disk?.node.data || !existsSync(file)) return;
    const [data, lastIndex, log] = [disk.node.data, disk.firstIndex + disk.last, readFileSync(file)];
    // Without clients, the log grows every five seconds, and the agent notes an entry within three more.
    await sleep(8_000);
    // The agent only detects the loss of entries that it has noted.
    const noted = existsSync(file) ? createMemberNotes(state).progress() : null;
    if (noted?.memberId !== data.memberId || noted.commit <= lastIndex || !doom(occasion.scene, [host])) return;
    strike(occasion);
    data.forgot = true;
    writeFileSync(file, log);
    await crash(host.region, host.instanceId);
  },
  async clockIsWrong({ instanceId }, { scene, random, say, forMs }) {
    const aheadMs = random.pick([-1, 1]) * random.pick([4_000, 50_000, 600_000, 7_200_000]);
    say(`by ${aheadMs} ms, for ${forMs} ms`);
    scene.weather.clockAheadMs.set(instanceId, aheadMs);
    await sleep(forMs);
    scene.weather.clockAheadMs.delete(instanceId);
  },
} satisfies Record<string, HostFault>;

const etcdReads = [/\/kv\/range$/, /\/member\/list$/, /\/maintenance\/status$/, /\/maintenance\/hash/, /^\/metrics$/];

const ofEtcdReads =
  (how: 'denied' | 'late'): Fault =>
  async (moment) => {
    const { failingReads } = moment.scene.weather;
    const failing = { path: moment.random.pick(etcdReads), how };
    moment.say(`${failing.path}, for ${forMinutes(moment)} ms`);
    failingReads.add(failing);
    await sleep(forMinutes(moment));
    failingReads.delete(failing);
  };

const onAnyHost = Object.fromEntries(Object.entries(ofHost).map(([name, cause]) => [name, onHost(cause)]));

/** Only the leader's agent has duties that another one must take over. */
const onLeader =
  (cause: HostFault): Fault =>
  (moment) => {
    const { scene } = moment;
    const leader = hostsOf(scene).find((host) => diskOf(scene, host)?.node === scene.serving?.world.etcd.leader);
    return leader && cause(leader, { ...moment, say: (details = '') => moment.say(`${leader.instanceId} ${details}`) });
  };

export const hostFaults = {
  ...(onAnyHost as Record<keyof typeof ofHost, Fault>),
  leaderAgentHangs: onLeader(ofHost.agentHangs),
  /** Silently, as with dropped packets. */
  leaderIsCutFromAws: onLeader(async ({ instanceId }, { scene, random, say, forMs }) => {
    const service = random.pick([allOfAws, allOfAws, 'dynamodb', 's3', 'route53']);
    say(`${service}, for ${forMs} ms`);
    const { links } = scene.cluster.localAws;
    const link = { from: instanceId, to: service };
    await links.set({ ...link, cut: true });
    await sleep(forMs);
    // The local AWS forgets the links of a terminated instance.
    if (links.refusal({ ...link, cut: false }) === null) await links.set({ ...link, cut: false });
  }),
  connectionGoesSilent: onLeader((host, occasion) => {
    // The agent may never call that service again.
    void silenceNextCall(occasion, host, occasion.random.pick(['s3', 's3', 'dynamodb', 'route53', 'ec2']));
  }),
  /** Through its group, so that its agent removes the member. */
  instanceIsTerminated: onHost(async (host, occasion) => {
    if (host.targetLifecycleState === 'Terminated' || !doom(occasion.scene, [host])) return;
    strike(occasion);
    const client = new AutoScalingClient(sdkOptions(occasion.scene.cluster.localAws, host.region.name));
    const input = { InstanceId: host.instanceId, ShouldDecrementDesiredCapacity: false };
    await client.send(new TerminateInstanceInAutoScalingGroupCommand(input)).finally(() => client.destroy());
  }),

  zoneLacksCapacity: onHost(async ({ region, zone }, occasion) => {
    occasion.say(`${zone}, for ${forMinutes(occasion)} ms`);
    region.services.autoscaling.changeHabits({ zonesWithoutCapacity: [zone] });
    await sleep(forMinutes(occasion));
    region.services.autoscaling.changeHabits({ zonesWithoutCapacity: [] });
  }),

  allMembersAreSick: (occasion) => sicken(hostsOf(occasion.scene), occasion),
  etcdDeniesReads: ofEtcdReads('denied'),
  etcdReadsTimeOut: ofEtcdReads('late'),
  async regionIsCutOff(occasion) {
    const [, second] = occasion.scene.cluster.localAws.regions();
    if (second === undefined) return;
    strike(occasion, `${second.name} for ${occasion.forMs} ms`);
    await Promise.all([cutOff(second.name, occasion), disturb(occasion, ...dropped({ region: second.name }))]);
  },
  /** Its instances and their disks never return. Its APIs do. */
  async regionIsLost(occasion) {
    const [, second] = occasion.scene.cluster.localAws.regions();
    const hosts = hostsOf(occasion.scene).filter(({ region }) => region === second);
    if (second === undefined || hosts.length === 0) return;
    if (await lose(hosts, occasion)) await disturb(occasion, ...dropped({ region: second.name }));
  },
} satisfies Record<string, Fault>;
