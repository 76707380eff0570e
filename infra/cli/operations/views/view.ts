/** What a command shows of its state machine's outputs. */
import type { HistoryEvent } from '@aws-sdk/client-sfn';
import type { Outcome, Plan } from '../../shared/form.ts';
import type { Typed } from '../advice.ts';
import type { Input } from '../table.ts';

export interface Context {
  readonly cluster: string;
  readonly input: Input;
  readonly typed: Typed;
}

export interface EndContext extends Context {
  /** Name of the last state. */
  readonly lastState: string;
  readonly events: readonly HistoryEvent[];
}

/** The stack can be of 2.0, whose outputs lack the fields that were added since. */
export interface View<Planned = unknown, Reported = unknown> {
  /** @param planned the output of a dry run. Absent: the machine has none */
  plan?(planned: Planned, context: Context): Plan;
  /** Returns whether the plan of the action `resume` needs consent. Absent: the input alone decides. */
  destroysOnResuming?(planned: Planned): boolean;
  /** Returns the outcome if the plan has no work, and otherwise null. The command then does not ask. */
  idle?(planned: Planned, context: Context): Outcome | null;
  /** @param reported the output of an execution that has succeeded */
  outcome(reported: Reported, context: EndContext): Outcome;
}

/** What an operation that replaces instances loses. */
export const lostWithInstances = 'No key. Only your own files on the old instances are lost.';

export function abandonedOutcome(what: string): Outcome {
  return { result: `Abandoned: the ${what} stays where it halted, and the lock is released.` };
}

/** The plan of `--abandon`, which is the same for all operations. */
export function abandonmentPlan(what: string, cluster: string): Plan {
  return {
    title: `abandon the halted ${what} of cluster ${cluster}`,
    steps: [],
    changes: ['The lock is released. The members stay as they are.'],
    lost: [`No key. The ${what} can no longer be resumed.`],
    undo: [`Not possible, but you can start a new ${what}.`],
  };
}
