/** Reads which lasting names belong to the cluster, so that this member advertises no name of an operator. */
import { listOwnedNames } from '#model/dns/advertisedName.ts';
import { clusterDomain } from '#model/dns/dnsRecords.ts';
import type { ClusterSettings } from '#model/record/clusterSettings.ts';
import { createHostedZone } from '../../clients/aws/hostedZone.ts';
import { describeError } from '../../host/errors.ts';
import type { AgentBasics } from '../runtime/basics.ts';

/** Returns the names that the member may advertise: none without `advertiseNames`, null if unknown. Never throws. */
type ReadOwnedNames = (settings: ClusterSettings) => Promise<readonly string[] | null>;

/** Each member reads the zone, and all clusters of an account share Route 53's limit of requests. */
const validMs = 300_000;
const tryAgainMs = 30_000;

export function createOwnedNames({ aws, clock, log }: Pick<AgentBasics, 'aws' | 'clock' | 'log'>): ReadOwnedNames {
  const zone = createHostedZone(aws);
  let last: { readonly zoneId: string; readonly names: readonly string[] | null; readonly untilMs: number } | undefined;

  async function read(settings: ClusterSettings): ReturnType<ReadOwnedNames> {
    const { cluster, regions, takeoverRequestedAt } = settings;
    const { id, name } = settings.hostedZone;
    const claimant = { cluster, regions: regions.map(({ region }) => region), takeoverRequestedAt };
    try {
      return listOwnedNames(claimant, name, await zone.recordSets(id, clusterDomain(cluster, name)));
    } catch (error) {
      log('owners of the lasting names not read', { error: describeError(error) }, 'warn');
      return null;
    }
  }

  return async (settings) => {
    if (!settings.advertiseNames) {
      last = undefined;
      return [];
    }
    const zoneId = settings.hostedZone.id;
    if (last?.zoneId === zoneId && clock.monotonicMs() < last.untilMs) return last.names;
    const names = await read(settings);
    last = { zoneId, names, untilMs: clock.monotonicMs() + (names === null ? tryAgainMs : validMs) };
    return names;
  };
}
