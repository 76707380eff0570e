/** Faults of agents, instances, disks, zones and regions. None destroys more data than the cluster can survive. */
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { createMemberNotes } from '../../../agent/duties/memberNotes.ts';
import { layoutBelow } from '../../../agent/host/layout.ts';
import { processOf } from '../../../agent/host/processes.ts';
import { signalProcesses } from '../../../infra/local/aws/ec2/processes.ts';
import { crash, pause, wipe } from '../../cluster/instanceFaults.ts';
import { logFileIn } from '../etcdDisk.ts';
import { disturb, type Fault, type Moment } from './fault.ts';
import { diskOf, doom, type Host, hostsOf } from './scene.ts';

/** Chooses an instance, a moment after the call. In half of the cases it is one that the task's input names. */
const onHost =
  (cause: (host: Host, moment: Moment) => unknown): Fault =>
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
function strike({ scene, say }: Moment, details?: string): void {
  scene.struckAtMs = Date.now();
  say(details);
}

function signal({ machine }: Host, program: 'agent' | 'etcd', name: NodeJS.Signals): void {
  const found = processOf(join(layoutBelow(machine.root).run, `${program}.pid`));
  if (found !== null) signalProcesses([found], name);
}

const services = ['dynamodb', 'ec2', 'autoscaling', 'route53', 's3', 'ssm', 'states', 'lambda'];
const dropped = (which: { caller: RegExp } | { region: string }) =>
  services.map((service) => ({ service, kind: 'drop', ...which }) as const);

/** Cuts the links from an instance or a region to all other places. */
async function cutOff(from: string, { scene, forMs }: Moment): Promise<void> {
  const { links } = scene.cluster.localAws;
  const set = async (cut: boolean) => {
    // The local AWS forgets the links of a terminated instance.
    for (const to of links.regions())
      if (to !== from && links.refusal({ from, to, cut }) === null) await links.set({ from, to, cut });
  };
  await set(true);
  await sleep(forMs);
  await set(false);
}

async function lose(hosts: readonly Host[], moment: Moment): Promise<void> {
  if (!doom(moment.scene, hosts)) return;
  strike(moment);
  await Promise.all(hosts.map(({ region, instanceId }) => region.services.ec2.lose(instanceId)));
}

export const hostFaults = {
  agentCrashes: onHost((host, { say }) => {
    say();
    signal(host, 'agent', 'SIGKILL');
  }),
  agentHangs: onHost(async (host, { say, forMs }) => {
    say(`for ${forMs} ms`);
    signal(host, 'agent', 'SIGSTOP');
    await sleep(forMs);
    signal(host, 'agent', 'SIGCONT');
  }),
  agentLosesAws: onHost(({ instanceId }, moment) => {
    moment.say(`for ${moment.forMs} ms`);
    return disturb(moment, ...dropped({ caller: new RegExp(instanceId) }));
  }),
  etcdCrashes: onHost((host, moment) => {
    strike(moment);
    signal(host, 'etcd', 'SIGKILL');
  }),
  instanceCrashes: onHost(({ region, instanceId }, moment) => {
    strike(moment);
    return crash(region, instanceId);
  }),
  instanceHangs: onHost(async ({ region, instanceId }, moment) => {
    strike(moment, `for ${moment.forMs} ms`);
    const paused = await pause(region, instanceId);
    await sleep(moment.forMs);
    paused.end();
  }),
  instanceIsCutOff: onHost(({ instanceId }, moment) => {
    strike(moment, `for ${moment.forMs} ms`);
    return cutOff(instanceId, moment);
  }),
  instanceIsLost: onHost((host, moment) => lose([host], moment)),
  zoneIsLost: onHost(({ zone }, moment) =>
    lose(
      hostsOf(moment.scene).filter((host) => host.zone === zone),
      moment,
    ),
  ),
  async regionIsCutOff(moment) {
    const [, second] = moment.scene.cluster.localAws.regions();
    if (second === undefined) return;
    strike(moment, `${second.name} for ${moment.forMs} ms`);
    await Promise.all([cutOff(second.name, moment), disturb(moment, ...dropped({ region: second.name }))]);
  },
  diskIsLost: onHost(async (host, moment) => {
    if (!doom(moment.scene, [host])) return;
    strike(moment);
    await wipe(host.region, host.instanceId);
  }),
  diskIsFull: onHost(async (host, moment) => {
    const { fullVolumes } = moment.scene.weather;
    const { dataVolume } = layoutBelow(host.machine.root);
    strike(moment, `for ${moment.forMs} ms`);
    fullVolumes.add(dataVolume);
    signal(host, 'etcd', 'SIGKILL');
    await sleep(moment.forMs);
    fullVolumes.delete(dataVolume);
  }),
  diskGoesBack: onHost(async (host, moment) => {
    const { dataDir, state } = layoutBelow(host.machine.root);
    const [disk, file] = [diskOf(moment.scene, host), logFileIn(dataDir)];
    if (!disk?.node.data || !existsSync(file)) return;
    const [data, { last }, log] = [disk.node.data, disk, readFileSync(file)];
    await sleep(5_000);
    // The agent only detects the loss of entries that it has noted.
    const noted = existsSync(file) ? createMemberNotes(state).progress() : null;
    if (noted?.memberId !== data.memberId || noted.commit <= last || !doom(moment.scene, [host])) return;
    strike(moment);
    data.forgot = true;
    writeFileSync(file, log);
    await crash(host.region, host.instanceId);
  }),
  clockIsWrong: onHost(async ({ instanceId }, { scene, random, say, forMs }) => {
    const aheadMs = random.pick([-1, 1]) * random.pick([4_000, 50_000, 600_000, 7_200_000]);
    say(`by ${aheadMs} ms, for ${forMs} ms`);
    scene.weather.clockAheadMs.set(instanceId, aheadMs);
    await sleep(forMs);
    scene.weather.clockAheadMs.delete(instanceId);
  }),
} satisfies Record<string, Fault>;
