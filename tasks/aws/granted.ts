import { classifyFailedCall } from '#model/reports/failedCalls.ts';
import { isGroupBusy, repeatWhile } from './passingErrors.ts';

export const isDenied = (error: Error): boolean => classifyFailedCall(error) === 'denied';

/**
 * Retries calls that are denied: it takes several seconds until a new or changed policy is in effect (IAM guide:
 * eventual consistency). Also retries those that a busy Auto Scaling group refuses.
 * @param withinMs after this time, it throws the error
 */
export function onceGranted<T>(work: () => Promise<T>, withinMs: number): Promise<T> {
  return repeatWhile((error) => isDenied(error) || isGroupBusy(error), Date.now() + withinMs, work);
}
