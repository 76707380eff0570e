import type { Description } from '../../protocol.ts';
import type { AgentBasics } from './basics.ts';
import type { Disk } from './disk.ts';
import type { MemberNotes } from './memberNotes.ts';
import type { MembershipTurns } from './membershipTurns.ts';
import type { Backups, Dormancy } from './services/backups.ts';
import type { DnsWithOldNames } from './services/dns.ts';
import type { Fences } from './services/fence.ts';
import type { Transport } from './services/transport.ts';
import type { Tuning } from './services/tuning.ts';
import type { Supervisor } from './supervise.ts';
import type { ReadClusterView } from './view/clusterView.ts';
import type { Observation } from './view/observe.ts';
import type { FindOthers } from './view/otherMembers.ts';
import type { PeerProbes } from './view/peerProbes.ts';

/** What every duty gets. An agent has one, which agent.ts makes. */
export interface AgentContext extends AgentBasics {
  readonly disk: Disk;
  readonly notes: MemberNotes;
  readonly supervisor: Supervisor;
  readonly fence: Fences;
  readonly transport: Transport;
  readonly tuning: Tuning;
  readonly turns: MembershipTurns;
  readonly readClusterView: ReadClusterView;
  readonly probes: PeerProbes;
  readonly others: FindOthers;
  /** Observes this member. The result is at most half a second old. */
  readonly observe: () => Promise<Observation>;
  readonly describe: () => Promise<Description>;
  readonly dns: DnsWithOldNames;
  readonly backups: Backups;
  /** How long a data volume may have a fault before its instance is replaced. */
  readonly volumeWaitMs: number;
  /**
   * Whether the cluster's stack is being deleted. Members then leave without a quorum, and their data is not stored for
   * a later start.
   */
  readonly isDeleted: () => Promise<boolean>;
  /** Uploads a copy of this member's data before it is replaced. */
  readonly uploadReplaced: () => Promise<void>;
  /**
   * Stops etcd permanently, uploads a copy of its data and returns the key.
   * @throws Error; etcd runs again
   */
  readonly storeCopy: () => Promise<string>;
  /** Sends the last lines of the logs to CloudWatch. Never throws. */
  readonly flushLogs: () => Promise<unknown>;
  /** Checks once for a new release of the agent. */
  readonly takeRelease: (isLeaving: boolean) => Promise<void>;
}

/** What a member needs to leave the cluster. */
export interface LeavingContext extends AgentContext {
  readonly dormancy: Dormancy;
}
