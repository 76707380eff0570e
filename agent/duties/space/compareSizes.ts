/** Compares the database of this member with those of the others, which it queries only when the result may have changed. */
import { getUsedBytes, judgeOversize, type Oversize } from '#model/data/oversize.ts';
import { listClientAddresses } from '#model/dns/addresses.ts';
import type { DatabaseSize } from '#model/reports/metrics.ts';
import { createEtcdClient } from '../../clients/etcd/etcdClient.ts';
import { describeError, fallBackTo } from '../../host/errors.ts';
import type { AgentContext } from '../runtime/context.ts';
import { findPeer, type Peer } from '../runtime/view/peers.ts';

/** Returns null unless other members contradict this size. Never throws. */
export type CompareSize = (own: DatabaseSize) => Promise<Oversize | null>;

const callTimeoutMs = 1_500;

interface OtherVoters {
  readonly count: number;
  /** Those that are healthy, and not known to hold different data. */
  readonly peers: readonly Peer[];
}

/** Returns null without a view of the cluster. */
export async function findVotersInView({ identity, readClusterView }: AgentContext): Promise<OtherVoters | null> {
  const { state } = await readClusterView('members');
  if (state === null) return null;
  const voters = state.members.filter(({ name, isLearner }) => name !== identity.instanceId && !isLearner);
  const peers = voters.flatMap((one) => (one.healthy && !one.differs && findPeer(state.peers, one)) || []);
  return { count: voters.length, peers };
}

/**
 * Finds the voters without a call of AWS, for the leader, whose member list is current. Returns null if it is silent.
 * @param differing names of the members that hold different data
 */
export async function findVotersOfLeader(
  { identity, etcd }: AgentContext,
  differing: readonly string[],
): Promise<OtherVoters | null> {
  const [own] = await etcd.peers([identity.address]);
  if (own === undefined) return null;
  const voters = own.list.members.filter(({ name, isLearner }) => name !== identity.instanceId && !isLearner);
  const answers = await etcd.peers(voters.filter(({ name }) => !differing.includes(name)).flatMap(listClientAddresses));
  const peers = answers.filter(({ healthy, list }) => healthy && list.clusterId === own.list.clusterId);
  return { count: voters.length, peers };
}

export function createSizeComparison(
  { log }: AgentContext,
  findVoters: () => Promise<OtherVoters | null>,
): CompareSize {
  /** The smallest sizes since the last comparison. The others are assumed to have shrunk no further than this member. */
  let least = { bytes: 0, inUseBytes: 0 };
  /** The sizes that have contradicted this member's. A failed read does not refute them. */
  let contradicting: readonly DatabaseSize[] = [];

  /** Returns null if no size is known, although there are other voters. */
  async function readOthers(): Promise<readonly DatabaseSize[] | null> {
    const voters = await findVoters();
    if (voters === null) return null;
    const answers = await Promise.all(
      voters.peers.map((peer) =>
        createEtcdClient({ ...peer, timeoutMs: callTimeoutMs })
          .database()
          .catch(fallBackTo(null)),
      ),
    );
    const sizes = answers.flatMap((answer) => answer ?? []);
    return sizes.length === 0 && voters.count > 0 ? null : sizes;
  }

  const findLeast = (sizes: readonly DatabaseSize[]) => ({
    bytes: Math.min(...sizes.map(({ bytes }) => bytes)),
    inUseBytes: Math.min(...sizes.map(getUsedBytes)),
  });

  return async (own) => {
    least = findLeast([own, { ...own, ...least }]);
    if (judgeOversize(own, [{ ...own, ...least }]) === null) {
      contradicting = [];
      return null;
    }
    const others = await readOthers().catch((error: Error) => {
      log('sizes of the databases not compared', { error: describeError(error) }, 'warn');
      return null;
    });
    if (others === null) return judgeOversize(own, contradicting);
    least = findLeast([own, ...others]);
    const oversize = judgeOversize(own, others);
    contradicting = oversize === null ? [] : others;
    return oversize;
  };
}
