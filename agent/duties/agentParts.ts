import type { AgentPhase } from '#etcd/reports/phase.ts';
import type { ReasonCode } from '#etcd/reports/reasons.ts';
import type { Instances } from '../clients/aws/group.ts';
import type { Identity } from '../clients/aws/identity.ts';
import type { Metadata } from '../clients/aws/metadata.ts';
import type { ClusterRecord } from '../clients/aws/record.ts';
import type { Clock } from '../host/clock.ts';
import type { Layout } from '../host/layout.ts';
import type { Log } from '../host/log.ts';
import type { MembershipTurns } from './membership/membershipTurns.ts';
import type { Disk } from './process/disk.ts';
import type { Supervisor } from './process/supervise.ts';
import type { Reports } from './reports.ts';
import type { ReadClusterView } from './view/clusterView.ts';
import type { EtcdAccess } from './view/etcdAccess.ts';
import type { Observation } from './view/observe.ts';

/** What the duties of an agent have in common. The options of each duty pick what it uses. */
export interface AgentParts {
  readonly identity: Identity;
  readonly metadata: Metadata;
  readonly layout: Layout;
  readonly disk: Disk;
  readonly supervisor: Supervisor;
  readonly record: ClusterRecord;
  /** Auto Scaling and EC2 of this agent's region. */
  readonly instances: Instances;
  /** Auto Scaling and EC2 of a region. */
  readonly instancesIn: (region: string) => Instances;
  readonly turns: MembershipTurns;
  readonly readClusterView: ReadClusterView;
  /** Observes this member. The result is at most half a second old. */
  readonly observe: () => Promise<Observation>;
  readonly reports: Reports;
  readonly log: Log;
  /** Sets the phase that the agent reports. */
  readonly enter: (phase: AgentPhase, reason: string, code?: ReasonCode) => void;
  /** Replaced in tests. */
  readonly etcd?: EtcdAccess;
  /** Replaced in tests. */
  readonly clock?: Clock;
}
