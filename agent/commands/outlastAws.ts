/** Lets the commands of an operation outlast a passing failure of the instance metadata, S3 or the table. */

import { Fault } from '#model/reports/faults.ts';
import { isPassingAwsError } from '../clients/aws/awsErrors.ts';
import { describeError } from '../host/errors.ts';
import type { CommandContext } from './commandContext.ts';
import { createWaitLog } from './waitLog.ts';

/** From the first failure on. The state has time for it, and the agent's heartbeats continue. */
const outageMs = 300_000;
/** The SDK has already made its quick retries. */
const pauseMs = 5_000;

type RetryContext = Pick<CommandContext, 'clock' | 'log' | 'isSuperseded' | 'isAbandoned'>;

/**
 * Repeats work while it fails with a passing error of AWS. No attempt follows while no execution waits for the command,
 * or after another operation has taken the lock.
 * @param work must be repeatable, as each command is that a restarted agent resumes
 * @throws the error of `work`; Fault `AwsUnavailable` in place of a passing one that has lasted and is no Fault
 */
export async function outlastAws<Result>(context: RetryContext, work: () => Promise<Result>): Promise<Result> {
  const { clock, isSuperseded, isAbandoned } = context;
  const logWait = createWaitLog(context.log);
  for (let deadlineMs: number | null = null; ;) {
    try {
      return await work();
    } catch (error) {
      if (!isPassingAwsError(error)) throw error;
      deadlineMs ??= clock.monotonicMs() + outageMs;
      logWait(describeError(error));
      do {
        await clock.sleep(pauseMs);
        if (clock.monotonicMs() >= deadlineMs || isSuperseded()) throw toFault(error);
      } while (isAbandoned());
    }
  }
}

function toFault(error: unknown): Fault {
  if (error instanceof Fault) return error;
  return new Fault('AwsUnavailable', `a call of the agent to AWS keeps failing: ${describeError(error)}`);
}
