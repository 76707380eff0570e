/** The adoption of a cluster that something else has created: its settings, its record and its phases. Pure. */
import type { RecordSet } from '../dns/dnsRecords.ts';

/** The setting `adopt`. */
export interface AdoptSetting {
  /** Client URLs of old members. */
  readonly endpoints: readonly string[];
  /** CloudFormation stack with the Auto Scaling group of the old instances, or the name of that group. */
  readonly stack?: string | undefined;
  readonly group?: string | undefined;
  /** IPv4 blocks of old members that are not in `endpoints`. */
  readonly cidrs?: readonly string[];
  /** Secret with the CA and the credentials of the old cluster. */
  readonly secretArn?: string | undefined;
}

/** The setting `legacyNames`. */
export interface LegacyNames {
  /** `VERSION.ZONE` */
  readonly domain: string;
  readonly hostedZoneId: string;
}

/**
 * | phase | meaning |
 * | --- | --- |
 * | `preparing` | The old group is suspended and the old lock key is written. No instance joins. |
 * | `joining` | The instances join, and all old members stay. |
 * | `serving` | The old DNS names answer with the new members. |
 * | `removing` | The operator has confirmed, and the old members are removed. There is no way back. |
 * | `adopted` | No old member is left. |
 * | `finished` | The old group has the size 0. |
 */
export const forwardPhases = ['preparing', 'joining', 'serving', 'removing', 'adopted', 'finished'] as const;
/** `leaving`: the new members are removed. `releasing`: the old cluster gets its lock key and its group back. */
export const backwardPhases = ['leaving', 'releasing', 'rolledBack'] as const;

export type AdoptionPhase = (typeof forwardPhases)[number] | (typeof backwardPhases)[number];

/** The old cluster, as the preflight has found it. */
export interface OldCluster {
  readonly clusterId: string;
  /** X.Y.Z: the lowest release of its members. */
  readonly etcdVersion: string;
  readonly transport: 'plain' | 'tls';
  readonly members: readonly {
    readonly name: string;
    /** `HOST`, or `HOST:PORT` if the client port is not etcd's default. */
    readonly address: string;
    /** Absent: the member is not in the old group. */
    readonly instanceId?: string;
  }[];
  /** Whether it can be a cluster of the STUPS appliance, whose leader removes new members without the lock key. */
  readonly needsLockKey: boolean;
  /** Whether it has users, but none for the agents. */
  readonly needsUser: boolean;
  /** `suspends`: the processes that AdoptCluster suspends, because they were running. */
  readonly group?: { readonly name: string; readonly suspends: readonly string[] };
  /** The records of the old DNS names. */
  readonly records: readonly RecordSet[];
}

/** What an old member has received from clients during one observation. */
export interface OldRequests {
  readonly member: string;
  readonly address: string;
  /** null: the member does not answer. */
  readonly requests: number | null;
  /** Open watches, and streams that keep leases alive. */
  readonly streams: number;
}

/** Item `adoption`: state of AdoptCluster. */
export interface AdoptionRecord {
  readonly cluster: string;
  readonly item: 'adoption';
  /** Fencing token of the last write. */
  readonly token: number;
  /** ARN of the execution with this token. */
  readonly execution: string;
  readonly phase: AdoptionPhase;
  readonly old: OldCluster;
  /** Set from the phase `serving` on, and kept during a rollback. */
  readonly hasSwitched?: true;
  /** Whether the execution that removes the last old member also sets the size of the old group to 0. */
  readonly emptiesGroup?: boolean;
  /** Set if the last execution had the confirmation, or has resumed one that had it. */
  readonly hadConfirmation?: true;
  /** Old members that still had clients at the last observation. */
  readonly inUse?: readonly OldRequests[];
  /** ISO 8601 */
  readonly beganAt: string;
}

type Phased = Pick<AdoptionRecord, 'phase'> | null | undefined;

/** Returns whether the adoption has reached this phase or a later one in the same direction. */
export function hasReached(adoption: Phased, phase: AdoptionPhase): boolean {
  const phases: readonly string[] = forwardPhases.some((one) => one === phase) ? forwardPhases : backwardPhases;
  return phases.indexOf(adoption?.phase ?? '') >= phases.indexOf(phase);
}

/** Returns whether an adoption has begun, and has neither ended nor been rolled back. */
export function isUnderWay(adoption: Phased): boolean {
  return adoption != null && !hasReached(adoption, 'adopted') && adoption.phase !== 'rolledBack';
}

/** Returns whether an adoption keeps the instances from joining: not yet, or during and after a rollback. */
export function blocksJoining(adoption: Phased): boolean {
  return adoption != null && !hasReached(adoption, 'joining');
}

/** Returns whether the cluster can have old and new members. */
export function isMixed(adoption: Phased): boolean {
  return isUnderWay(adoption) && adoption?.phase !== 'preparing' && adoption?.phase !== 'releasing';
}

/** Returns whether the agents change the old DNS names: to the new members, or back during a rollback. */
export function writesOldNames(adoption: AdoptionRecord): boolean {
  return adoption.hasSwitched === true && adoption.phase !== 'rolledBack';
}

/**
 * Returns the id of an old member's instance; undefined if it is not in the old group. The group can have replaced an
 * instance after the preflight. The STUPS appliance names each member after its instance.
 */
export function findOldInstance(
  { members, group }: Pick<OldCluster, 'members' | 'group'>,
  name: string,
): string | undefined {
  const known = members.find((one) => one.name === name)?.instanceId;
  return known ?? (group !== undefined && isInstanceId(name) ? name : undefined);
}

export function isInstanceId(name: string): boolean {
  return /^i-[0-9a-f]{8,17}$/.test(name);
}

/** Returns the address of a member at a client URL, as the clients of etcd in this project take it. */
export function parseEndpointAddress(endpoint: string): string {
  const { hostname, port, protocol } = new URL(endpoint);
  return port === '2379' ? hostname : `${hostname}:${port || (protocol === 'https:' ? 443 : 80)}`;
}
