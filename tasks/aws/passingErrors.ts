/** Recognizes the errors of AWS that end by themselves. */
import { classifyFailedCall } from '#model/reports/failedCalls.ts';
import { Fault, throttlingNames } from '#model/reports/faults.ts';

/**
 * Auto Scaling refuses changes of the capacity and terminations during an activity, such as a launch (API reference:
 * errors of SetDesiredCapacity, UpdateAutoScalingGroup and TerminateInstanceInAutoScalingGroup). The SDK does not retry.
 */
export const isGroupBusy = ({ name }: Error): boolean => name === 'ScalingActivityInProgressFault';

const repeatAfterMs = 2_000;

/**
 * Repeats a call that AWS refuses for now, where no state would retry it.
 * @param deadline epoch milliseconds. A failure after it is final
 * @throws Error of the last attempt
 */
export async function repeatWhile<Output>(
  isPassing: (error: Error) => boolean,
  deadline: number,
  call: () => Promise<Output>,
): Promise<Output> {
  for (;;) {
    try {
      return await call();
    } catch (error) {
      if (!isPassing(error as Error) || Date.now() > deadline) throw error;
    }
    await new Promise((resolve) => setTimeout(resolve, repeatAfterMs));
  }
}

/**
 * Returns the fault `AwsUnavailable` for a passing error of the SDK, and any other error unchanged. A state retries by
 * name, and each service has its own names for these errors.
 */
export function namePassingError(error: Error): Error {
  if (!('$metadata' in error) || throttlingNames.includes(error.name)) return error;
  if (!isGroupBusy(error) && !['throttled', 'unreachable'].includes(classifyFailedCall(error))) return error;
  return new Fault('AwsUnavailable', `a call to AWS failed with ${error.name}: ${error.message}`, { cause: error });
}
