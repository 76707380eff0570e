/**
 * `process.exit` waits for V8's compiler threads. If one of them finds the heap at its limit, it waits for the main
 * thread to collect garbage, and the process never ends (https://github.com/nodejs/node/issues/54918, seen with
 * Node 24.21). A collection just before the exit sets a new limit, with room for those threads.
 */
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';

/** For the entry point of a program that calls `process.exit`. */
export function preventExitDeadlock(): void {
  process.once('exit', collectGarbage);
  // A process that runs out of work ends in another way, and can save the time.
  process.once('beforeExit', () => process.off('exit', collectGarbage));
}

function collectGarbage(): void {
  // Only a context that is created after the flag has the function.
  setFlagsFromString('--expose-gc');
  runInNewContext('gc()');
}
