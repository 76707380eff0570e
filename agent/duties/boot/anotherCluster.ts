/** Fences a member whose data would form another cluster. model/rules/anotherCluster.ts has the rule. */

import type { LogOnDisk } from '#model/data/progress.ts';
import { clockErrorMs } from '#model/record/presence.ts';
import { toStart } from '#model/reports/wayOut.ts';
import {
  formsAnotherCluster,
  isSameData,
  isUnfamiliar,
  type MemberData,
  type OtherData,
} from '#model/rules/anotherCluster.ts';
import { type Need, noSigns } from '#model/rules/regionReads.ts';
import { readLogState } from '#storage/wal/state.ts';
import { readVoters } from '#storage/wal/voters.ts';
import type { Ec2Instance } from '../../clients/aws/group.ts';
import { fallBackTo, logIfProgrammingError } from '../../host/errors.ts';
import { isShortage } from '../../host/files.ts';
import { keptNote } from '../../host/keptNote.ts';
import { markersOnRoot } from '../../host/markers.ts';
import type { AgentBasics } from '../runtime/basics.ts';
import type { AgentContext } from '../runtime/context.ts';
import { mayHoldMember } from '../runtime/disk.ts';
import type { DataFence } from '../runtime/services/fence.ts';
import type { StartDecision } from '../runtime/supervise.ts';
import { listTerminating } from '../runtime/view/clusterView.ts';
import { readActiveSettings } from '../runtime/view/givenUp.ts';
import { hasEnded } from '../runtime/view/memberPlaces.ts';
import type { ReadRegions } from '../runtime/view/shareRegions.ts';

type Parts = AgentBasics & Pick<AgentContext, 'disk' | 'notes' | 'readClusterView'>;

/** etcd has to start without AWS. An instance that does not answer takes half of this. */
const answerWithinMs = 4_000;

