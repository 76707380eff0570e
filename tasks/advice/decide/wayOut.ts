/** The facts from which halts/decide/chooseWays.ts chooses the ways out of a halt, and their common parts. Pure. */

import type { ArchiveRecord } from '#model/formats/archive.ts';
import type { AdoptionPhase } from '#model/record/adoption.ts';
import type { DormantRecord } from '#model/record/dormant.ts';
import type { LockRecord, RegionChangeRecord, TransportRecord, UpgradeRecord } from '#model/record/record.ts';
import type { RecoveringRecord } from '#model/record/recoveryRecord.ts';
import { ownProgram, type WayOut } from '#model/reports/wayOut.ts';
import type { SeenCluster } from '../../cluster/decide/clusterPicture.ts';
import type { MemberReport } from '../../cluster/decide/memberReports.ts';

/** A field is absent if it could not be read, or if the ways out of this machine do not need it. */
export interface HaltedOperation {
  /** The input of the holder, with plain values: "10m ago" is a time. */
  readonly haltedInput?: WayOut['input'];
  readonly transport?: TransportRecord | null;
  readonly recovery?: {
    readonly recovering: RecoveringRecord | null;
    readonly dormant: DormantRecord | null;
    readonly archive: ArchiveRecord | null;
  };
}

/** How the cluster can continue once a region is given up. */
export interface Remainder {
  /** With this many members in the home region, the cluster has its size again. */
  readonly homeMembers: number;
  /** The region that stays, if it has to lose a member first. A halted rotation leaves one more than usual. */
  readonly crowdedRegion?: string;
}

/** The far regions that do not answer, in the order of the settings (waysWithoutRegion.ts). */
export interface Silence extends Remainder {
  readonly regions: readonly string[];
}

export interface HaltFacts extends HaltedOperation {
  /** Its holder has ended, or is about to halt. */
  readonly lock: LockRecord;
  readonly upgrade: UpgradeRecord | null;
  readonly regionChange: RegionChangeRecord | null;
  /** One for each instance that is not terminating. */
  readonly reports: readonly MemberReport[];
  /** Those of `upgradeAlarms` that are known to fire. */
  readonly firing: readonly string[];
  /** Whether the state of some of `upgradeAlarms` is unknown. */
  readonly hasUnreadAlarms?: boolean;
  /** The release before the patch of `findSuspectedPatch`. Absent: no patch is suspected. */
  readonly returnsTo?: string | undefined;
  /** Absent: all regions answer. */
  readonly silence?: Silence | undefined;
  /** Unlike `reports`, it has the terminating instances and the places. Absent: only `reports` are known. */
  readonly seen?: SeenCluster;
  /** Absent: there is no adoption. */
  readonly adoption?: AdoptionPhase | 'none' | undefined;
  /** Of the certificate authorities. Absent if they were not read. */
  readonly trustedGenerations?: readonly number[] | undefined;
}

/** The state machines that can end with the lock held. */
export type HaltingMachine =
  | 'AdoptCluster'
  | 'MigrateToTls'
  | 'MultiregionMigration'
  | 'RecoverCluster'
  | 'RollingUpgrade'
  | 'RotateCertificateAuthority'
  | 'RotateInstances';

/** @param command that has to run before the wait. Default: `status` */
export function buildWait(goal: string, command?: readonly string[]): WayOut {
  return { kind: 'wait', machine: null, input: {}, goal, ...(command && { command }) };
}

export function buildRegionCheck(region: string): WayOut {
  return buildWait(`see whether the members in ${region} serve`, [ownProgram, 'status', '--region', region]);
}

export const isUnlock = ({ kind, machine }: WayOut): boolean => machine === null && kind === 'abandon';

export function buildAbandonment(machine: WayOut['machine']): WayOut {
  const goal = 'leave the members as they are and release the lock';
  return { kind: 'abandon', machine, input: { action: 'abandon' }, goal };
}

/** For the machines without the action `abandon`. */
export function buildUnlock(goal: string): WayOut {
  return { kind: 'abandon', machine: null, input: {}, goal };
}

/** For a way whose direction depends on the input of the halted execution. Returns no remark if that is known. */
export function remarkOnUnreadInput({ haltedInput }: HaltedOperation): Pick<WayOut, 'remark'> {
  const remark = 'Check the input of the halted execution first: it could not be read, and may have been a rollback';
  return haltedInput === undefined ? { remark } : {};
}

export function omitFields(input: WayOut['input'], ...omitted: readonly string[]): WayOut['input'] {
  return Object.fromEntries(Object.entries(input).filter(([field]) => !omitted.includes(field)));
}

/** A resumption pauses between hops only on request. */
export function buildResumeInput({ pausesBetweenHops }: Pick<LockRecord, 'pausesBetweenHops'>): WayOut['input'] {
  return { action: 'resume', ...(pausesBetweenHops && { pauseBetweenHops: true }) };
}

/** Returns whether the cause of the halt has to be fixed before the best way. */
export function repeatsFailedStep([best]: readonly WayOut[]): boolean {
  return best?.kind === 'resume' || best?.isSameAsRedrive === true;
}
