/** The steps of every comparison of the voters' data: choosing its revision, and judging the hashes. */

import {
  type DataHash,
  type DataVerdict,
  describeDifferentReleases,
  judgeData,
  whyNotComparable,
} from '#model/data/memberData.ts';
import type { AgreedData } from '#model/formats/archive.ts';
import { createEtcdClient } from '../../clients/etcd/etcdClient.ts';
import { isCompactedAt, readHash } from '../../clients/etcd/etcdHash.ts';
import type { Clock } from '../../host/clock.ts';
import { fallBackTo } from '../../host/errors.ts';
import type { ClusterState } from '../runtime/view/clusterView.ts';
import { findPeer, type Peer } from '../runtime/view/peers.ts';

export interface DataComparison {
  readonly result: DataVerdict;
  /** The majority's data; null if there is none, or only one member. */
  readonly agreed: AgreedData | null;
  /** Milliseconds that the slowest member needed for `HashKV`. */
  readonly slowestMs: number;
  /** Epoch milliseconds. Only for the comparison of another agent, which can have begun before the call. */
  readonly beganMs?: number;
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
/** A small database needs milliseconds, unless its volume stalls. */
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
            .catch(fallBackTo(null)),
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
    voters.map(({ peer }) => peer && isCompactedAt(peer, revision, callTimeoutMs).catch(fallBackTo(null))),
  );
  return { revision, isCompacted: compactions.includes(true), voters, agreedVoters };
}

/** Returns the most data in use on a voter; null if none answers. This agent's own member can be down, or new. */
export async function readDatabaseBytes({ voters }: ComparisonPlan): Promise<number | null> {
  const peers = voters.flatMap(({ peer }) => peer ?? []);
  const answers = await Promise.allSettled(
    peers.map((peer) => createEtcdClient({ ...peer, timeoutMs: callTimeoutMs }).database()),
  );
  const sizes = answers.flatMap((one) =>
    one.status === 'fulfilled' ? (one.value?.inUseBytes ?? one.value?.bytes ?? 0) : [],
  );
  return sizes.length === 0 ? null : Math.max(...sizes);
}

/** Queries one member at a time, since a member serves no requests while it computes its hash. */
export async function compareByEtcd(plan: ComparisonPlan, clock: Clock): Promise<DataComparison> {
  const hashes = new Map<string, DataHash>();
  let slowestMs = 0;
  for (const { memberId, peer } of plan.voters) {
    const beganAtMs = clock.monotonicMs();
    const hash = await (peer && readHash(peer, plan.revision, hashTimeoutMs).catch(fallBackTo(null)));
    slowestMs = Math.max(slowestMs, clock.monotonicMs() - beganAtMs);
    if (hash !== null) hashes.set(memberId, hash);
  }
  return concludeComparison(plan, hashes, slowestMs);
}

/** @param hashes by member id */
export function judgeHashes(
  { revision, voters, agreedVoters }: ComparisonPlan,
  hashes: ReadonlyMap<string, DataHash>,
): DataVerdict {
  const hashed = voters.map(({ memberId, version }) => ({ memberId, version, hash: hashes.get(memberId) ?? null }));
  return judgeData(revision, hashed, agreedVoters);
}

/** Returns the verdict, with the majority's data. */
export async function concludeComparison(
  plan: ComparisonPlan,
  hashes: ReadonlyMap<string, DataHash>,
  slowestMs = 0,
): Promise<DataComparison> {
  const { revision, voters } = plan;
  const result = judgeHashes(plan, hashes);
  const agreeing = result.verdict === 'majority' ? result.agreeing[0] : undefined;
  const peer = voters.find(({ memberId }) => memberId === agreeing)?.peer;
  const hash = hashes.get(agreeing ?? '');
  const index = await (peer &&
    createEtcdClient({ ...peer, timeoutMs: callTimeoutMs })
      .appliedIndex()
      .catch(fallBackTo(null)));
  return { result, agreed: hash && index ? { ...hash, revision, index } : null, slowestMs };
}
