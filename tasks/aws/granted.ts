import { isGroupBusy } from './passingErrors.ts';

const pauseMs = 2_000;

export const isDenied = ({ name }: Error): boolean => /AccessDenied|UnauthorizedOperation|NotAuthorized/.test(name);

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
      const mayPass = isDenied(error as Error) || isGroupBusy(error as Error);
      if (!mayPass || Date.now() > deadline) throw error;
      await new Promise((resolve) => setTimeout(resolve, pauseMs));
    }
  }
}
