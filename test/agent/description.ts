import type { Description } from '../../agent/protocol.ts';
import { userDataRevision } from '../../infra/cdk/members/revisions.ts';

/** What the agent of a healthy follower reports, without the member itself. */
export const quietAgent = {
  agentVersion: '2.0.0',
  node: 24,
  userDataRevision,
  phase: 'running',
  reason: 'etcd is kept running',
  etcd: { pid: 7, version: '3.5.36', starts: 1, crashes: 0, lastExit: null },
  recentCrashes: { etcd: null, agent: null },
  transport: 'plain',
  tls: null,
  health: { verdict: 'healthy' },
  answersReads: true,
  seesNoLeader: false,
  problems: [],
  interventions: { pauses: [], withheld: [], recent: [] },
  waits: [],
  database: null,
  latency: null,
  housekeeping: null,
  foreignMembers: [],
  dns: null,
  lastBackupAt: null,
  restoreTestedAt: null,
  holdsData: true,
  archiveBehindMs: null,
  data: null,
  command: null,
} as const satisfies Partial<Description>;
