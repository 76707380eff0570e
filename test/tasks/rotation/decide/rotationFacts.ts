/** Facts of a cluster for the decisions of a rotation. */

import type { RotationRecord } from '#model/record/rotationRecord.ts';
import type { ReasonCode } from '#model/reports/reasons.ts';
import type { Description } from '../../../../agent/protocol.ts';
import type { GroupInstance, GroupState } from '../../../../tasks/aws/group.ts';
import type { MemberReport } from '../../../../tasks/cluster/decide/memberReports.ts';
import { partly } from '../../../partly.ts';

export const instance = (instanceId: string, zone = 'a', lifecycleState = 'InService'): GroupInstance => ({
  instanceId,
  zone,
  lifecycleState,
  health: 'Healthy',
});

export const groupOf = (instances: readonly GroupInstance[], changes: Partial<GroupState> = {}): GroupState => ({
  region: 'home',
  name: 'members',
  minSize: 3,
  maxSize: 4,
  desiredCapacity: 3,
  suspendedProcesses: [],
  instances,
  ...changes,
});

export const whole = groupOf([instance('i-1', 'a'), instance('i-2', 'b'), instance('i-3', 'c')]);

export const recordOf = (changes: Partial<RotationRecord> = {}): RotationRecord => ({
  cluster: 'etcd',
  item: 'rotation',
  token: 1,
  execution: 'first',
  reason: 'new image',
  beganAt: '2026-01-01T00:00:00Z',
  instances: ['i-1', 'i-2', 'i-3'],
  desiredCapacity: 3,
  suspended: ['AZRebalance'],
  replaced: [],
  ...changes,
});

export interface Seen extends Partial<Pick<Description, 'phase' | 'seesNoLeader' | 'answersReads' | 'transport'>> {
  readonly leader?: string;
  /** Names in its member list. */
  readonly lists?: readonly string[];
  readonly learners?: readonly string[];
  readonly version?: string;
  readonly clusterId?: string;
  readonly unwell?: string;
  /** The code of `unwell`. */
  readonly code?: ReasonCode;
  /** Members whose data differs, according to this member. */
  readonly odd?: readonly string[];
  /** The instance that the name `endpoint-1` points to, according to the leader's agent. */
  readonly endpointAt?: string | undefined;
}

/** A member's report. Its ids are the names in upper case. */
export function reportOf(name: string, members: readonly string[], seen: Seen = {}): MemberReport {
  const { leader = members[0] ?? '', lists = members, learners = [], version = '3.5.36', clusterId = 'c' } = seen;
  const targets = seen.endpointAt && [{ name: 'endpoint-1', instance: seen.endpointAt }];
  const description = partly<Description>({
    instanceId: name,
    ...(seen.transport && { transport: seen.transport, address: '127.0.0.1' }),
    phase: seen.phase ?? 'running',
    ...(seen.seesNoLeader && { seesNoLeader: true }),
    ...(seen.answersReads && { answersReads: true }),
    reason: 'etcd is kept running',
    etcd: { version },
    problems: [],
    dns: leader === name ? { verdict: 'inSync', ...(targets && { targets }) } : null,
    data: { odd: seen.odd ?? [], split: [] },
    health:
      seen.unwell === undefined
        ? { verdict: 'healthy' }
        : { verdict: 'converging', reasons: [seen.unwell], codes: [seen.code ?? 'other'] },
    member: {
      id: name.toUpperCase(),
      clusterId,
      leaderId: leader.toUpperCase(),
      isLeader: leader === name,
      members: lists.map((one) => ({ id: one.toUpperCase(), name: one, isLearner: learners.includes(one) })),
    },
  });
  return { instanceId: name, description, problem: '' };
}

export const reportsOf = (members: readonly string[], seen: Seen = {}) =>
  members.map((name) => reportOf(name, members, seen));
