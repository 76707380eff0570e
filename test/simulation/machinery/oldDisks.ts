/** Disks that return to an older state: volumes restored from a snapshot, or writes that the disk lost. */
import { endEtcd } from '../etcd/etcdProcess.ts';
import { type Field, some, survives } from './duties/field.ts';
import { cutPower, type Host, startAgent } from './duties/host.ts';
import type { World } from './world.ts';

/** Kills etcd without the agent's knowledge and rolls its disk back. */
export function putBackDisk(field: Field): string | null {
  const host = some(field);
  if (host === null || !canGoBack(field, host)) return null;
  endEtcd(field.world, host.node, 'SIGKILL', '');
  return goBack(field.world, host);
}

/**
 * etcd issue 13509 in its dangerous order: one voter misses writes that the others acknowledge, then one of those loses
 * them. Both start while the third voter, the only one with the writes, is down.
 */
export function putBackWhileOthersAreAway(field: Field): string | null {
  const { world, hosts } = field;
  const { timeline, random, etcd } = world;
  const voters = [...hosts.values()].filter((host) => host.on && etcd.memberOf(host.node)?.learner === false);
  if (voters.length !== 3 || etcd.members().length !== 3 || !voters.every(({ node }) => etcd.inSync(node))) return null;
  const first = random.below(3);
  const [behind, forgetful, whole] = [0, 1, 2].map((index) => voters[(first + index) % 3]) as [Host, Host, Host];
  if (!canGoBack(field, forgetful)) return null;
  cutPower(world, behind);
  const acknowledgedMs = random.between(4_000, 30_000);
  const upAgainMs = acknowledgedMs + random.between(2_000, 20_000);
  timeline.after(acknowledgedMs, () => {
    if (!canGoBack(field, forgetful)) return;
    cutPower(world, forgetful);
    goBack(world, forgetful);
  });
  timeline.after(acknowledgedMs + random.between(-500, 1_500), () => cutPower(world, whole));
  for (const host of [behind, forgetful])
    timeline.after(upAgainMs + random.between(0, 5_000), () => powerOn(world, host));
  timeline.after(upAgainMs + random.between(10_000, 120_000), () => powerOn(world, whole));
  const names = [behind, forgetful, whole].map(({ instance }) => instance.instanceId);
  return `${names[0]} is off, ${names[1]} forgets what it acknowledged since, ${names[2]} is off when they come back`;
}

/** Only writes up to the agent's last note can be detected as lost. */
function canGoBack(field: Field, { instance, node, disk }: Host): boolean {
  const known = node.data !== null && disk.notes.progress()?.memberId === node.data.memberId;
  return known && !node.data?.corrupt && !node.data?.forgot && survives(field, [instance.instanceId]);
}

function goBack({ random }: World, { instance, node, disk }: Host): string | null {
  const noted = disk.notes.progress();
  if (node.data === null || noted === null) return null;
  const byMs = random.between(1, 60_000);
  node.data.wholeUntilMs = Math.max(0, noted.commit - byMs);
  node.data.forgot = true;
  return `disk of ${instance.instanceId} put back by ${Math.round(byMs)} ms`;
}

function powerOn(world: World, host: Host): void {
  if (host.instance.state !== 'running' || host.on) return;
  host.on = true;
  startAgent(world, host);
}
