/** Repeats the calls of RestoreKeys to etcd through an election or a restart. */
import { classifyFailedCall } from '#model/reports/failedCalls.ts';
import { keyWriting } from '#model/rules/deadlines.ts';
import { canErrorPass } from '../../clients/etcd/etcdAnswers.ts';
import { abandonedReason, type CommandContext } from '../commandContext.ts';

/** @throws the error of `attempt` if it cannot pass, or has lasted too long */
export type Retry = <Result>(attempt: () => Promise<Result>) => Promise<Result>;

/** The same request fails again, unless the operator does what the message says. */
export class LastingFailure extends Error {}

/** Returns whether the same request can succeed after this error, with no other step of the operator. */
export function canRepetitionSucceed(error: Error): boolean {
  return !(error instanceof LastingFailure) && classifyFailedCall(error) !== 'denied' && canErrorPass(error);
}

const pauseMs = 500;
/** Enough for the start of a member with a large database. */
const outageMs = 300_000;
/** A task that has only lost its callback sends the command again within this time. */
const resentWithinMs = 300_000;

/** No attempt begins after the command's deadline, or while no execution waits for it. */
export function createRetry(context: CommandContext): Retry {
  const { clock, receivedAtMs } = context;
  return async (attempt) => {
    for (let failedAtMs: number | null = null; ; await clock.sleep(pauseMs)) {
      if (clock.monotonicMs() - receivedAtMs > keyWriting.agentMs)
        throw new LastingFailure(`the keys take more than ${keyWriting.agentMs / 60_000} minutes. Use longer prefixes`);
      await awaitExecution(context);
      try {
        return await attempt();
      } catch (error) {
        failedAtMs ??= clock.monotonicMs();
        if (!canErrorPass(error as Error) || clock.monotonicMs() - failedAtMs >= outageMs) throw error;
      }
    }
  };
}

/**
 * Pauses after an operator has stopped the execution.
 * @throws Error if no task sends the command again
 */
async function awaitExecution({ isAbandoned, clock }: CommandContext): Promise<void> {
  for (let waitedMs = 0; isAbandoned(); waitedMs += 1_000) {
    if (waitedMs >= resentWithinMs) throw new Error(abandonedReason);
    await clock.sleep(1_000);
  }
}
