/** What an agent is doing, and the words for it in messages. agent/duties/phases.ts has the transitions. */
import type { HealthVerdict } from '../rules/health.ts';

export type AgentPhase =
  | 'starting'
  /** There is no bootstrap record yet. */
  | 'awaitingBootstrap'
  /** The cluster has the setting `adopt`, and AdoptCluster does not let instances join yet. */
  | 'awaitingAdoption'
  /**
   * The disk is empty and the instance is not part of the bootstrap, or its member was started before. It never forms a
   * cluster; `reason` says why.
   */
  | 'awaitingJoin'
  /** Joining an existing cluster; `reason` says what it waits for. */
  | 'joining'
  | 'installingRelease'
  | 'running'
  | 'crashLooping'
  /** Its instance is being terminated; `reason` says what it waits for. */
  | 'leaving'
  | 'left';

/** Completes a sentence that begins with "it is". */
export const phaseText: Readonly<Record<AgentPhase, string>> = {
  starting: 'starting',
  awaitingBootstrap: 'waiting for ClusterBootstrap',
  awaitingAdoption: 'waiting for AdoptCluster',
  awaitingJoin: 'waiting to join',
  joining: 'joining',
  installingRelease: 'installing an etcd release',
  running: 'running',
  crashLooping: 'crashing repeatedly',
  leaving: 'leaving',
  left: 'no longer a member',
};

export const verdictText: Readonly<Record<HealthVerdict['verdict'], string>> = {
  healthy: 'healthy',
  converging: 'not healthy yet',
  unhealthy: 'not healthy',
};
