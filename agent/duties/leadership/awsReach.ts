/**
 * Knows which services this agent reaches. A service counts as unreachable from a failed call until a probe succeeds.
 * S3 also counts as unreachable while a part of this agent is not stored, whatever the probe returns.
 * Without a failure no probe is sent: all clusters of an account share a few requests to Route 53 a second.
 */
import { type DutyService, dutyServices, serviceTitles } from '#model/record/presence.ts';
import { type ProbeResult, probeRoute53, probeS3 } from '../../clients/aws/serviceProbes.ts';
import type { AgentBasics } from '../runtime/basics.ts';

export interface AwsReach {
  /** Probes the services that have failed. To be called every second. */
  round(): Promise<void>;
  unreachable(): readonly DutyService[];
  /** Probes all services, and returns those that have just answered. */
  probeAll(): Promise<readonly DutyService[]>;
}

/** A result is used for this long after its probe has begun. Rounds begin a little early or late. */
const probeEveryMs = 1_900;
const reportedAfterMs = 60_000;

export function createAwsReach(
  { aws, record, identity, reports, clock }: AgentBasics,
  hasUnstoredPart: () => boolean,
): AwsReach {
  /** The number of failed calls that the last successful probe has settled. */
  const settledTroubles = new Map<DutyService, number>();
  const lastProbes = new Map<DutyService, { readonly atMs: number; readonly result: Promise<ProbeResult> }>();
  const unreachableSinceMs = new Map<DutyService, number>();

  const hasFailedCall = (service: DutyService): boolean =>
    aws.troubleCount(service) > (settledTroubles.get(service) ?? 0);
  const lacksPart = (service: DutyService): boolean => service === 's3' && hasUnstoredPart();
  const unreachable = (): readonly DutyService[] =>
    dutyServices.filter((service) => hasFailedCall(service) || lacksPart(service));

  async function sendProbe(service: DutyService, zoneId: string): Promise<ProbeResult> {
    const result = await (service === 's3' ? probeS3(aws, identity.bucket) : probeRoute53(aws, zoneId));
    if (result !== 'failed') settledTroubles.set(service, aws.troubleCount(service));
    return result;
  }

  /** @throws Error if the record does not answer */
  async function probe(services: readonly DutyService[]): Promise<readonly DutyService[]> {
    const settings = await record.read('settings');
    if (settings === null) return [];
    const results = await Promise.all(
      services.map((service) => {
        const last = lastProbes.get(service);
        if (last !== undefined && clock.monotonicMs() - last.atMs < probeEveryMs) return last.result;
        const result = sendProbe(service, settings.hostedZone.id);
        lastProbes.set(service, { atMs: clock.monotonicMs(), result });
        return result;
      }),
    );
    return services.filter((_, index) => results[index] === 'reached');
  }

  /** After a takeover, no duty of this agent fails, and only this shows that it cannot lead. */
  function report(): void {
    const nowMs = clock.monotonicMs();
    for (const service of dutyServices) {
      if (!unreachable().includes(service)) unreachableSinceMs.delete(service);
      else if (!unreachableSinceMs.has(service)) unreachableSinceMs.set(service, nowMs);
    }
    const lasting = [...unreachableSinceMs].filter(([, sinceMs]) => nowMs - sinceMs >= reportedAfterMs);
    reports.set(
      'AWS',
      lasting.map(([service]) => ({
        text: `the agent of ${identity.instanceId} does not reach ${serviceTitles[service]}`,
        heading: 'agent-cut-off',
        member: identity.instanceId,
        cause: service,
      })),
    );
  }

  return {
    unreachable,
    probeAll: () => probe(dutyServices.filter((service) => !lacksPart(service))),
    async round() {
      try {
        const failed = dutyServices.filter(hasFailedCall);
        if (failed.length > 0) await probe(failed);
      } finally {
        report();
      }
    },
  };
}
