/** The steps of every comparison of the voters' data: choosing its revision, and judging the hashes. */

import {
  type DataHash,
  type DataVerdict,
  describeDifferentReleases,
  type HashedMember,
  judgeData,
  whyNotComparable,
} from '#model/data/memberData.ts';
import type { AgreedData } from '#model/formats/archive.ts';
import { createEtcdClient } from '../../clients/etcd/etcdClient.ts';
import { isCompactedAt, readHash } from '../../clients/etcd/etcdHash.ts';
import type { Clock } from '../../host/clock.ts';
import type { ClusterState } from '../ground/view/clusterView.ts';
import { findPeer, type Peer } from '../ground/view/peers.ts';

export interface DataComparison {
  readonly result: DataVerdict;
  /** The majority's data; null if there is none, or only one member. */
  readonly agreed: AgreedData | null;
  /** Milliseconds that the slowest member needed for `HashKV`. */
  readonly slowestMs: number;
}

type Compared = Pick<ClusterState, 'members' | 'peers' | 'agreedVoters'>;

export interface ComparisonPlan extends Pick<Compared, 'agreedVoters'> {
  /** Every member that answers has it. */
  readonly revision: number;
  /** Whether a member was compacted at that revision, as in an idle cluster. Only the files' hashes count then. */
  readonly isCompacted: boolean;
  readonly voters: readonly {
    readonly memberId: string;
    /** null for a foreign member, which has no agent. */
    readonly instanceId: string | null;
    /** X.Y.Z; null: unknown. */
    readonly version: string | null;
    /** null if it does not answer. */
    readonly peer: Peer | null;
  }[];
}

const callTimeoutMs = 1_500;
/** Enough for a database of 16 GiB that has to be read from the volume. */
const hashTimeoutMs = 120_000;

export function withoutVerdict(reason: string): DataComparison {
  return { result: { verdict: 'unknown', reason }, agreed: null, slowestMs: 0 };
}

/** Returns the comparison itself if it needs no hashes. */
export async function planComparison(state: Compared): Promise<ComparisonPlan | DataComparison> {
  const { members, peers, agreedVoters = [] } = state;
  const listed = members.filter(({ isLearner }) => !isLearner).map((one) => ({ ...one, peer: findPeer(peers, one) }));
  const [only, ...others] = listed;
  if (only !== undefined && others.length === 0)
    return { result: { verdict: 'majority', revision: 0, agreeing: [only.id], odd: [] }, agreed: null, slowestMs: 0 };
  const versions = listed.flatMap(({ peer }) => peer?.version ?? []);
  const reason = whyNotComparable(versions) ?? describeDifferentReleases(versions);
  if (reason !== null) return withoutVerdict(reason);
  const revisions = await Promise.all(
    listed.map(({ peer }) =>
      peer === undefined
        ? null
        : createEtcdClient({ ...peer, timeoutMs: callTimeoutMs })
            .revision()
            .catch(() => null),
    ),
  );
  const known = revisions.filter((one) => one !== null);
  if (known.length === 0) return withoutVerdict('no voter has reported its revision');
  const voters = listed.map(({ id, name, foreign, peer = null }, index) => ({
    memberId: id,
    instanceId: foreign ? null : name,
    version: peer?.version ?? null,
    peer: revisions[index] === null ? null : peer,
  }));
  const revision = Math.min(...known);
  // A member that does not answer now is checked again with its hash.
  const compactions = await Promise.all(
    voters.map(({ peer }) => peer && isCompactedAt(peer, revision, callTimeoutMs).catch(() => null)),
  );
  return { revision, isCompacted: compactions.includes(true), voters, agreedVoters };
}

/**
 * Queries one member at a time, since a member serves no requests while it computes its hash.
 * @param known hashes by member id. These members are not queried
 */
export async function compareAsPlanned(
  { revision, isCompacted, voters, agreedVoters }: ComparisonPlan,
  clock: Clock,
  known: ReadonlyMap<string, DataHash> = new Map(),
): Promise<DataComparison> {
  const hashed: HashedMember[] = [];
  let slowestMs = 0;
  for (const { memberId, version, peer } of voters) {
    const beganAtMs = clock.monotonicMs();
    const queried = isCompacted ? null : peer;
    const hash =
      known.get(memberId) ?? (await (queried && readHash(queried, revision, hashTimeoutMs).catch(() => null)));
    slowestMs = Math.max(slowestMs, clock.monotonicMs() - beganAtMs);
    hashed.push({ memberId, version, hash });
  }
  const result = judgeData(revision, hashed, agreedVoters);
  const agreeing = result.verdict === 'majority' ? result.agreeing[0] : undefined;
  const peer = voters.find(({ memberId }) => memberId === agreeing)?.peer;
  const hash = hashed.find(({ memberId }) => memberId === agreeing)?.hash;
  const index = await (peer &&
    createEtcdClient({ ...peer, timeoutMs: callTimeoutMs })
      .appliedIndex()
      .catch(() => null));
  return { result, agreed: hash && index ? { ...hash, revision, index } : null, slowestMs };
}
