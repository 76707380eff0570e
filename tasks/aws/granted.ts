import { isGroupBusy } from './passingErrors.ts';

const pauseMs = 2_000;

/**
 * Retries calls that are denied: it takes several seconds until a new or changed policy is in effect (IAM guide:
 * eventual consistency). Also retries those that a busy Auto Scaling group refuses.
 * @param withinMs after this time, it throws the error
 */
export async function onceGranted<T>(work: () => Promise<T>, withinMs: number): Promise<T> {
  for (const deadline = Date.now() + withinMs; ; ) {
    try {
      return await work();
    } catch (error) {
      const denied = /AccessDenied|UnauthorizedOperation|NotAuthorized/.test((error as Error).name);
      if (!(denied || isGroupBusy(error as Error)) || Date.now() > deadline) throw error;
      await new Promise((resolve) => setTimeout(resolve, pauseMs));
    }
  }
}
