/**
 * The connections between the members of the model (etcd: rafthttp). A member receives its messages on a stream that it
 * has dialled. Without that stream, the sender posts them to its peer port. So raft works while one of the two can dial.
 */
import { peerPort } from '#model/dns/addresses.ts';
import type { Timeline } from '../machinery/timeline.ts';
import type { Weather } from '../machinery/weather.ts';
import { type EtcdNode, runs } from './etcdNode.ts';

export interface PeerLinks {
  /** Whether one address can open a connection to the peer port of another. */
  dials(from: string, to: string): boolean;
  /** Whether raft's messages pass between two addresses. */
  sameSide(a: string, b: string): boolean;
  roundTripMs(a: string, b: string): number;
  /** For how long a member has had a stream that it dialled; negative if it has none. */
  connectedForMs(from: EtcdNode, to: EtcdNode): number;
  /** When the stream that a member dialled fell silent; -1 if it works, or never did. */
  lostAtMs(from: EtcdNode, to: EtcdNode): number;
  /** Call this after each change of a process or a connection. */
  update(): void;
}

/** A sender keeps writing to a silent stream for this long (etcd: ConnReadTimeout). */
const silentStreamMs = 5_000;

/** @param onChange called when a link changes because time has passed */
export function createPeerLinks(
  { timeline, weather }: { readonly timeline: Timeline; readonly weather: Weather },
  nodes: readonly EtcdNode[],
  onChange: () => void,
): PeerLinks {
  /** By `keyOf`. */
  const connectedAtMs = new Map<string, number>();
  const lostAtMs = new Map<string, number>();
  const silentUntilMs = new Map<string, number>();
  const keyOf = (from: string, to: string) => `${from} ${to}`;

  function dials(from: string, to: string): boolean {
    const isCut = weather.peerLink(from, to)?.cut ?? (weather.sides.get(from) ?? 0) !== (weather.sides.get(to) ?? 0);
    return !isCut && weather.admits(from, to, peerPort);
  }

  function sameSide(a: string, b: string): boolean {
    const [there, back] = [dials(a, b), dials(b, a)];
    if (there === back) return there;
    return timeline.nowMs >= (silentUntilMs.get(there ? keyOf(b, a) : keyOf(a, b)) ?? 0);
  }

  function updateStream(from: EtcdNode, to: EtcdNode): void {
    const key = keyOf(from.address, to.address);
    const bothRun = runs(from) && runs(to);
    if (bothRun && dials(from.address, to.address)) {
      if (!connectedAtMs.has(key)) connectedAtMs.set(key, timeline.nowMs);
      lostAtMs.delete(key);
      return;
    }
    if (!connectedAtMs.delete(key)) return;
    lostAtMs.set(key, timeline.nowMs);
    if (!bothRun || !dials(to.address, from.address)) return;
    silentUntilMs.set(key, timeline.nowMs + silentStreamMs);
    timeline.after(silentStreamMs, onChange);
  }

  return {
    dials,
    sameSide,
    roundTripMs: (a, b) => 2 * (weather.peerLink(a, b)?.delayMs ?? 0),
    connectedForMs: (from, to) => timeline.nowMs - (connectedAtMs.get(keyOf(from.address, to.address)) ?? Infinity),
    lostAtMs: (from, to) => lostAtMs.get(keyOf(from.address, to.address)) ?? -1,
    update() {
      // A later instance can have the address of an earlier one.
      const latest = [...new Map(nodes.map((node) => [node.address, node])).values()];
      for (const from of latest) for (const to of latest) if (from !== to) updateStream(from, to);
    },
  };
}
