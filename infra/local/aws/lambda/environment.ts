/** One execution environment: a Node process with a function's bundle, which runs one invocation at a time. */

import { type ChildProcess, fork } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { rm } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { killDescendants, measureProcesses, measureStorageMiB } from './limits.ts';

export interface FunctionConfiguration {
  readonly name: string;
  readonly arn: string;
  /** Folder of the bundle. */
  readonly code: string;
  /** `index.handler` */
  readonly handler: string;
  readonly timeoutSeconds: number;
  readonly memoryMiB: number;
  /** Absent unless the function sets it. Only then are its storage and all of its memory enforced. */
  readonly storageMiB?: number;
  readonly variables: Readonly<Record<string, string>>;
  readonly roleArn: string;
  readonly runtime: string;
  readonly logGroup: string;
  /** Absent in older folders. */
  readonly tags?: Readonly<Record<string, string>>;
}

export interface Invocation {
  readonly payload: string;
  /** Set if the function failed. The payload is then `{ errorType, errorMessage, trace }`. */
  readonly functionError?: 'Unhandled';
}

export interface Environment {
  readonly busy: boolean;
  /** End of the last invocation in epoch milliseconds. */
  readonly idleSinceMs: number;
  readonly alive: boolean;
  readonly pid: number | undefined;
  /**
   * @param arn as invoked, with its alias
   * @param released delays the event until it resolves
   */
  invoke(event: unknown, arn: string, traceId: string, released: Promise<void>): Promise<Invocation>;
  close(): void;
}

interface Message {
  readonly kind: 'ready' | 'result' | 'error' | 'crash';
  readonly id?: string;
  readonly payload?: string;
}

const runtime = join(import.meta.dirname, 'runtime.mjs');
const measureEveryMs = 500;

/**
 * @param variables the complete environment of the process
 * @param log called for each line that the function prints
 */
export function startEnvironment(
  configuration: FunctionConfiguration,
  variables: Readonly<Record<string, string>>,
  log: (line: string) => void,
): Environment {
  const child: ChildProcess = fork(runtime, [], {
    cwd: configuration.code,
    env: variables,
    execPath: process.execPath,
    execArgv: [`--max-old-space-size=${configuration.memoryMiB}`],
    stdio: ['ignore', 'pipe', 'pipe', 'ipc'],
  });
  for (const input of [child.stdout, child.stderr])
    if (input) createInterface({ input }).on('line', (line) => line && log(line));
  let alive = true;
  let busy = false;
  let idleSinceMs = Date.now();
  let finish: ((invocation: Invocation) => void) | null = null;
  let exited = (): void => {};

  const ready = new Promise<void>((resolve) => {
    child.once('exit', () => resolve());
    child.on('message', (message: Message) => {
      if (message.kind === 'ready') resolve();
      else if (message.kind === 'result') finish?.({ payload: message.payload ?? 'null' });
      else finish?.({ payload: message.payload ?? 'null', functionError: 'Unhandled' });
    });
  });
  child.once('exit', () => {
    if (variables.TMPDIR !== undefined) rm(variables.TMPDIR, { recursive: true, force: true }, () => {});
    alive = false;
    exited();
  });
  child.once('error', () => {
    alive = false;
    exited();
  });

  function close(): void {
    if (alive && child.pid !== undefined) killDescendants(child.pid);
    alive = false;
    child.kill('SIGKILL');
  }

  /** On AWS, a full storage fails the write, and not the invocation. */
  function enforceLimits(requestId: string): void {
    const { memoryMiB, storageMiB = Number.POSITIVE_INFINITY } = configuration;
    const usedMiB = measureProcesses(child.pid ?? 0).reduce((sum, one) => sum + one.memoryMiB, 0);
    if (usedMiB > memoryMiB)
      finish?.(
        failed('Runtime.OutOfMemory', `RequestId: ${requestId} Error: Runtime exited with error: signal: killed`),
      );
    else if (measureStorageMiB(variables.TMPDIR ?? '') > storageMiB)
      finish?.(failed('Error', `ENOSPC: no space left on device, the function has ${storageMiB} MiB of storage`));
    else return;
    close();
  }

  return {
    get busy() {
      return busy;
    },
    get idleSinceMs() {
      return idleSinceMs;
    },
    get alive() {
      return alive;
    },
    pid: child.pid,
    close,
    async invoke(event, arn, traceId, released) {
      busy = true;
      await Promise.all([ready, released]);
      const requestId = randomUUID();
      const deadlineMs = Date.now() + configuration.timeoutSeconds * 1000;
      const outcome = new Promise<Invocation>((resolve) => {
        finish = resolve;
        // AWS's message for a process that exits during an invocation.
        exited = () =>
          resolve(
            failed('Runtime.ExitError', `RequestId: ${requestId} Error: Runtime exited without providing a reason`),
          );
      });
      const timer = setTimeout(() => {
        finish?.(
          failed(
            'Sandbox.Timedout',
            `RequestId: ${requestId} Error: Task timed out after ${configuration.timeoutSeconds.toFixed(2)} seconds`,
          ),
        );
        close();
      }, configuration.timeoutSeconds * 1000);
      const measuring = configuration.storageMiB && setInterval(() => enforceLimits(requestId), measureEveryMs);
      if (!alive) exited();
      else
        child.send(
          { id: requestId, event, deadlineMs, traceId, context: contextOf({ ...configuration, arn }, requestId) },
          () => undefined,
        );
      return outcome.finally(() => {
        clearTimeout(timer);
        if (measuring) clearInterval(measuring);
        busy = false;
        idleSinceMs = Date.now();
      });
    },
  };
}

function failed(errorType: string, errorMessage: string): Invocation {
  return { payload: JSON.stringify({ errorType, errorMessage }), functionError: 'Unhandled' };
}

function contextOf(configuration: FunctionConfiguration, awsRequestId: string) {
  return {
    awsRequestId,
    functionName: configuration.name,
    functionVersion: '$LATEST',
    invokedFunctionArn: configuration.arn,
    memoryLimitInMB: String(configuration.memoryMiB),
    logGroupName: configuration.logGroup,
    logStreamName: awsRequestId,
  };
}
