/** One instance from boot to end: its disk, its etcd, and the real agent's duties, which crash and restart. */

import type { Identity } from '../../../../agent/clients/aws/identity.ts';
import { getCommandVersion } from '../../../../agent/duties/boot/boot.ts';
import { keepMember } from '../../../../agent/duties/boot/member.ts';
import { createStartGuard } from '../../../../agent/duties/boot/startGuard.ts';
import { createHousekeeping } from '../../../../agent/duties/membership/housekeeping.ts';
import { leaveWhenTerminated } from '../../../../agent/duties/membership/leave.ts';
import { createPromotion } from '../../../../agent/duties/membership/promote.ts';
import { withRememberedRun } from '../../../../agent/duties/runtime/disk.ts';
import { createMembershipTurns } from '../../../../agent/duties/runtime/membershipTurns.ts';
import { createProgressNoting, noteProgressEveryMs } from '../../../../agent/duties/runtime/progress.ts';
import { createSupervisor } from '../../../../agent/duties/runtime/supervise.ts';
import { withBackOff } from '../../../../agent/duties/runtime/view/backOff.ts';
import { createClusterView } from '../../../../agent/duties/runtime/view/clusterView.ts';
import { shareRegions } from '../../../../agent/duties/runtime/view/shareRegions.ts';
import type { Clock } from '../../../../agent/host/clock.ts';
import { describeError } from '../../../../agent/host/errors.ts';
import { layoutBelow } from '../../../../agent/host/layout.ts';
import { contextWith } from '../../../agent/duties/context.ts';
import { interventionsWith } from '../../../agent/duties/interventionsWith.ts';
import { createNode, type EtcdNode, runs } from '../../etcd/etcdNode.ts';
import { endEtcd, processFor } from '../../etcd/etcdProcess.ts';
import type { Life } from '../life.ts';
import type { World } from '../world.ts';
import { later } from './calls.ts';
import type { CloudInstance } from './cloud.ts';
import { instancesFor } from './cloudAccess.ts';
import { createSimulatedDisk, type SimulatedDisk } from './disk.ts';
import { etcdFor } from './etcdAccess.ts';
import { recordFor } from './recordAccess.ts';
import { cluster } from './recordStore.ts';

export interface Host {
  readonly instance: CloudInstance;
  readonly node: EtcdNode;
  readonly disk: SimulatedDisk;
  life: Life | null;
  on: boolean;
}

const layout = layoutBelow('/');
const housekeepEveryMs = 5_000;
const promoteEveryMs = 500;

export function createHost(world: World, instance: CloudInstance): Host {
  const node = createNode(instance.instanceId, instance.address);
  world.etcd.nodes.push(node);
  return { instance, node, disk: createSimulatedDisk(world, node), life: null, on: true };
}

export function crashAgent(host: Host): void {
  if (host.life !== null) host.life.alive = false;
  host.life = null;
  host.node.onExit = () => {};
}

export function cutPower(world: World, host: Host): void {
  crashAgent(host);
  host.on = false;
  endEtcd(world, host.node, 'power cut', '');
}

export function clockOf(world: World, life: Life): Clock {
  const { timeline, weather } = world;
  const epochMs = () => timeline.nowMs + (weather.clockAheadMs.get(life.instanceId) ?? 0) + 1_700_000_000_000;
  return {
    monotonicMs: () => timeline.nowMs,
    epochMs,
    awsMs: epochMs,
    preciseMs: epochMs,
    sleep: (ms) => later(world, life, ms, () => undefined),
  };
}

