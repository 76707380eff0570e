/** A scenario is a cluster, what happens to it first, and the operation that an operator then starts. */
import type { Description } from '../../../../agent/protocol.ts';
import type { MachineName } from '../../../../infra/cdk/operations/machines.ts';
import type { TestCluster, TestClusterOptions } from '../../../cluster/support/cluster.ts';
import type { Random } from '../../machinery/random.ts';
import type { Client } from './client.ts';
import type { Scene } from './scene.ts';

export interface Scenario {
  readonly machine: MachineName;
  readonly cluster: TestClusterOptions;
  /** Number of members at its end. Default: 3. */
  readonly size?: number;
  /** A second deployment, before the operation. */
  readonly redeployed?: TestClusterOptions;
  /** What happens before the operation. */
  readonly story?: Story;
  /** Whether it has only planned work, which must raise no alarm. Default: if it has no story. */
  readonly isPlanned?: boolean;
  /** What the story deploys. */
  readonly deployedLater?: TestClusterOptions;
  /** Executions before that of the request, which enter the states for failures. */
  readonly detours?: readonly Detour[];
  readonly request: object;
  /** The input of a further execution, which has its result once it succeeds. */
  readonly afterwards?: object;
  /** Further checks at the end. */
  readonly expected?: Story;
  readonly hasDryRun?: boolean;
  /** Whether Route 53 applies changes at once. Most of the time of a restart is otherwise its drain. */
  readonly hasInstantDns?: boolean;
  /** Whether several members leave at once, so that milliseconds decide their order. The transcript then has none. */
  readonly hasRace?: boolean;
  /** Whether the crash of an agent may fail the execution: for a drill, it is a second failure. */
  readonly failsWithAgent?: boolean;
  /** Whether its first execution must succeed. Its schedules lose one instance, and have no other fault. */
  readonly survivesLoss?: boolean;
  /** Values of `action` that the machine accepts. */
  readonly actions?: readonly string[];
  /** Approximate number of task calls without faults. */
  readonly calls: number;
  /** How often members start etcd for it, also if it is stopped or a tolerated fault occurs. */
  readonly starts?: number;
  /** How many of these starts a resumption can find unnecessary. */
  readonly savesOnResume?: number;
  /** Whether a resumption terminates an unfinished new instance, which may have started etcd (docs/internals/design.md). */
  readonly discardsOnResume?: boolean;
  /**
   * Whether the members show the result of the operation.
   * @param first ids of the first instances
   */
  reached?(members: readonly Description[], first: readonly string[], cluster: TestCluster): boolean;
}

export interface Detour {
  /** Default: the request. */
  readonly input?: object;
  readonly prepare?: (cluster: TestCluster) => void;
  /** The tasks of these states fail. Empty: the execution fails by itself. Absent: the execution succeeds. */
  readonly failsAt?: readonly string[];
  /** Name of that failure. Default: one that no state retries. */
  readonly error?: string;
}

export interface Stage {
  readonly scene: Scene;
  readonly client: Client;
  readonly random: Random;
}

export type Story = (stage: Stage) => Promise<void>;
