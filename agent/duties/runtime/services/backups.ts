/** The part of `AgentContext` that the folder archive provides to all duties. */

import type { StoreNotes } from '#model/rules/leaveStep.ts';

export interface Backups {
  /**
   * Makes a backup if one is due and this member is responsible.
   * @param foreign ids of the members that this cluster did not start, if this member leads
   */
  round(foreign?: readonly string[]): Promise<void>;
  /**
   * Makes the last backup before the cluster's members leave, or waits for the member that makes it.
   * @throws Error if it is not complete after its expected time. The next call continues
   */
  makeLastBackup(): Promise<void>;
  /** Whether this member is making one. */
  readonly isRunning: boolean;
  /** The snapshots that this agent is reading from its member, also for operations. An upload can last longer. */
  readonly openSnapshots: number;
  /** Time of the last backup in the record, ISO 8601; null if there is none, or it is unknown. */
  readonly lastAt: string | null;
  /**
   * Time of the newest state that a restore test has restored, ISO 8601; null if there is none, or this member does not
   * lead.
   */
  readonly restoreTestedAt: string | null;
}

export interface Dormancy {
  /** Whether the data is stored for a later start. etcd must not run again then. */
  isStored(): boolean;
  /**
   * Stops etcd, stores its data, and writes the record. Resumes after a failure.
   * @param isLast whether this is still the last member; called before the record is written
   * @param hasQuorum whether this member has all writes that clients have seen
   * @returns `wanted` if it is not, `behind` if the archive has newer writes, and `differs` if the archive must replace
   * data that differs from the majority's. etcd runs again then
   * @throws Error with the reason why the data is not stored; etcd runs again unless `isStored`
   */
  store(
    isLast: () => Promise<boolean>,
    hasQuorum: boolean,
    notes?: StoreNotes,
  ): Promise<'stored' | 'wanted' | 'behind' | 'differs'>;
}
