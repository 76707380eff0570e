/** An instance of the local AWS as a container: systemd boots, and cloud-init runs the user data. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, mkdirSync, openSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { layoutBelow } from '../../agent/host/layout.ts';
import type { Machine } from '../../infra/local/aws/ec2/machine.ts';
import type { MetadataSource } from '../../infra/local/aws/ec2/metadata.ts';
import type { LocalContext } from '../../infra/local/aws/wire/service.ts';
import { eventually } from '../cluster/support/cluster.ts';
import { installInstanceNodeFolder } from '../instanceNode.ts';
import { nodeFolder, prepareGuest } from './guest.ts';
import { ofImage } from './image.ts';
import { cgroupIs, cgroups, inCgroup, removeCgroup } from './namespaces.ts';
import type { Network } from './network.ts';
import { consoles } from './prepare.ts';
import { run } from './programs.ts';
import { createVolumes, type Volumes } from './volumes.ts';

export interface Host extends Machine {
  readonly instanceId: string;
  readonly address: string;
  /** The cgroup of its systemd. */
  readonly cgroup: string;
  /** Runs a script as root, as Run Command does. Returns its output. Throws if it fails. */
  sh(script: string): Promise<string>;
  /** Returns the path on this machine of a file on the root volume. */
  pathOf(file: string): string;
  /** Adds or removes the disk of the data volume, also for later boots. A mounted file system stays as it is. */
  setAttached(isAttached: boolean): Promise<void>;
  /** Shuts down, or cuts the power, and boots again with the same volumes. */
  restart(how: 'shutdown' | 'power cut'): Promise<void>;
}

interface Running {
  /** Process id of its systemd. */
  readonly init: number;
  readonly exited: Promise<unknown>;
}

const path = '/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin';
/** systemd(1): SIGRTMIN+4 starts poweroff.target. */
const powerOff = 38;
/** Writes the log of XFS but no data. So renames and deletions stay, and the contents of files need a sync. */
const loseCache = ['-x', '-c', 'shutdown -f'];

export function createHost({ folder, endpoint }: LocalContext, network: Network, source: MetadataSource): Host {
  const { instanceId, address } = source.instance();
  const root = join(folder, 'instances', instanceId);
  const cgroup = join(cgroups, instanceId);
  let volumes: Volumes | undefined;
  let running: Running | undefined;
  let isAttached = true;
  let queue: Promise<unknown> = Promise.resolve();

  /** The group may terminate an instance while it boots. */
  function inTurn(work: () => Promise<void>): Promise<void> {
    const done = queue.then(work);
    queue = done.catch(() => undefined);
    return done;
  }

  async function powerOn(): Promise<void> {
    const isFirst = volumes === undefined;
    volumes ??= await createVolumes(root);
    await volumes.mountRoot();
    if (isFirst) prepareGuest(volumes.root, source.instance(), endpoint);
    await volumes.setAttached(isAttached);
    await run('sync', '--file-system', volumes.changes);
    const exited = startNspawn(volumes.root, await network.plug(source));
    const init = await eventually(`systemd starts on ${instanceId}, see ${consoles}`, async () => initIn(cgroup));
    running = { init, exited };
  }

  function startNspawn(directory: string, networkPath: string): Promise<unknown> {
    const [program = '', ...args] = inCgroup(cgroup, [
      ...ofImage('usr/bin/systemd-nspawn'),
      ...['--boot', `--directory=${directory}`, `--machine=${instanceId}`, `--network-namespace-path=${networkPath}`],
      // Nothing may depend on the systemd of this machine.
      ...['--keep-unit', '--register=no', '--settings=no', '--link-journal=no', '--resolv-conf=off', '--timezone=off'],
      ...['--console=read-only', `--bind-ro=${installInstanceNodeFolder()}:${nodeFolder}`],
    ]);
    mkdirSync(consoles, { recursive: true });
    const output = openSync(join(consoles, `${instanceId}.log`), 'a');
    const env = { PATH: path, TERM: 'dumb', SYSTEMD_NSPAWN_UNIFIED_HIERARCHY: '1', SYSTEMD_NSPAWN_LOCK: '0' };
    const child = spawn(program, args, { env, stdio: ['ignore', output, output], detached: true });
    closeSync(output);
    return once(child, 'exit');
  }

  async function end(how: 'shutdown' | 'power cut'): Promise<void> {
    if (running === undefined || volumes === undefined) return;
    if (how === 'shutdown') {
      process.kill(running.init, powerOff);
      await running.exited;
    } else {
      // A kill alone would unmount the volumes in good order. Frozen programs do not see them fail.
      writeFileSync(join(cgroup, 'cgroup.freeze'), '1');
      await cgroupIs(cgroup, 'frozen 1');
      // Fails if the data volume is not mounted.
      await run(...entering(), 'xfs_io', ...loseCache, layoutBelow('/').dataVolume).catch(() => undefined);
      await run(...ofImage('usr/sbin/xfs_io'), ...loseCache, volumes.changes);
    }
    running = undefined;
    await network.unplug(source);
    await removeCgroup(cgroup);
    await volumes.unmountRoot();
  }

  const endForGood = (how: 'shutdown' | 'power cut') =>
    inTurn(async () => {
      await end(how);
      volumes?.close();
      volumes = undefined;
    });
  const restart = (how: 'shutdown' | 'power cut') => inTurn(() => end(how).then(powerOn));
  const entering = () =>
    running === undefined ? ['false'] : ['nsenter', `--target=${running.init}`, '--all', 'env', '-i', `PATH=${path}`];
  const shell = () => [...entering(), 'sh', '-c'];

  return {
    instanceId,
    address,
    root,
    cgroup: join(cgroup, 'payload'),
    environment: { PATH: path },
    waiting: Promise.resolve(),
    agentPid: () => null,
    boot: () => inTurn(powerOn),
    stop: () => endForGood('shutdown'),
    cutPower: () => endForGood('power cut'),
    reboot: () => restart('shutdown'),
    restart,
    shell,
    sh: (script) => run(...shell(), `set -e\n${script}`),
    pathOf: (file) => join(volumes?.root ?? root, file),
    async setAttached(wanted) {
      isAttached = wanted;
      await volumes?.setAttached(wanted);
    },
  };
}

/** Returns the process with the id 1 in the container, once systemd has moved itself to its scope. */
function initIn(cgroup: string): number | undefined {
  const pids = readFileSync(join(cgroup, 'payload/init.scope/cgroup.procs'), 'utf8').trim().split('\n');
  return pids.map(Number).find((pid) => /^NSpid:.*\t1$/m.test(readFileSync(`/proc/${pid}/status`, 'utf8')));
}