/** Runs the duties of `runAgent` with simulated I/O. */
export function startAgent(world: World, host: Host): void {
  const { instanceId, address, zone } = host.instance;
  if (!host.on || host.life !== null) return;
  const life: Life = {
    instanceId,
    address,
    alive: true,
    paused: false,
    held: [],
    lookBeganMs: 0,
    token: 0,
    changedIn: [],
  };
  host.life = life;
  world.lives.push(life);
  const { etcd, watch, cloud } = world;
  const clock = clockOf(world, life);
  const disk = withRememberedRun(host.disk);
  const access = etcdFor(world, life);
  const identity: Identity = {
    instanceId,
    address,
    zone,
    region: 'r',
    cluster,
    table: 't',
    bucket: 'b',
    signerArn: '',
    homeRegion: 'r',
  };
  const log = (event: string, fields?: object) => watch.say(instanceId, event, fields);
  const record = recordFor(world, life);
  const instances = withBackOff(() => instancesFor(world, life), clock, world.random.next)(identity.region);
  const basics = contextWith({ identity, record, instancesIn: () => instances, etcd: access, log, clock });
  const turns = createMembershipTurns(basics);
  const around = createClusterView(basics, shareRegions(basics), turns, () => 'plain');
  const { node } = host;
  const { notes } = host.disk;
  const gate = interventionsWith({ identity, clock, log });
  const guarded = contextWith({ ...gate, identity, disk, notes, readClusterView: around, record, turns, log, clock });
  const guard = createStartGuard(guarded, {
    readLog() {
      if (node.data === null) return null;
      const { memberId, clusterId, corrupt, wholeUntilMs } = node.data;
      if (corrupt) throw new Error('a record is damaged');
      return { memberId, clusterId, term: 1, lastTerm: 1, lastIndex: wholeUntilMs };
    },
    freeBytes: () => null,
    hostProblem: async () => null,
  });
  const supervisor = createSupervisor(guarded, {
    etcd: processFor(world, life, host.node),
    state: null,
    versionOf: getCommandVersion,
    beforeStart: guard.decide,
  });
  const metadata = {
    targetLifecycleState: async () =>
      cloud.find(instanceId)?.lifecycle?.startsWith('Terminating') ? 'Terminated' : 'InService',
  };
  const binary = `/opt/etcd/releases/${etcd.version}/etcd`;
  // Simulated groups always want members, so no data is stored for a later start.
  const never = () => Promise.reject(new Error('simulated groups always want members'));
  const ending = {
    isDeleted: async () => false,
    async flushLogs() {},
    backups: { makeLastBackup: never },
    dormancy: { isStored: () => false, store: never },
    storeCopy: never,
    observe: async () => {
      const leaderId = runs(node) ? (etcd.leader?.data?.memberId ?? null) : null;
      const status = { members: null, leaderId, readAndWrite: { ok: leaderId !== null && etcd.inSync(node) } };
      return { pid: node.pid, status, member: null, database: null };
    },
  };
  // Simulated clusters use plain HTTP.
  const transport = {
    files: {},
    secure: () => Promise.reject(new Error('no certificates here')),
    secureWithNewCertificates: () => Promise.reject(new Error('no certificates here')),
    ofNewMembers: async () => 'plain' as const,
    trustOldCluster: async () => {},
    present: () => {},
  };
  const releases = { installed: () => binary, install: async () => binary };
  // Settings that change etcd's flags change no membership. Only the time for reading them matters here.
  const tuning = {
    refresh: () =>
      record.read('settings').then(
        () => undefined,
        () => undefined,
      ),
  };
  let leaving = false;
  const context = contextWith({
    ...guarded,
    ...ending,
    supervisor,
    releases,
    transport,
    restore: never,
    layout,
    instances,
    instancesIn: () => instances,
    download: never,
    metadata,
    others: never,
    etcd: access,
    tuning,
  });
  const housekeeping = createHousekeeping(context);
  const failed = (error: Error) => watch.violated(`the agent of ${instanceId} failed: ${error.stack}`);
  const repeat = (everyMs: number, work: () => Promise<unknown>) => {
    void (async () => {
      for (;;) {
        await clock.sleep(everyMs);
        await work().catch((error: Error) => log('duty failed', { error: describeError(error) }));
      }
    })();
  };
  leaveWhenTerminated({ ...context, enter: () => (leaving = true) }, null).catch(failed);
  const noteProgress = createProgressNoting(
    notes,
    () => node.pid,
    () =>
      later(world, life, 2, () => {
        if (node.data === null || !runs(node)) throw new Error('no answer');
        const { memberId, clusterId } = node.data;
        return { memberId, clusterId, term: 1, commit: etcd.committedAt(node) };
      }),
  );
  repeat(noteProgressEveryMs, noteProgress);
  const promote = createPromotion(context);
  repeat(promoteEveryMs, async () => leaving || (await promote()));
  repeat(housekeepEveryMs, async () => {
    if (!leaving && etcd.leader === host.node && host.node.pid !== null) await housekeeping.round();
  });
  keepMember(context).catch(failed);
}
