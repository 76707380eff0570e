/**
 * The comparison of a large database, by the hashes of its files, which stall no client. Only a member whose file differs
 * or gives no hash computes `HashKV`.
 */
import { stepAsideFromBytes } from '#model/data/hashRequests.ts';
import { type DataHash, listDiffering } from '#model/data/memberData.ts';
import { selectNextForEtcdHash } from '#model/data/sharedComparison.ts';
import type { ClusterRecord } from '../../../clients/aws/record.ts';
import { readHash } from '../../../clients/etcd/etcdHash.ts';
import { fallBackTo } from '../../../host/errors.ts';
import type { ClusterState } from '../../runtime/view/clusterView.ts';
import {
  type ComparisonPlan,
  concludeComparison,
  type DataComparison,
  judgeHashes,
  planComparison,
  withoutVerdict,
} from '../comparisonPlan.ts';
import { getTimeoutMs, type HashAccess, type HashLimits, requestEtcdHash, requestHashes } from './requestHashes.ts';

export interface FilesAccess extends HashAccess {
  readonly record: HashAccess['record'] & Pick<ClusterRecord, 'read'>;
}

type Hashes = ReadonlyMap<string, DataHash>;

/** A compaction ends an attempt. The next one has the whole time until the next compaction. */
const attempts = 3;
const tooSlow =
  'compactions follow each other faster than the agents hash the files: compact less often, or use instances with more CPU';

/** At the deadline, the hashes that exist by then decide. */
export async function compareFiles(
  access: FilesAccess,
  state: ClusterState,
  limits: HashLimits,
): Promise<DataComparison> {
  const isOptional = await isWithoutNeed(access, limits);
  for (let attempt = 0; getTimeoutMs(access, limits) > 0; attempt++) {
    const plan = await planComparison(state);
    if ('result' in plan) return plan;
    if (attempt === attempts && !plan.isCompacted)
      return isOptional ? withoutVerdict(tooSlow) : completeByEtcd(access, plan, new Map(), limits);
    const files = await requestHashes(access, state, plan, limits);
    if ('result' in files) return files;
    if (plan.isCompacted) return concludeComparison(plan, files.hashes);
    if (!files.isInterrupted) return completeByEtcd(access, plan, files.hashes, limits, isOptional ? files.late : []);
  }
  return withoutVerdict('the comparison has not ended in time');
}

/**
 * Returns whether this is the routine for a large database without a known difference. A busy cluster is then no reason
 * for `HashKV`, which would stall its clients and move its leadership.
 */
async function isWithoutNeed({ record }: FilesAccess, { databaseBytes, deadlineMs }: HashLimits): Promise<boolean> {
  if (deadlineMs !== undefined || databaseBytes < stepAsideFromBytes) return false;
  return ((await record.read('data'))?.findings ?? []).length === 0;
}

/**
 * Queries one member at a time. If etcd returns no hash, that of the member's file stands.
 * @param spared ids of members that are not queried
 */
async function completeByEtcd(
  access: FilesAccess,
  plan: ComparisonPlan,
  ofFiles: Hashes,
  limits: HashLimits,
  spared: readonly string[] = [],
): Promise<DataComparison> {
  const { record, clock } = access;
  const { findings = [], split } = (await record.read('data')) ?? {};
  const known = { odd: findings.map(({ memberId }) => memberId), isSplit: split !== undefined };
  const voters = plan.voters.flatMap(({ memberId, peer }) =>
    peer === null || spared.includes(memberId) ? [] : memberId,
  );
  const hashes = new Map(ofFiles);
  const ofEtcd = new Map<string, DataHash | null>();
  let slowestMs = 0;
  while (getTimeoutMs(access, limits) > 0) {
    const memberId = selectNextForEtcdHash({ voters, ofFiles, ofEtcd, verdict: judgeHashes(plan, hashes), known });
    if (memberId === null) break;
    const beganMs = clock.monotonicMs();
    const hash = await readEtcdHash(access, plan, memberId, limits);
    slowestMs = Math.max(slowestMs, clock.monotonicMs() - beganMs);
    // After another compaction, the hash covers other revisions.
    const isComparable =
      hash !== null && [...hashes.values()].every((one) => one.compactRevision === hash.compactRevision);
    ofEtcd.set(memberId, isComparable ? hash : null);
    if (isComparable) hashes.set(memberId, hash);
  }
  // A sound file does not clear a member: its difference can be in etcd's index.
  const isUnproven = (id: string) => !ofEtcd.get(id) && !listDiffering(judgeHashes(plan, hashes)).includes(id);
  for (const id of known.odd.filter(isUnproven)) hashes.delete(id);
  return concludeComparison(plan, hashes, slowestMs);
}

/**
 * The member's own agent first takes it away from its clients, and applies the pause and the brake. If that agent does not
 * answer, the routine does without the hash, and an operation or a leaving member queries the member as it is.
 */
async function readEtcdHash(
  access: FilesAccess,
  { revision, voters }: ComparisonPlan,
  memberId: string,
  limits: HashLimits,
): Promise<DataHash | null> {
  const { peer = null, instanceId = null } = voters.find((voter) => voter.memberId === memberId) ?? {};
  if (instanceId !== null && limits.databaseBytes >= stepAsideFromBytes) {
    const hash = await requestEtcdHash(access, { memberId, instanceId }, revision, limits);
    if (hash !== 'unanswered') return hash;
    if (limits.deadlineMs === undefined) return null;
  }
  const timeoutMs = getTimeoutMs(access, limits);
  return peer === null || timeoutMs <= 0 ? null : readHash(peer, revision, timeoutMs).catch(fallBackTo(null));
}
