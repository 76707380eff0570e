/** Faults of instances: power cuts, hangs, and wiped or copied disks. For full disks see dataVolumes.ts. */
import { cpSync, mkdirSync, readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { layoutBelow } from '../../../agent/host/layout.ts';
import { readPidFile, readStartTime } from '../../../agent/host/processes.ts';
import type { Machine } from '../../../infra/local/aws/ec2/machine.ts';
import { freezeProcesses, killProcesses, signalProcesses } from '../../../infra/local/aws/ec2/processes.ts';
import type { LocalAws } from '../../../infra/local/aws/localAws.ts';
import type { DisturbanceHandle } from '../../../infra/local/aws/wire/disturbances.ts';
import { newFolder } from '../../folders.ts';

/** The local AWS stands for its home region. */
type Region = Pick<LocalAws, 'services'>;

export interface LastingFault {
  /** Ends the fault. Idempotent. */
  end(): void;
}

/** `data` is the volume of etcd's data. `state` is the agent's folder on the root volume. */
export type Disks = 'data' | 'state' | 'data and state';

const folders: Readonly<Record<Disks, readonly string[]>> = {
  data: ['var/lib/etcd'],
  state: ['var/lib/etcd-agent'],
  'data and state': ['var/lib/etcd', 'var/lib/etcd-agent'],
};

/** Kills all processes and deletes the disk. EC2 reports the instance as shutting-down, then as terminated. */
export async function cutPower(region: Region, instanceId: string): Promise<void> {
  await region.services.ec2.lose(instanceId);
}

/** Kills all processes. The agent restarts a second later, as with systemd. */
export async function crash(region: Region, instanceId: string): Promise<void> {
  await killProcesses(machineOf(region, instanceId).root);
}

/**
 * Stops agent and etcd with SIGSTOP. Their connections stay open, but nothing answers, and systemd does not restart
 * them.
 */
export async function pause(region: Region, instanceId: string): Promise<LastingFault> {
  const stopped = await freezeProcesses(machineOf(region, instanceId).root);
  return { end: () => signalProcesses(stopped, 'SIGCONT') };
}

/** Stops only the agent, with SIGSTOP. Its etcd keeps serving. */
export function hangAgent(region: Region, instanceId: string): LastingFault {
  const agent = readPidFile(join(layoutBelow(machineOf(region, instanceId).root).run, 'agent.pid'));
  if (agent === null) throw new Error(`${instanceId} has no agent`);
  signalProcesses([agent], 'SIGSTOP');
  return { end: () => signalProcesses([agent], 'SIGCONT') };
}

/** Empties disks under the running processes and kills them. The agent restarts with an empty disk. */
export async function wipe(region: Region, instanceId: string, disks: Disks = 'data'): Promise<void> {
  const { root } = machineOf(region, instanceId);
  await pause(region, instanceId);
  for (const folder of folders[disks]) empty(join(root, folder));
  await crash(region, instanceId);
}

/** Copies the disks of a running instance to another one and kills the processes there. Both then have one identity. */
export async function copyDisk(region: Region, from: string, to: string, disks: Disks = 'data'): Promise<void> {
  await loadDisk(region, await savedDisk(region, from, disks), to, disks);
}

/** Returns a folder with a copy of the disks of a running instance. */
export async function savedDisk(region: Region, from: string, disks: Disks = 'data'): Promise<string> {
  const copy = newFolder();
  const paused = await pause(region, from);
  try {
    for (const folder of folders[disks])
      cpSync(join(machineOf(region, from).root, folder), join(copy, folder), { recursive: true });
  } finally {
    paused.end();
  }
  return copy;
}

/** Gives a running instance the disks from `savedDisk`, and kills its processes. */
export async function loadDisk(region: Region, saved: string, to: string, disks: Disks = 'data'): Promise<void> {
  const { root } = machineOf(region, to);
  await pause(region, to);
  for (const folder of folders[disks]) {
    empty(join(root, folder));
    cpSync(join(saved, folder), join(root, folder), { recursive: true });
  }
  await crash(region, to);
}

/** Delays each write of new instances to the cluster record, so that a test can act between two of them. */
export function delayNewMembers({ services }: LocalAws, delayMs: number): DisturbanceHandle {
  const known = services.ec2.instances().map(({ instanceId }) => instanceId);
  const caller = new RegExp(`/(?!${known.join('|')})i-[0-9a-f]+$`);
  return services.disturbances.add({ kind: 'delay', service: 'dynamodb', operation: 'PutItem', caller, delayMs });
}

function machineOf(region: Region, instanceId: string): Machine {
  const machine = region.services.ec2.machine(instanceId);
  if (machine === null) throw new Error(`${instanceId} does not run`);
  return machine;
}

/** Keeps the folder itself, which is the mount point. */
function empty(folder: string): void {
  mkdirSync(folder, { recursive: true });
  for (const entry of readdirSync(folder)) rmSync(join(folder, entry), { recursive: true, force: true });
}

/** Stops only etcd, with SIGSTOP. Its agent may restart it before the end. */
export function hangEtcd(pid: number): { end(): void } {
  const etcd = { pid, startTime: readStartTime(pid) ?? '' };
  signalProcesses([etcd], 'SIGSTOP');
  return { end: () => signalProcesses([etcd], 'SIGCONT') };
}
