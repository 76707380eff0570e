import type { AgentPhase } from '#model/reports/phase.ts';
import type { ReasonCode } from '#model/reports/reasons.ts';
import type { Aws } from '../../clients/aws/aws.ts';
import type { Instances } from '../../clients/aws/group.ts';
import type { Identity } from '../../clients/aws/identity.ts';
import type { Metadata } from '../../clients/aws/metadata.ts';
import type { ClusterRecord } from '../../clients/aws/record.ts';
import type { Download, Upload } from '../../host/bucket.ts';
import type { Clock } from '../../host/clock.ts';
import type { DataVolume } from '../../host/dataVolume.ts';
import type { Layout } from '../../host/layout.ts';
import type { Log } from '../../host/log.ts';
import type { Releases } from '../../host/releases.ts';
import type { RestoreMember } from '../../restore/restoreProcess.ts';
import type { Interventions } from './interventions.ts';
import type { OperatorPause } from './operatorPause.ts';
import type { Reports } from './reports.ts';
import type { EtcdAccess } from './view/etcdAccess.ts';

/** The agent's access to its host, AWS and etcd. The other parts of `AgentContext` are made from it. */
export interface AgentBasics {
  readonly identity: Identity;
  readonly clock: Clock;
  readonly log: Log;
  readonly reports: Reports;
  /** Sets the phase that the agent reports. */
  readonly enter: (phase: AgentPhase, reason: string, code?: ReasonCode) => void;
  readonly layout: Layout;
  /** Of the instance. */
  readonly memoryBytes: number;
  readonly volume: DataVolume;
  readonly releases: Releases;
  readonly restore: RestoreMember;
  readonly etcd: EtcdAccess;
  readonly metadata: Metadata;
  readonly aws: Aws;
  readonly record: ClusterRecord;
  readonly pause: OperatorPause;
  readonly interventions: Interventions;
  /** Auto Scaling and EC2 of this agent's region. */
  readonly instances: Instances;
  /** Auto Scaling and EC2 of a region. */
  readonly instancesIn: (region: string) => Instances;
  readonly download: Download;
  readonly upload: Upload;
  /** Fails without the data volume: an empty mount point must not be stored as the data of a member. */
  readonly uploadData: Upload;
}
