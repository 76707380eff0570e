import type { PresenceRecord } from '#model/record/presence.ts';
import type { StartCause, StartDecision } from '../supervise.ts';
import type { Observation } from '../view/observe.ts';

/** Keeps etcd from taking writes that would be thrown away, whatever the quorum. */
export interface Fence {
  /** Called before each start. Returns null if the fence does not prevent it. */
  decide(cause: StartCause): Promise<StartDecision | null>;
  /** Checks again, and returns whether the observed etcd has to stop. */
  mustStop(observation: Observation): Promise<boolean>;
  /** Whether the last check has forbidden etcd to run. */
  isClosed(): boolean;
}

export interface DataFence extends Fence {
  /** What the fences of the other agents have to know. */
  noteForOthers(): PresenceRecord['data'];
}

/** All fences of an agent. */
export interface Fences extends DataFence {
  /** Whether a clone has taken the DNS names. */
  isReplaced(): boolean;
}
