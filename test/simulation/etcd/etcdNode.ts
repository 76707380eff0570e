/** One etcd: the data on its disk, and its process if it runs. */

import { compareVersions } from '#model/versions/versions.ts';

/** Which store an entry changes; null: neither. */
export type Store = 'v2' | 'v3' | null;

export interface Entry {
  /** Release that wrote it; null if no leader did. */
  readonly by: string | null;
  readonly store: Store;
  /** raftpb.EntryType: 1 changes the membership. */
  readonly type: number;
  readonly data: Buffer;
}

export interface MemberData {
  readonly memberId: string;
  readonly clusterId: string;
  /** Number of configurations that it has applied. */
  applied: number;
  /** Its log is complete up to this moment. */
  wholeUntilMs: number;
  corrupt: boolean;
  /** Its disk was rolled back, so that it lacks entries that it had acknowledged. */
  forgot: boolean;
  /** Added to the hash of its keys, if they differ from those that clients wrote. A new member copies the leader's. */
  difference: number;
}

export interface EtcdNode {
  readonly instanceId: string;
  readonly address: string;
  data: MemberData | null;
  pid: number | null;
  startedAtMs: number;
  starts: number;
  /** How often an agent has stopped it. */
  stops: number;
  paused: boolean;
  /** Whether its last process has been in sync with a quorum. */
  isReady: boolean;
  /** Whether its last process has not finished reading a large database. */
  isLoading?: boolean;
  /** Whether its last process raises its term in each election that it loses. */
  lacksPreVote?: boolean;
  /** Whether a task or an agent has started it to restore data, at an address that clients do not know. */
  isPrivate: boolean;
  /** The end of its output. */
  lastOutput: string;
  /** When it is in sync with the leader; infinite while it is not connected to the leader. */
  syncedAtMs: number;
  /** Notifies the supervisor. */
  onExit: (how: string) => void;
}

export function createNode(instanceId: string, address: string): EtcdNode {
  return {
    instanceId,
    address,
    data: null,
    pid: null,
    startedAtMs: 0,
    starts: 0,
    stops: 0,
    paused: false,
    isReady: false,
    isPrivate: false,
    lastOutput: '',
    syncedAtMs: Number.POSITIVE_INFINITY,
    onExit: () => {},
  };
}

/** From 3.0 on, etcd answers no client until it has committed an entry (embed/serve.go waits for `ReadyNotify`). */
export function answersClients({ isReady }: EtcdNode, version: string): boolean {
  return isReady || compareVersions(version, '3.0.0') < 0;
}

export function runs({ pid, paused }: EtcdNode): boolean {
  return pid !== null && !paused;
}
