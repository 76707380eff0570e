/** Finds what is pending, and whether it is overdue. Pure. */
import type { Pending } from '#model/record/maintenanceRecord.ts';
import { describeCriticalZone, judgeLayout, spreadEvenly } from '#model/rules/layout.ts';
import { listPlatformEnds } from '#model/versions/platforms.ts';
import { parseMinor } from '#model/versions/versions.ts';
import { type MaintenanceFacts, newestPatch, patchWaitMs } from './facts.ts';
import { dayMs, nextWindow } from './window.ts';

const overdueMs = 30 * dayMs;
/** A rotation can end with unbalanced zones. Auto Scaling corrects that long before the next daily check. */
const rebalancingMs = dayMs / 2;

/** `overdue` can depend on how long the finding has lasted. */
type Finding = Omit<Pending, 'since' | 'overdue'> & { readonly overdue: boolean | { readonly afterMs: number } };

const dateOf = (ms: number) => new Date(ms).toISOString().slice(0, 10);
const isSame = (a: Finding, b: Finding) => a.kind === b.kind && a.subject === b.subject;

/** @param before result of the previous check */
export function pendingOf(facts: MaintenanceFacts, before: readonly Pending[]): readonly Pending[] {
  const { versions, nowMs } = facts;
  const ofEtcd =
    versions === null
      ? before.filter(({ kind }) => kind === 'patch' || kind === 'support')
      : [...ofPatch(facts), ...ofSupport(facts)];
  const ofInstances = [...findMissingImages(facts), ...ofRetirements(facts), ...ofImages(facts)];
  return [...ofInstances, ...ofEtcd, ...findPlatformEnds(facts), ...ofZones(facts)].map((found) => {
    const since = before.find((one) => isSame(one, found))?.since ?? new Date(nowMs).toISOString();
    const { overdue } = found;
    return {
      ...found,
      since,
      overdue: typeof overdue === 'boolean' ? overdue : nowMs - Date.parse(since) > overdue.afterMs,
    };
  });
}

/** Returns the findings that are new, or have become overdue. */
export function newsIn(pending: readonly Pending[], before: readonly Pending[]): readonly Pending[] {
  return pending.filter((now) => !before.some((one) => isSame(one, now) && (one.overdue || !now.overdue)));
}

function findMissingImages({ instances }: MaintenanceFacts): Finding[] {
  const byImage = new Map(instances.filter((one) => one.isLaunchImageGone).map((one) => [one.launchImage, one]));
  return [...byImage].map(([image, { allowsTrial }]) => {
    const remedy = allowsTrial ? 'run the maintenance now' : 'deploy with a current image';
    const text = `the image ${image} of the Auto Scaling group no longer exists, so a lost member would not be replaced: ${remedy}`;
    return { kind: 'missingImage', subject: image, text, overdue: true };
  });
}

function findPlatformEnds({ platforms, nowMs }: MaintenanceFacts): Finding[] {
  const ends = listPlatformEnds(platforms, nowMs);
  return ends.map(({ id, text, hasEnded }) => ({ kind: 'platform', subject: id, text, overdue: hasEnded }));
}

/** Every scheduled event ends its instance, because Auto Scaling then replaces it. */
function ofRetirements({ instances, window, nowMs }: MaintenanceFacts): Finding[] {
  return instances.flatMap(({ instanceId, event }) => {
    if (event === null) return [];
    return {
      kind: 'retirement',
      subject: instanceId,
      text: `EC2 has scheduled ${event.code} for ${instanceId} on ${dateOf(event.atMs)}, and Auto Scaling then replaces it`,
      overdue: window === undefined || nextWindow(window, nowMs).endMs > event.atMs,
    };
  });
}

function ofImages({ instances, nowMs }: MaintenanceFacts): Finding[] {
  return [...new Set(instances.map(({ image }) => image))].flatMap((image) => {
    const users = instances.filter((one) => one.image === image);
    const ageMs = nowMs - Math.min(...users.map(({ imageFromMs }) => imageFromMs));
    const wanted = users[0]?.newestImage ?? users[0]?.launchImage;
    if (wanted === image && ageMs <= overdueMs) return [];
    const days = Math.floor(ageMs / dayMs);
    const next = wanted === image ? 'the setting image leads to no newer one' : `${wanted} is available`;
    const text = `the image ${image} of ${users.length} of ${instances.length} members is ${days} ${days === 1 ? 'day' : 'days'} old, and ${next}`;
    return { kind: 'image', subject: image, text, overdue: ageMs > overdueMs };
  });
}

function ofPatch(facts: MaintenanceFacts): Finding[] {
  const newest = newestPatch(facts, 0);
  if (newest === null) return [];
  const from = dateOf(Date.parse(facts.releases[newest] ?? '') + patchWaitMs);
  const text = `etcd ${newest} is available, and members run ${facts.versions?.[0]}${facts.patchEtcd ? `: a window from ${from} on installs it` : ''}`;
  return [{ kind: 'patch', subject: newest, text, overdue: newestPatch(facts, overdueMs) !== null }];
}

/**
 * The etcd project supports its two newest minors (etcd.io/docs/v3.6/op-guide/versioning). The third has still got
 * patches so far (minors.ts), so it raises no alarm.
 */
function ofSupport({ versions, newerMinors }: MaintenanceFacts): Finding[] {
  const minor = parseMinor(versions?.[0] ?? null);
  if (minor === null || newerMinors < 2) return [];
  const text = `the support of etcd ${minor} ${newerMinors > 2 ? 'has ended' : 'is ending'}: the etcd project maintains its two newest minors. The maintenance installs only patch releases, so start an upgrade yourself`;
  return [{ kind: 'support', subject: minor, text, overdue: newerMinors > 2 }];
}

function ofZones({ instances, zones }: MaintenanceFacts): Finding[] {
  const { spareVoters, criticalZones } = judgeLayout(instances);
  if (spareVoters < 1) return [];
  // Auto Scaling cannot correct what a balanced group has too, as with two zones or four members.
  const isAvoidable = judgeLayout(spreadEvenly(instances.length, zones)).criticalZones.length === 0;
  return criticalZones.map((zone) => ({
    kind: 'zone',
    subject: zone.name,
    text: describeCriticalZone(zone, instances.length),
    overdue: isAvoidable && { afterMs: rebalancingMs },
  }));
}
