/** The part of `AgentContext` that the folder dns provides to all duties. */

import type { DnsFacts, RecordSet } from '#model/dns/dnsRecords.ts';
import type { NameTarget } from '#model/dns/nameTargets.ts';
import type { AdoptionRecord, LegacyNames } from '#model/record/adoption.ts';

export type ReconcileFacts = Omit<DnsFacts, 'cluster'> & {
  /** Id of the hosted zone, which distinguishes private and public zones with the same name. */
  readonly zoneId: string;
  /** Of the view that these facts come from. */
  readonly ageMs?: () => number;
  /** The caller has pauses of its own, and needs the current state of the zone. */
  readonly urgent?: boolean;
  /** Absent: the cluster has no load balancer (targets.ts). */
  readonly targetGroupArn?: string;
  /** Absent: the agents do not change the names of an adopted cluster (oldNames.ts). */
  readonly oldNames?: LegacyNames & {
    readonly adoption: AdoptionRecord;
    /** Names of all members, also the old ones. */
    readonly listed: readonly string[];
  };
};

export interface WrittenSets {
  readonly desired: readonly RecordSet[];
  /** The records before the change; empty if they could not be read. */
  readonly actual: readonly RecordSet[];
  /** Ids for GetChange; empty if nothing was submitted. */
  readonly changeIds: readonly string[];
}

export interface DnsState extends WrittenSets {
  /** `changed`: Route 53 accepted all changes. `unknown`: the state could not be read, or not all changes were made. */
  readonly verdict: 'inSync' | 'changed' | 'unknown' | 'notOurs';
  /** One sentence; empty if the records are in sync and there is no remark. */
  readonly reason: string;
  /** Of the clients' names, before the change. Absent or null: unknown. */
  readonly targets?: readonly NameTarget[] | null;
  /** The cluster has no names yet, on purpose (afterAuth.ts). */
  readonly isUnpublished?: boolean;
}

export interface Dns {
  /** Lists the records, decides, and submits one batch, or two if the second may be rejected. Never throws. */
  reconcile(facts: ReconcileFacts): Promise<DnsState>;
  /**
   * Takes the next step to deregister this instance from the load balancer.
   * @returns whether its target is unused
   * @throws Error if Elastic Load Balancing does not answer
   */
  drainTarget?(targetGroupArn: string): Promise<boolean>;
}

export interface DnsWithOldNames extends Dns {
  /**
   * Changes only the old names.
   * @throws Error if Route 53 does not answer, or no member serves
   */
  reconcileOldNames(facts: ReconcileFacts): Promise<WrittenSets>;
}
