/**
 * A rotation of one named instance, or a rollback, is the remedy for a sick member. That member leaves before
 * its successor joins: etcd adds no member, not even a learner, while one of three voters is down (etcdserver:
 * mayAddMember). Its agent checks the quorum again before it leaves. Pure.
 */
import { isCrawling } from '#model/rules/diagnosis.ts';
import { whyChangeIsUnsafe } from '#model/rules/memberSafety.ts';
import { healthProblems, type MemberReport } from '../../cluster/decide/memberReports.ts';
import type { CheckedRotation } from '../tasks.ts';

export type NamedInstances = Pick<CheckedRotation, 'instances' | 'newImage' | 'until' | 'isRollback'>;

/** Returns the instance that is exempt from the health checks; null: none. */
export function findSickInstance(
  { instances, newImage, until, isRollback }: NamedInstances,
  reports: readonly MemberReport[],
): string | null {
  // An image on trial may not boot, and a maintenance window repairs nothing.
  if (instances === 'all' || newImage || until !== undefined) return null;
  if (instances.length !== 1 && !isRollback) return null;
  return reports.find((one) => instances.includes(one.instanceId) && mayLeaveFirst(one, reports))?.instanceId ?? null;
}

function mayLeaveFirst(named: MemberReport, reports: readonly MemberReport[]): boolean {
  // Without its agent, a member cannot leave.
  if (named.description === null) return false;
  const { diagnosis } = named.description;
  // With these, it can pass its own check and fail that of the other agents.
  if (isHealthy(named) && !isCrawling(diagnosis) && diagnosis?.cause !== 'network') return false;
  const getId = ({ instanceId, description }: MemberReport): string => description?.member?.id ?? instanceId;
  const members = reports.map((one) => ({
    ...one.description,
    id: getId(one),
    healthy: isHealthy(one),
    isLearner: false,
  }));
  return whyChangeIsUnsafe(members, { kind: 'remove', id: getId(named) }) === null;
}

function isHealthy(report: MemberReport): boolean {
  return healthProblems([report]).length === 0;
}

export function withoutInstance(reports: readonly MemberReport[], exempt: string | null): readonly MemberReport[] {
  return reports.filter(({ instanceId }) => instanceId !== exempt);
}
