/** Sends heartbeats and outcomes for Step Functions task tokens. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { FaultData } from '#model/reports/faults.ts';
import { shortenText } from '#model/reports/shortTexts.ts';
import { describeError } from '../../host/errors.ts';
import type { Log } from '../../host/log.ts';
import type { CommandOutcome } from '../../protocol.ts';
import type { Aws } from './aws.ts';
import { AwsCallError } from './awsErrors.ts';

export interface TaskTokens {
  /** Returns whether the task still waits. */
  heartbeat(token: string): Promise<boolean>;
  /** Delivers the outcome. Retries until it is accepted or the task no longer waits. */
  finish(token: string, outcome: CommandOutcome): Promise<void>;
}

/** Errors for a task that no longer waits: it timed out, the execution ended, or the outcome was already delivered. */
const over = new Set(['TaskTimedOut', 'TaskDoesNotExist', 'InvalidToken']);
/** A cause has at most 32,768 characters (API_SendTaskFailure). The other half is for the ways out. */
const mostTextBytes = 16_384;
const longestPauseMs = 30_000;
/** Longer than any execution of this product. */
const givingUpMs = 24 * 3_600_000;

export function createTaskTokens(aws: Aws, log: Log): TaskTokens {
  return {
    async heartbeat(taskToken) {
      try {
        await aws.call('states', 'SendTaskHeartbeat', { taskToken });
      } catch (error) {
        if (error instanceof AwsCallError && over.has(error.code)) return false;
        // Not delivered. The next heartbeat may succeed.
        log('heartbeat failed', { error: describeError(error) }, 'warn');
      }
      return true;
    },
    async finish(taskToken, outcome) {
      const deadline = performance.now() + givingUpMs;
      for (let pauseMs = 250; performance.now() < deadline; pauseMs = Math.min(pauseMs * 2, longestPauseMs)) {
        try {
          if (outcome.status === 'succeeded')
            await aws.call('states', 'SendTaskSuccess', { taskToken, output: JSON.stringify(outcome.result) });
          else
            await aws.call('states', 'SendTaskFailure', {
              taskToken,
              error: outcome.fault,
              cause: JSON.stringify({
                errorMessage: shortenText(outcome.cause, mostTextBytes),
                ...outcome.facts,
              } satisfies FaultData),
            });
          return;
        } catch (error) {
          if (error instanceof AwsCallError && over.has(error.code)) {
            log('no task waits for this outcome', { outcome: outcome.status, error: describeError(error) }, 'warn');
            return;
          }
          log('outcome not delivered yet', { error: describeError(error) }, 'warn');
          await sleep(pauseMs);
        }
      }
    },
  };
}
