/**
 * Fences a cluster whose DNS names a clone has taken: clients with open connections would keep writing to it. Each agent
 * reads the zone itself, because a clone is usually deployed while the home region and its record are lost.
 */
import { clusterDomain } from '#model/dns/dnsRecords.ts';
import { decideReplacement } from '#model/dns/ownership.ts';
import { createHostedZone, getLastListing, type Listing } from '../../clients/aws/hostedZone.ts';
import { describeError, logIfProgrammingError } from '../../host/errors.ts';
import { keptNote } from '../../host/keptNote.ts';
import { logChanges } from '../../host/log.ts';
import { markersOnRoot } from '../../host/markers.ts';
import type { AgentBasics } from '../runtime/basics.ts';
import type { Fence } from '../runtime/services/fence.ts';

/**
 * The fence reads the zone only if no other duty has done so for this long: the leader's agent does every 45 s while it
 * has the record. When the leader stops, the others see another leader or none, and read at once.
 */
const pausesMs = { follower: 315_000, other: 52_000 } as const;
/** etcd has to start without DynamoDB and Route 53. */
const patienceMs = { record: 1_000, start: 2_000 } as const;

export function createReplacementFence({ identity, layout, aws, record, reports, log, clock }: AgentBasics): Fence {
  const { cluster, homeRegion, instanceId } = identity;
  const markers = markersOnRoot(layout.state);
  const claim = keptNote(markers.namesClaim, null, log);
  const replacedBy = keptNote(markers.replacedBy, null, log);
  const zone = createHostedZone(aws);
  const logChange = logChanges(log);
  let lastRead: { readonly atMs: number; readonly leaderId: string | null } | null = null;
  let judged: Listing | undefined;

  async function readClaim(): Promise<void> {
    const [settings, bootstrap] = await Promise.all([record.read('settings'), record.read('bootstrap')]);
    const claimedAt = settings?.takeoverRequestedAt ?? bootstrap?.createdAt;
    if (settings === null || claimedAt === undefined) return;
    const { hostedZone, takeoverRequestedAt } = settings;
    claim.set({ hostedZone, claimedAt, ...(takeoverRequestedAt && { takeoverRequestedAt }) });
  }

  const refreshClaim = () => Promise.race([readClaim().catch(logIfProgrammingError), clock.sleep(patienceMs.record)]);
  const getDomain = (zoneName: string): string => clusterDomain(cluster, zoneName);

  function getListing(): Listing | undefined {
    const { hostedZone } = claim.value ?? {};
    return hostedZone && getLastListing(aws, hostedZone.id, getDomain(hostedZone.name));
  }

  function judgeListing(): void {
    judged = getListing();
    if (claim.value === null || judged === undefined) return;
    const { hostedZone, ...times } = claim.value;
    const claimant = { cluster, regions: [homeRegion], ...times };
    const found = decideReplacement(claimant, judged.sets, getDomain(hostedZone.name));
    if (found !== 'unknown' && replacedBy.set(found)) log('owner of the names changed', { clone: found }, 'warn');
  }

  /** Keeps the last answer if the zone cannot be read. */
  async function readZone(leaderId: string | null): Promise<void> {
    await refreshClaim();
    if (claim.value === null) return;
    lastRead = { atMs: performance.now(), leaderId };
    const { id, name } = claim.value.hostedZone;
    try {
      await zone.recordSets(id, getDomain(name));
      judgeListing();
      logChange(null, 'owner of the names read');
    } catch (error) {
      logChange('failed', 'owner of the names not read', { error: describeError(error) }, 'warn');
    }
  }

  /** Returns why etcd must not run; null if it may. */
  function report(): string | null {
    const clone = replacedBy.value;
    const why =
      clone && `the cluster ${cluster} in ${clone.home} has taken over the DNS records, as requested at ${clone.since}`;
    const text = `${why}. So etcd stays stopped on ${instanceId}, and the data is kept. Do not recover this cluster: save the writes that the clone lacks, and then delete this one`;
    reports.set('replaced cluster', why === null ? [] : [{ text, heading: 'cluster-replaced', member: instanceId }]);
    return why;
  }

  return {
    async decide() {
      if (lastRead === null) await Promise.race([readZone(null), clock.sleep(patienceMs.start)]);
      const why = report();
      return why === null ? null : { hold: why };
    },
    async mustStop({ member, status: { leaderId } }) {
      const pauseMs = leaderId !== null && member?.isLeader === false ? pausesMs.follower : pausesMs.other;
      const readAtMs = Math.max(lastRead?.atMs ?? 0, getListing()?.atMs ?? 0);
      if (lastRead?.leaderId !== leaderId || performance.now() - readAtMs >= pauseMs) await readZone(leaderId);
      else if (getListing() !== judged) await refreshClaim().then(judgeListing);
      return report() !== null;
    },
    isClosed: () => replacedBy.value !== null,
  };
}
