/** Follows which agents could run the leader's duties. The product's promises of time hold only while one could. */
import { join } from 'node:path';
import { moveLeaderFrom } from '#model/rules/successors.ts';
import { compareVersions } from '#model/versions/versions.ts';
import { layoutBelow } from '../../../../agent/host/layout.ts';
import { readPidFile } from '../../../../agent/host/processes.ts';
import { runs } from '../../etcd/etcdNode.ts';
import { diskOf, type Host, hostsOf, type Scene, serves } from './scene.ts';

export interface Ability {
  /** Since when the duty has had no excuse, in epoch milliseconds. */
  readonly sinceMs: number;
  /** Whether it had to move to another agent shortly before, or still has to. */
  readonly moves: boolean;
  /** Whether so many agents of leaders have failed that takeovers back off. */
  readonly backsOff: boolean;
}

const settledAfterMs = 30_000;
/** A takeover that has backed off comes later than that, and the new leader's agent then needs the archive's usual time. */
const afterTakeoverMs = 5_000;
const backOffMemoryMs = 600_000;

/**
 * Returns a function to call every second. It returns null while no agent could run a duty.
 * @param services of AWS, which the duty needs
 */
export function followAbility(scene: Scene, services: readonly string[]): () => Ability | null {
  /** By instance id. */
  let ableSinceMs = new Map<string, number>();
  const failuresAtMs: number[] = [];
  let before: { readonly leaderId: string | undefined; readonly isAble: boolean } = {
    leaderId: undefined,
    isAble: false,
  };
  let changedAtMs = 0;
  let takenOverAtMs = 0;
  let skippedMs = 0;

  function noteLeader(leaderId: string | undefined): void {
    const isAble = ableSinceMs.has(leaderId ?? '');
    // A takeover does not restart the time: it is the product's answer to the failure.
    const isTakeover = before.leaderId !== undefined && !before.isAble && isAble;
    if (isTakeover) takenOverAtMs = Date.now();
    else if (before.leaderId !== leaderId || before.isAble !== isAble) {
      changedAtMs = Date.now();
      if (leaderId !== undefined && !isAble) failuresAtMs.push(changedAtMs);
    }
    before = { leaderId, isAble };
  }

  function abilityUnder(leader: Host): Ability | null {
    const nowMs = Date.now();
    const leaderAbleSinceMs = ableSinceMs.get(leader.instanceId) ?? Number.POSITIVE_INFINITY;
    const canMove = compareVersions(diskOf(scene, leader)?.version ?? '', moveLeaderFrom) >= 0;
    const firstAbleMs = canMove ? Math.min(...ableSinceMs.values()) : leaderAbleSinceMs;
    if (firstAbleMs > nowMs) return null;
    const sinceMs = Math.max(firstAbleMs, changedAtMs);
    return {
      sinceMs,
      moves: nowMs - Math.max(sinceMs, leaderAbleSinceMs) < settledAfterMs || nowMs - takenOverAtMs < afterTakeoverMs,
      backsOff: failuresAtMs.filter((atMs) => nowMs - atMs < backOffMemoryMs).length > 2,
    };
  }

  return () => {
    // No agent runs in the days that a story skips on the calendar.
    if (skippedMs !== scene.machine.timeline.skippedMs) ableSinceMs.clear();
    skippedMs = scene.machine.timeline.skippedMs;
    const hosts = hostsOf(scene);
    const able = hosts.filter(
      (host) => canLead(scene, host) && agentRuns(scene, host) && reaches(scene, host, services),
    );
    ableSinceMs = new Map(able.map(({ instanceId }) => [instanceId, ableSinceMs.get(instanceId) ?? Date.now()]));
    // A member that this cluster did not start is no host. It has no agent, and keeps the leadership for minutes.
    const leader =
      scene.serving && hosts.find((host) => diskOf(scene, host)?.node === scene.serving?.world.etcd.leader);
    noteLeader(leader?.instanceId);
    return leader === undefined ? null : abilityUnder(leader);
  };
}

/** Returns whether the member at an address answers its clients. */
export function servesAt({ serving }: Scene, address: string): boolean {
  const etcd = serving?.world.etcd;
  return etcd?.nodes.some((node) => node.address === address && runs(node) && etcd.inSync(node)) === true;
}

/** A member that leaves takes no leadership, but keeps the one that it has. */
function canLead(scene: Scene, host: Host): boolean {
  const { serving } = scene;
  const node = diskOf(scene, host)?.node;
  if (serving === undefined || node === undefined || !serves(serving) || !servesAt(scene, node.address)) return false;
  const { etcd } = serving.world;
  const stays = host.targetLifecycleState !== 'Terminated' && node.data?.difference === 0;
  return node === etcd.leader || (stays && etcd.memberOf(node)?.learner === false);
}

/** An agent whose reads etcd rejects, or answers too late, is blind. */
function agentRuns({ machine, weather, serving }: Scene, host: Host): boolean {
  const layout = layoutBelow(host.machine.root);
  const agent = readPidFile(join(layout.run, 'agent.pid'));
  const isStopped = agent !== null && String(machine.proc('readFileSync', `/proc/${agent.pid}/stat`)).includes(') T ');
  const sicknessAt = (address = '') => weather.sickMembers.get(address) ?? '';
  // Each read waits for the leader's disk and network. Another follower's sickness is no excuse.
  const isLate =
    ['crawlingDisk', 'delay', 'noDescriptors'].includes(sicknessAt(host.address)) ||
    ['crawlingDisk', 'delay'].includes(sicknessAt(serving?.world.etcd.leader?.address));
  const isBlind = isLate || weather.failingReads.size > 0 || weather.mounts.get(layout.dataVolume) === 'fails';
  return agent !== null && !isStopped && !isBlind;
}

function reaches({ cluster, disturbed }: Scene, { instanceId, region }: Host, services: readonly string[]): boolean {
  const arn = `arn:aws:sts:::assumed-role/role/${instanceId}`;
  const isDisturbed = [...disturbed].some(
    (rule) =>
      services.includes(rule.service) &&
      rule.caller?.test(arn) !== false &&
      (rule.region ?? region.name) === region.name,
  );
  const isCut = services.some((service) => cluster.localAws.links.isCut(instanceId, service));
  return !isDisturbed && !isCut;
}
