/**
 * The promises of docs/guarantees.md that have a number, in virtual time: how long an acknowledged write is not archived,
 * and how long a name points to a member that cannot serve. Both are checked every second, in every schedule.
 */
import { lastingNames } from '#model/dns/endpointNames.ts';
import { parseBackupKey, parsePartKey } from '#model/formats/archive.ts';
import {
  findNewestBackup,
  followLog,
  getLastArchivedIndex,
  parsePartKeys,
} from '../../../../tasks/recovery/decide/archivedState.ts';
import { type Ability, followAbility, servesAt } from './ableAgents.ts';
import type { Client } from './client.ts';
import type { Scene } from './scene.ts';

/** Milliseconds: while the leader and its agent stay the same, and after one of them has failed or changed. */
const limits = {
  archive: { usual: 5_000, moving: 20_000 },
  names: { usual: 15_000, moving: 30_000 },
} as const;
/** The longest back-off of a takeover. */
const backOffMs = 180_000;

/** Starts the checks. They end with the schedule. */
export function holdPromises(scene: Scene, client: Client): void {
  const checks = [archiveKeepsUp(scene, client), namesFollow(scene)];
  setInterval(() => {
    for (const check of checks) check();
  }, 1_000);
}

/** Returns the seconds for which something has been wrong without an excuse, if they exceed the limit. */
function overdueSeconds(wrongSinceMs: number, ability: Ability | null, promise: keyof typeof limits): number | null {
  if (ability === null) return null;
  const { usual, moving } = limits[promise];
  const allowedMs = ability.moves ? moving + (ability.backsOff ? backOffMs : 0) : usual;
  const forMs = Date.now() - Math.max(wrongSinceMs, ability.sinceMs);
  return forMs > allowedMs ? forMs / 1_000 : null;
}

function archiveKeepsUp(scene: Scene, client: Client): () => void {
  const readAbility = followAbility(scene, ['dynamodb', 's3']);
  const readArchivedIndex = followArchive(scene);
  return () => {
    const [ability, archivedIndex] = [readAbility(), readArchivedIndex()];
    const waiting = archivedIndex === null ? undefined : client.firstWriteAfter(archivedIndex);
    const seconds = waiting && overdueSeconds(waiting.atMs, ability, 'archive');
    if (seconds) scene.watch.violated(`the write ${waiting.key} is not archived after ${seconds} s`);
  };
}

/** Returns a function that returns the last entry that the bucket can restore; null before the cluster's first backup. */
export function followArchive(scene: Scene): () => number | null {
  const { store } = scene.cluster.localAws.services.s3;
  const { put } = store;
  let keys: string[] = [];
  let { serving } = scene;
  store.put = async (...object) => {
    const stored = await put(...object);
    const [, key] = object;
    if (parsePartKey(key) ?? parseBackupKey(key)) keys.push(key);
    return stored;
  };
  return () => {
    // A recovery begins another archive.
    if (serving !== undefined && serving !== scene.serving) keys = [];
    serving = scene.serving;
    const backup = findNewestBackup(keys, null);
    if (backup === null) return null;
    keys = keys.filter((key) => key === backup.key || (parsePartKey(key)?.last ?? 0) > backup.from);
    return Math.max(backup.upTo, getLastArchivedIndex(followLog(backup, parsePartKeys(keys.toSorted()), null)));
  };
}

/** Judges the records that Route 53 has accepted. Their propagation and their TTL come on top. */
function namesFollow(scene: Scene): () => void {
  const readAbility = followAbility(scene, ['dynamodb', 'route53', 'ec2', 'autoscaling']);
  let wrongSinceMs = new Map<string, number>();
  return () => {
    const ability = readAbility();
    const wrong = clientNames(scene).filter(({ address }) => !servesAt(scene, address));
    const texts = wrong.map(({ name, address }) => `${name} points to ${address}`);
    wrongSinceMs = new Map(texts.map((text) => [text, wrongSinceMs.get(text) ?? Date.now()]));
    for (const [text, sinceMs] of wrongSinceMs) {
      const seconds = overdueSeconds(sinceMs, ability, 'names');
      if (seconds !== null) scene.watch.violated(`${text}, which has not served for ${seconds} s`);
    }
  };
}

/** Returns each address to which a lasting name or an SRV record of clients leads. */
export function clientNames({
  cluster,
}: Pick<Scene, 'cluster'>): readonly { readonly name: string; readonly address: string }[] {
  const domain = `${cluster.outputs.DiscoveryDomain}.`;
  const sets = cluster.localAws.services.route53.zones.all().flatMap(({ recordSets }) => recordSets);
  const valuesOf = (name: string, type: string) =>
    sets
      .filter(({ Name, Type }) => Name === name && Type === type)
      .flatMap(({ ResourceRecords = [] }) => ResourceRecords.map(({ Value = '' }) => Value));
  const lasting = lastingNames(domain).flatMap((name) => valuesOf(name, 'A').map((address) => ({ name, address })));
  const services = ['_etcd-client', '_etcd-client-ssl'].map((service) => `${service}._tcp.${domain}`);
  const discovered = services.flatMap((name) =>
    valuesOf(name, 'SRV')
      .flatMap((value) => valuesOf(`${value.split(' ').at(-1)?.replace(/\.$/, '')}.`, 'A'))
      .map((address) => ({ name, address })),
  );
  return [...lasting, ...discovered];
}
