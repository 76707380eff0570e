/**
 * Gives programming errors a line with their stack, in the agent and in the tasks. Code that catches every error and
 * continues passes it to a function of this file. Otherwise a bug looks like a failure of etcd or AWS.
 */
import { programmingErrorEvent } from '#model/reports/logLines.ts';
import type { Log } from './log.ts';

/** A duty can meet the same error several times a second. */
const repeatAfterMs = 600_000;
const mostCauses = 10;

/** The messages of V8. Any other RangeError reports damaged data, or a lack of memory. */
const rangeErrorsOfCode =
  /^(Invalid (?!string length|typed array)|Maximum call stack|Division by zero)|BigInt|\(\) .*argument/;

/** Lambda keeps the standard error, and the agent reads that of its children. */
let log: Log = (event, fields, level) => process.stderr.write(`${JSON.stringify({ level, event, ...fields })}\n`);
/** By the frames of the stack, because a message can differ each time. */
const loggedAtMs = new Map<string, number>();

/** Sets the log for the programming errors of this process. */
export function sendProgrammingErrorsTo(newLog: Log): void {
  log = newLog;
  loggedAtMs.clear();
}

/** Returns the message of a caught error. If it is a programming error, also logs its stack. */
export function describeError(error: unknown): string {
  // `using` wraps the error of a failed clean-up in one without a reason, if its block has failed too.
  if (error instanceof Error && error.name === 'SuppressedError' && 'error' in error) return describeError(error.error);
  logIfProgrammingError(error);
  return (error as Error | undefined)?.message ?? String(error);
}

/** Returns a handler for `catch` that results in the value, and logs only a programming error. */
export function fallBackTo<const Value>(value: Value): (error: unknown) => Value {
  return (error) => {
    logIfProgrammingError(error);
    return value;
  };
}

export function logIfProgrammingError(error: unknown): void {
  const stack = findProgrammingError(error)?.stack;
  if (stack !== undefined) logStack(stack);
}

/** Logs the stack of a programming error, unless it was logged recently. */
export function logStack(stack: string): void {
  // The function and its caller. Node's own frames depend on what has resumed them.
  const frames =
    stack
      .match(/^ +at (?!.*\bnode:).*/gm)
      ?.slice(0, 2)
      .join() ?? '';
  const lastAtMs = loggedAtMs.get(frames);
  if (lastAtMs !== undefined && performance.now() - lastAtMs < repeatAfterMs) return;
  loggedAtMs.set(frames, performance.now());
  log(programmingErrorEvent, { stack }, 'error');
}

/** Returns the error, or the one among its causes, that shows a mistake in the code; null if there is none. */
export function findProgrammingError(error: unknown, depth = 0): Error | null {
  if (typeof error !== 'object' || error === null || depth > mostCauses) return null;
  const caught = error as Error;
  return isProgrammingError(caught) ? caught : findProgrammingError(caught.cause, depth + 1);
}

function isProgrammingError({ name, message, code }: NodeJS.ErrnoException): boolean {
  if (name === 'RangeError') return rangeErrorsOfCode.test(message);
  if (name !== 'TypeError') return name === 'ReferenceError';
  // Node also uses a TypeError for invalid input, such as ERR_INVALID_URL, and for a failed connection of `fetch`.
  if (code !== undefined) return /^ERR_(INVALID_(ARG|THIS)|MISSING_ARGS)/.test(code);
  return message !== 'fetch failed' && message !== 'terminated';
}
