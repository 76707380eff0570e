/** Collects what the agent says about itself: to the status endpoint, to the command `describe`, and to its duties. */
import { answersReads } from '#model/rules/health.ts';
import { mayHoldMember } from '../duties/runtime/disk.ts';
import { judge, type Observation } from '../duties/runtime/view/observe.ts';
import type { DutyState } from '../duties/table.ts';
import { readJson } from '../host/files.ts';
import type { Description, PhaseReport } from '../protocol.ts';
import type { MemberParts } from './memberParts.ts';

export interface Describer {
  describe(observation: Observation): Description;
  /** Adds the state of the duties to later descriptions. The agent answers before its duties have started. */
  includeDuties(readState: (observation: Observation) => DutyState): void;
}

const beforeDuties: DutyState = {
  housekeeping: null,
  dns: null,
  foreignMembers: [],
  latency: null,
  archiveBehindMs: null,
  data: null,
};

export function createDescriber(parts: MemberParts, agentVersion: string, readPhase: () => PhaseReport): Describer {
  const { identity, layout, supervisor, transport, tuning, reports, backups, disk } = parts;
  const userDataRevision = readJson<Pick<Description, 'userDataRevision'>>(layout.cluster)?.userDataRevision ?? 1;
  let readDutyState: (observation: Observation) => DutyState = () => beforeDuties;
  return {
    includeDuties(readState) {
      readDutyState = readState;
    },
    describe: (observation) => ({
      instanceId: identity.instanceId,
      cluster: identity.cluster,
      zone: identity.zone,
      address: identity.address,
      agentVersion,
      node: Number.parseInt(process.versions.node, 10),
      userDataRevision,
      ...readPhase(),
      etcd: { pid: observation.pid, version: supervisor.version, ...supervisor.supervision },
      recentCrashes: parts.crashLog.recent(),
      member: observation.member,
      transport: transport.own(),
      tls: transport.state(),
      advertisedName: tuning.advertisedName(),
      hasSeparateHttpPort: tuning.hasSeparateHttpPort() || undefined,
      admitsOldPeers: disk.member()?.admitsOldPeers,
      health: judge(observation),
      answersReads: answersReads(observation.status),
      seesNoLeader: observation.seesNoLeader === true,
      problems: reports.all(),
      waits: reports.longWaits(),
      interventions: parts.interventions.report(),
      database: observation.database,
      log: tuning.logSize(),
      ...readDutyState(observation),
      lastBackupAt: backups.lastAt,
      restoreTestedAt: backups.restoreTestedAt,
      holdsData: mayHoldMember(disk),
      command: null,
    }),
  };
}
