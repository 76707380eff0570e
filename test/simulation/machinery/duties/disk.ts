/** The disks of one instance, and what a wipe deletes. */

import type { RaftProgress } from '#model/data/progress.ts';
import type { MemberSpec } from '#model/process/arguments.ts';
import type { Disk } from '../../../../agent/duties/runtime/disk.ts';
import type { MemberNotes } from '../../../../agent/duties/runtime/memberNotes.ts';
import type { Registration, Replaced } from '../../../../agent/host/markers.ts';
import type { EtcdNode } from '../../etcd/etcdNode.ts';
import type { World } from '../world.ts';

/** `data`: etcd's folder; `volume`: the whole data volume; `everything`: also the root volume. */
export type Wipe = 'data' | 'volume' | 'everything';

export interface SimulatedDisk extends Disk {
  /** Stored on the root volume. */
  readonly notes: MemberNotes;
  wipe(what: Wipe): void;
}

export function createSimulatedDisk({ etcd, random, watch }: World, node: EtcdNode): SimulatedDisk {
  const ran = { onData: false, onRoot: false };
  let owner: string | null = null;
  let claim: string | null = null;
  let registration: Registration | null = null;
  let member: MemberSpec | null = null;

  let progress: RaftProgress | null = null;
  let voters: readonly string[] | null = null;
  let replaced: Replaced | null = null;
  let stoppedToLeave = false;

  const disk: SimulatedDisk = {
    notes: {
      progress: () => progress,
      async noteProgress(noted) {
        progress = noted;
      },
      forgetMember: () => {
        progress = null;
        voters = null;
      },
      voters: () => voters,
      noteVoters: (names) => {
        voters = names;
      },
      replaced: () => replaced,
      noteReplaced: (noted) => {
        replaced = noted;
      },
      hasStoppedToLeave: () => stoppedToLeave,
      noteStoppedToLeave: () => {
        stoppedToLeave = true;
      },
    },
    hasMember: () => node.data !== null,
    hasRun: () => ran.onData || ran.onRoot,
    noteRun: () => void Object.assign(ran, { onData: true, onRoot: true }),
    owner: () => owner,
    own: (instanceId) => {
      owner = instanceId;
    },
    claim: () => claim,
    newClaim: () => {
      claim = `claim-${random.below(2 ** 31)}`;
      return claim;
    },
    registration: () => registration,
    register: (note) => {
      registration = note;
    },
    member: () => member,
    keepMember: (spec) => {
      member = spec;
    },
    previousMember: () => null,
    keepPreviousMember: () => undefined,
    failedSwap: () => null,
    noteFailedSwap: () => undefined,
    // Simulated groups always want members, so no data is stored for a later start.
    beginRestore: () => '',
    resumeWith: () => undefined,
    isResuming: () => false,
    endResuming: () => undefined,
    setAside(why) {
      const registered = etcd.members().some(({ id }) => id === node.data?.memberId);
      if (registered && !node.data?.corrupt && !node.data?.forgot)
        watch.violated(
          `${node.instanceId} sets the sound data of the registered member ${node.data?.memberId} aside (${why})`,
        );
      if (node.pid !== null) watch.violated(`${node.instanceId} sets data aside under a running etcd (${why})`);
      const kept = progress;
      disk.wipe('everything');
      progress = kept;
      return why;
    },
    wipe(what) {
      node.data = null;
      if (what === 'data') return;
      [claim, owner, registration] = [null, null, null];
      ran.onData = false;
      if (what === 'volume') return;
      [member, progress, ran.onRoot] = [null, null, false];
    },
  };
  return disk;
}
