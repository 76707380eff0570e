/** Holds the keys that prevent the leader of the STUPS appliance from removing new members. */
import { hasReached, isMixed } from '#model/record/adoption.ts';
import {
  formatLockValue,
  oldLockKeys,
  parseLockedAtMs,
  selectSide,
  whyLockKeyDoesNotProtect,
} from '#model/rules/adoptionSteps.ts';
import { deleteV2KeyWith, readV2Key, writeV2Key } from '../../clients/etcd/etcdLockKeys.ts';
import type { AgentContext } from '../runtime/context.ts';
import type { ClusterState } from '../runtime/view/clusterView.ts';
import type { Peer } from '../runtime/view/peers.ts';
import { choosePeerForChanges } from '../runtime/view/peers.ts';

type Holder = Pick<AgentContext, 'identity' | 'turns' | 'readClusterView' | 'record' | 'log' | 'clock'>;

/** Returns why the old leader may still remove a new member; null if it cannot. */
export async function whyOldLeaderMayRemove(
  state: ClusterState,
  cluster: string,
  nowMs: number,
): Promise<string | null> {
  if (!state.adoption?.old.needsLockKey || selectSide('old', state.members).length === 0) return null;
  return whyLockKeyDoesNotProtect(
    await readV2Key(requireAddress(choosePeerForChanges(state)), oldLockKeys[0]),
    cluster,
    nowMs,
  );
}

/** Writes the keys that are needed and missing. */
export async function holdLockKeys(state: ClusterState, context: Holder): Promise<void> {
  const { identity, turns, readClusterView, record, log, clock } = context;
  if ((await readMissingKeys(state)).length === 0) return;
  // In the turn, so that a late agent cannot write the keys again after `releaseLockKeys`.
  await turns.take('write the old lock keys', async (turn) => {
    const { state: stateInTurn } = await readClusterView();
    for (const key of stateInTurn === null ? [] : await readMissingKeys(stateInTurn)) {
      turn.check();
      // The old leader creates the second key for 30 s in each round, and does not read it.
      await writeV2Key(
        chooseAddress(state),
        key,
        formatLockValue(identity.cluster, clock.awsMs()),
        key === oldLockKeys[0],
      );
      log('old lock key written', { key }, isMixed(state.adoption) ? 'warn' : 'info');
      await record.audit({ what: `key ${key} written`, why: 'without it, the old leader removes new members' });
    }
    return { changed: false, result: null };
  });

  async function readMissingKeys(state: ClusterState): Promise<readonly string[]> {
    if (!areKeysNeeded(state)) return [];
    const [upgrade, round] = await Promise.all(oldLockKeys.map((key) => readV2Key(chooseAddress(state), key)));
    const isOurs = parseLockedAtMs(round ?? null, identity.cluster) !== null;
    return oldLockKeys.filter((_, index) => (index === 0 ? upgrade === null : !isOurs));
  }
}

function areKeysNeeded({ adoption, members }: ClusterState): boolean {
  if (!adoption?.old.needsLockKey || selectSide('old', members).length === 0) return false;
  if (hasReached(adoption, 'leaving')) return selectSide('new', members).length > 0;
  return !hasReached(adoption, 'adopted');
}

/** Deletes the keys that this cluster wrote. Returns why it did not; null if it did. */
export async function releaseLockKeys(state: ClusterState, { identity, turns }: Holder): Promise<string | null> {
  const { busy } = await turns.take('delete the old lock keys', async () => {
    const address = requireAddress(choosePeerForChanges(state));
    for (const key of oldLockKeys) {
      const value = await readV2Key(address, key);
      if (value !== null && parseLockedAtMs(value, identity.cluster) !== null)
        await deleteV2KeyWith(address, key, value);
    }
    return { changed: false, result: null };
  });
  return busy;
}

/** Prefers a new member: a request to an old one would count as that of a client. */
function chooseAddress(state: ClusterState): string {
  const own = state.peers.find(
    (peer) => peer.healthy && state.instances.some(({ address }) => address === peer.address),
  );
  return requireAddress(own ?? choosePeerForChanges(state));
}

function requireAddress(through: Peer | undefined): string {
  if (through === undefined) throw new Error('no member answers a linearizable read');
  return through.address;
}
