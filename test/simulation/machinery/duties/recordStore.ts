/** The cluster record in DynamoDB: consistent reads, conditional writes. */
import {
  type AgentSettings,
  agentSettings,
  type ClusterSettings,
  laterDefaults,
} from '#model/record/clusterSettings.ts';
import type { BootstrapRecord, LockRecord, MembershipTurn, StartedRecord } from '#model/record/record.ts';

export interface RecordStore {
  bootstrap: BootstrapRecord | null;
  lock: LockRecord | null;
  turn: MembershipTurn | null;
  readonly settings: ClusterSettings;
  readonly started: Map<string, StartedRecord>;
  readonly audit: object[];
  /** Tokens of the turns that have an entry in the audit trail. */
  readonly told: Set<number>;
}

export const cluster = 'simulated';

export function createRecordStore(members: number): RecordStore {
  return {
    bootstrap: null,
    lock: null,
    turn: null,
    settings: {
      cluster,
      item: 'settings',
      groupName: 'members',
      members,
      regions: [{ region: 'r', members }],
      stackId: 'arn:stack',
      hostedZone: { id: 'Z1', name: 'example.internal' },
      ...(Object.fromEntries(agentSettings.map((name) => [name, 0])) as AgentSettings),
      ...laterDefaults,
      advertiseNames: false,
      quotaMiB: 2048,
      defragmentAbovePercent: 50,
      defragmentFromMiB: 100,
      recordTtlSeconds: 60,
      compareDataSeconds: 60,
      copyRegion: 'none',
      logGroupName: '',
      agentSha256: '',
      writtenAt: '',
    },
    started: new Map(),
    audit: [],
    told: new Set(),
  };
}
