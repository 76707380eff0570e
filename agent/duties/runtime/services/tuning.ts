/** The part of `AgentContext` that the folder settings provides to all duties. */

import type { Flags } from '#model/process/flags.ts';
import type { FlagsRecord } from '#model/process/flagTrial.ts';
import type { LogSize, SharedLoad } from '#model/process/logLoad.ts';
import type { EtcdTuning } from '#model/process/tuning.ts';
import type { ClusterSettings } from '#model/record/clusterSettings.ts';
import type { EtcdCommand } from '../../../host/etcdProcess.ts';
import type { Observation } from '../view/observe.ts';

export interface Tuning extends Pick<FlagTrial, 'isTrying' | 'whileTrying' | 'explainsExit' | 'review'> {
  /** Reads the settings and the size of the log. Keeps the last ones if the record does not answer. */
  refresh(): Promise<void>;
  /** Reads only the size of the log, which the counts of the next start follow. */
  readLog(): Promise<void>;
  sharedLoad(): SharedLoad;
  /** Whether a restart for fewer catch-up entries should wait, because it can still be cancelled. */
  awaitsEndOfBurst(): boolean;
  /** undefined: not read yet. */
  logSize(): LogSize | undefined;
  /** Returns the catch-up entries of the running etcd and those that fit the load; null if they are the same. */
  getCatchUpChange(): { readonly from: number; readonly to: number } | null;
  /** Returns the command with the current settings, and records it as started. */
  applied(command: EtcdCommand): EtcdCommand;
  /** Whether the running etcd was started with other settings. */
  isPending(): boolean;
  /** Whether the running etcd has another election timeout than the settings. */
  changesElections(): boolean;
  /** Whether the running etcd has a lower quota than the settings. */
  raisesQuota(): boolean;
  /** The lasting name with which etcd was started last, if it has one. */
  advertisedName(): string | undefined;
  /** Whether the running etcd serves HTTP on a port of its own. */
  hasSeparateHttpPort(): boolean;
  /** The last settings; null if none were read. */
  current(): EtcdTuning | null;
  /** The whole item `settings`, as this agent last read it; null if it has not. */
  settings(): ClusterSettings | null;
  /** Runs a restart with further arguments. No later start has them, in case etcd fails because of them. */
  onceWith(args: readonly string[], restart: () => Promise<void>): Promise<void>;
}

export interface FlagTrial {
  /** Takes the flags of the settings, and the item `flags`. */
  know(wanted: Flags, recorded: FlagsRecord | null): void;
  /** Returns the flags that this member should run with. */
  due(version: string): Flags;
  /**
   * Returns the flags for a start.
   * @param isFirstMember whether it is one of the first members of a new or an adopted cluster
   */
  start(version: string, isFirstMember: boolean): Flags;
  /** Returns whether etcd has the wanted flags, and this agent does not know yet that they are proven. */
  isTrying(): boolean;
  /** Runs a restart in which this member tries the new flags, if it is the one to do that. */
  whileTrying(restart: () => Promise<void>): Promise<void>;
  /** Returns whether the flags may be the cause of this exit. The next start is then without them. */
  explainsExit(lastOutput: string): boolean;
  /**
   * Takes the next step.
   * @param restart restarts etcd at once
   * @throws Error if the record does not answer
   */
  review(observation: Observation, restart: () => Promise<void>): Promise<void>;
}