export function createDataFence(parts: Parts, readRegions: ReadRegions): DataFence {
  const { identity, layout, volume, disk, notes, record, etcd, reports, log, clock } = parts;
  /** Persisted: the evidence against data that has served ends when the other members stop too. */
  const held = keptNote(markersOnRoot(layout.state).heldData, null, log);
  /** Epoch milliseconds by AWS's clock. An instance that was empty before this time can have got data since. */
  let heldSinceMs: number | null = null;
  let lastRead: { readonly end: string; readonly data: MemberData } | null = null;

  /** Returns null if there is no data, or it cannot be read. The start guard and etcd then decide. */
  function readData(): MemberData | null {
    try {
      const end: LogOnDisk | null = volume.use(() => readLogState(layout.dataDir, false));
      if (end === null || disk.isResuming()) return null;
      if (lastRead?.end !== JSON.stringify(end)) {
        const voters = volume.use(() => readVoters(layout.dataDir));
        lastRead = { end: JSON.stringify(end), data: { clusterId: end.clusterId, memberId: end.memberId, voters } };
      }
      return lastRead.data;
    } catch (error) {
      if (isShortage(error)) throw error;
      logIfProgrammingError(error);
      return null;
    }
  }

  async function readOther({ instanceId, address, state }: Ec2Instance, ownId: string): Promise<OtherData> {
    const [presence, [peer]] = await Promise.all([
      record.readPresence(instanceId),
      state === 'running' && address ? etcd.peers([address]) : [],
    ]);
    // Restores with the default flags share their member id, so the name counts too.
    const followsOwn = peer?.leaderId === ownId && peer.list.members.some(({ name }) => name === identity.instanceId);
    if (presence?.data === 'servedAlone' || (peer?.healthy && !followsOwn)) return 'servesApart';
    const isCurrent = heldSinceMs !== null && Date.parse(presence?.at ?? '') > heldSinceMs + clockErrorMs;
    return presence?.data === 'none' && isCurrent ? 'none' : 'unknown';
  }

  /** Omits the instances that are being terminated, which can wait for this member. */
  async function readOthers(ownId: string, need: Need): Promise<readonly OtherData[] | null> {
    const settings = await readActiveSettings(record);
    if (settings === null) return null;
    const { regions } = await (await readRegions(settings, need)).after(noSigns);
    const omitted = [identity.instanceId, ...listTerminating(regions)];
    const others = regions
      .flatMap(({ instances }) => instances)
      .filter((one) => !hasEnded(one) && !omitted.includes(one.instanceId));
    const ofSilentRegions = regions.flatMap(({ reason }): OtherData[] => (reason === null ? [] : ['unknown']));
    return [...(await Promise.all(others.map((one) => readOther(one, ownId)))), ...ofSilentRegions];
  }

  function inTime<Result>(read: Promise<Result>): Promise<Result | null> {
    return Promise.race([read.catch(fallBackTo(null)), clock.sleep(answerWithinMs).then(() => null)]);
  }

  /** Returns whether the data on the disk has to be held, and notes that. */
  async function judge(): Promise<boolean> {
    const data = readData();
    if (data === null) return held.value !== null && mayHoldMember(disk) ? true : release();
    const wasHeld = isSameData(held.value, data);
    const isNew = isUnfamiliar(data, {
      progress: notes.progress(),
      registeredId: disk.registration()?.memberId,
      voterCount: notes.voters()?.length ?? 0,
    });
    const isSuspect = wasHeld || isNew;
    if (!isSuspect && data.voters.length !== 1) return release();
    const others = await inTime(readOthers(data.memberId, wasHeld ? 'waiting' : 'fresh'));
    // A running member can have promoted a learner meanwhile.
    if (!formsAnotherCluster(readData() ?? data, isSuspect, others)) return release();
    const { clusterId, memberId, voters } = data;
    if (!wasHeld) held.set({ clusterId, memberId, hasServed: !isNew });
    heldSinceMs ??= clock.awsMs();
    const list = voters.length === 1 ? 'no other voter' : `only ${voters.length} voters`;
    const text = `etcd does not run on ${identity.instanceId}: its data lists ${list}, and would form another cluster, as after a restore by hand. The data is kept, and can have writes that no other member has, so terminate no instance. If the other members still have their data, start them`;
    const ways = [toStart('restore a snapshot file', 'RecoverCluster', {}, { snapshot: 'FILE' })];
    reports.set('another cluster', [{ text, heading: 'data-of-another-cluster', member: identity.instanceId, ways }]);
    return true;
  }

  function release(): false {
    held.set(null);
    heldSinceMs = null;
    reports.set('another cluster', []);
    return false;
  }

  /** Lets the cluster that the others form decide. A member that serves alone may be just as wrong as this one. */
  async function decideForHeldData(): Promise<StartDecision | null> {
    const { members = [], clusterId } = (await inTime(parts.readClusterView()))?.state ?? {};
    const data = readData();
    if (data === null || members.filter(({ healthy, isLearner }) => healthy && !isLearner).length < 2)
      return { hold: 'its data would form another cluster' };
    release();
    const isListed = clusterId === data.clusterId && members.some(({ id }) => id === data.memberId);
    return isListed && data.voters.length > 1 ? null : { giveUp: 'anotherCluster' };
  }

  return {
    async decide({ meant }) {
      if (meant && held.value === null) return null;
      return (await judge()) ? decideForHeldData() : null;
    },
    async mustStop({ member }) {
      if (member?.id == null || member.members.filter(({ isLearner }) => !isLearner).length !== 1) return false;
      // This needs no call of EC2, and does not read the disk.
      const others = await inTime(readOthers(member.id, 'members'));
      return (held.value !== null || others?.includes('servesApart') === true) && judge();
    },
    isClosed: () => held.value !== null,
    noteForOthers() {
      if (!mayHoldMember(disk)) return 'none';
      return held.value?.hasServed ? 'servedAlone' : undefined;
    },
  };
}
