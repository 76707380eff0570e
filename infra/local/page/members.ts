/** Combines an instance and its agent's status into a member. Pure. */

import { conditionText, describeDiagnosis, isTelling } from '#model/reports/diagnosisText.ts';
import { getAlarmName, listHealthReasons } from '#model/reports/reasons.ts';
import type { Description } from '../../../agent/protocol.ts';
import { waitsToJoin } from '../../../tasks/cluster/decide/clusterPicture.ts';
import type { MemberView, UpkeepView } from './views.ts';

export interface InstanceFacts {
  readonly instanceId: string;
  readonly address: string;
  readonly zone: string;
  readonly state: string;
}

/** @param status the agent's status, or why there is none */
export function memberView(instance: InstanceFacts, status: Description | { readonly unanswered: string }): MemberView {
  const { instanceId, zone, address } = instance;
  const place = { instanceId, zone, address };
  if ('unanswered' in status) {
    const reasons = [status.unanswered];
    return {
      ...place,
      name: instanceId,
      version: null,
      role: null,
      health: instance.state === 'running' ? 'unknown' : instance.state === 'pending' ? 'converging' : 'unhealthy',
      reasons,
      serves: null,
      database: null,
      fsyncMs: null,
    };
  }
  const { member, health, database, diagnosis } = status;
  const self = member?.members.find(({ id }) => id === member.id);
  const found = isTelling(diagnosis) && !status.answersReads ? [describeDiagnosis(instanceId, diagnosis)] : [];
  const reasons = health.verdict === 'healthy' ? [] : [...found, ...health.reasons];
  const alarms = listHealthReasons(health).flatMap((reason) => getAlarmName(reason) ?? []);
  return {
    ...place,
    name: self?.name || instanceId,
    version: status.etcd.version,
    role: roleOf(status),
    health: health.verdict,
    reasons: status.phase === 'running' ? reasons : [status.reason, ...reasons].filter((reason) => reason !== ''),
    ...(isTelling(diagnosis) && { condition: conditionText[diagnosis.condition] }),
    ...(diagnosis?.isProgressing && { isProgressing: true }),
    ...(waitsToJoin(status) && { waitsToJoin: true }),
    ...(alarms.length > 0 && { alarms }),
    serves: { transport: status.transport, certificateEndsAt: status.tls?.endsAt ?? null },
    database: database && { bytes: database.bytes, quotaBytes: database.quotaBytes },
    fsyncMs: status.latency?.fsyncMs ?? null,
  };
}

/** Returns a member that this cluster did not start. No agent runs beside it. */
export function foreignView({ name, healthy, leads }: NonNullable<UpkeepView['foreign']>[number]): MemberView {
  return {
    name,
    instanceId: name,
    zone: '–',
    address: '–',
    version: null,
    serves: null,
    database: null,
    fsyncMs: null,
    role: leads ? 'leader' : 'follower',
    health: healthy ? 'healthy' : 'unhealthy',
    reasons: ['unmanaged member: not an instance of this stack'],
  };
}

function roleOf({ member }: Description): MemberView['role'] {
  if (member === null || member.id === null) return null;
  if (member.members.some(({ id, isLearner }) => id === member.id && isLearner)) return 'learner';
  if (member.isLeader) return 'leader';
  return member.leaderId === null ? null : 'follower';
}
