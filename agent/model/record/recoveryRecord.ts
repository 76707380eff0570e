/** Items of the cluster record about a lost quorum and its recovery. */
import type { BackupFile } from '../data/backups.ts';
import type { LeaseChoice } from '../data/leases.ts';
import type { StoredData } from './dormant.ts';
import type { DataEnd, LogEnd } from './logEnd.ts';

/** Item `log#<member>`: end of a member's log when it had lost its leader, to find the longest of several logs. */
export interface LogEndRecord extends LogEnd {
  readonly cluster: string;
  readonly item: string;
  readonly clusterId: string;
  /** Names of the voters that the member knew. */
  readonly voters: readonly string[];
  /** ISO 8601 */
  readonly readAt: string;
}

/** The data of a stopped member in the bucket. */
export interface StoredMemberData extends BackupFile {
  readonly member: string;
  /** X.Y.Z that wrote it; null if it is unknown. */
  readonly etcdVersion: string | null;
  readonly v2Api: boolean;
  /** End of its log; null if it has none. */
  readonly log: LogEnd | null;
  /** As `writes` in the item `archive`, with the end of this log. Absent: not counted. */
  readonly writes?: number;
  /** Set instead of `log` if that is damaged: as far as its entries can be read. */
  readonly damagedLog?: DataEnd;
  /** ISO 8601: it has every write that was acknowledged before. Set once all old members have stopped. */
  readonly completeUntil?: string;
  /** Set if it was converted from a snapshot file, whose URL is then in `member`. */
  readonly snapshotChecksum?: string;
  /** What the operator must know about that file, or about the data of an undo. */
  readonly warnings?: readonly string[];
}

/** Item `copy#<member>`: what a member stored when RecoverCluster stopped it. */
export interface CopyRecord {
  readonly cluster: string;
  readonly item: string;
  /**
   * Token of the item `dormant` at that time, or 0. With another token, the cluster has started from stored data since.
   */
  readonly dormantToken: number;
  readonly data: StoredMemberData;
}

/** A state of the archive: that of a time (ISO 8601), or of a revision of the v3 store. */
export type RestorePoint = string | { readonly revision: number };

/** An object of the archive that a restore cannot use. */
export interface Damage {
  /** Of a part of the log, or of a backup's description. */
  readonly key: string;
  readonly reason: string;
}

/** The writes that a recovery has left out. */
export interface LeftOut {
  readonly laterWrites: number;
  /** False if there can be more, which neither the archive nor an old member has. */
  readonly isCounted: boolean;
  /** Number of archived writes of clients. Those of the new cluster are added to it. */
  readonly archived: number;
}

/** Lost voters that were a quorum, and may have taken writes of which no record knows. */
export interface UnrecordedQuorum {
  readonly members: readonly string[];
  /** ISO 8601: the last record. */
  readonly since: string;
  /** ISO 8601: when they stopped being a quorum; null: unknown. */
  readonly until: string | null;
}

/** Why the newest state of the archive is not used, as the beginning of a message, and a sentence with the override. */
export interface ArchiveRefusal {
  readonly problem: string;
  readonly remedy: string;
}

/** Item `recovering` of the cluster record: what an execution needs to continue a halted recovery. */
export interface RecoveringRecord {
  readonly cluster: string;
  readonly item: 'recovering';
  /** Fencing token of the execution that wrote it. */
  readonly token: number;
  /** Folder of the recovered data in the bucket. */
  readonly folder: string;
  /** null: the newest state. */
  readonly to: RestorePoint | null;
  /** Raft index of the last entry to restore; null: all entries, or not known yet. */
  readonly until: number | null;
  /** As requested. */
  readonly leases?: LeaseChoice | undefined;
  readonly acceptCorrupt?: true | undefined;
  /** Counts the recoveries of the cluster. */
  readonly number: number;
  /** Set by `undo`: the data that the recovery before had replaced. One of them is restored. */
  readonly from: readonly StoredMemberData[] | null;
  /** Number of archived writes of clients when it began. Those after it are left out if it is undone. */
  readonly writes: number;
  /** Number of archived writes after the restored state. Clients may have seen their revisions. */
  readonly laterWrites: number;
  /** Set once the old members have stopped. Clients can have written since the two numbers above. */
  readonly leftOut?: LeftOut | undefined;
  /** ISO 8601: until when the restored state was the newest one. */
  readonly newestUntil: string;
  /** Names of all old members, also of those that are terminated. The items `copy#<member>` describe their data. */
  readonly members: readonly string[];
  /** Token of the item `dormant` when the old cluster had last started from stored data. */
  readonly dormantToken: number;
  /** ISO 8601: when the old cluster had started from stored data. */
  readonly resumedAt?: string | undefined;
  readonly startedWith?: StoredData | undefined;
  /** Names of old members whose data differed (listDifferingMembers). It is used only if there is no other. */
  readonly differing: readonly string[];
  /** Objects of the archive that the plan has found damaged. */
  readonly damaged?: readonly Damage[] | undefined;
  /** Key of the backup that the plan has checked, with its log. */
  readonly verifiedBackup?: string | undefined;
  /** The backup whose state the plan has accepted, and what it has found or could not check. */
  readonly checkedState?: { readonly backup: string; readonly warnings: readonly string[] } | undefined;
  /** Set if the plan has found that state doubtful, and takes a member's data instead. */
  readonly refusedArchive?: ArchiveRefusal | undefined;
  /** As requested. */
  readonly ignore?: readonly ('space' | 'doubtful' | 'replay' | 'test' | 'empty')[] | undefined;
  /** The request has confirmed that the newest state may lack writes. */
  readonly acceptsLoss?: true | undefined;
  /** The request has given up a region, which accepts a loss that is only possible. */
  readonly acceptsPossibleLoss?: true | undefined;
  /** As the plan has found it. EC2 forgets terminated instances. */
  readonly unrecordedQuorum?: UnrecordedQuorum | undefined;
  /** The old members crashed on the patch release `to`, so its data starts with the preceding release `from`. */
  readonly crashingPatch?: { readonly from: string; readonly to: string } | undefined;
  /** For a clone: ARN of the execution that has chosen its data. */
  readonly clonedBy?: string;
  /** Sources that etcd could not load: names of members, keys of backups, or `archive` for all of these. */
  readonly notLoaded?: readonly string[] | undefined;
  /** ISO 8601: when the data of the new cluster was chosen. From then on, no other data replaces it. */
  readonly chosenAt?: string;
  /** ISO 8601; absent: the recovery has not ended. */
  readonly endedAt?: string;
}
