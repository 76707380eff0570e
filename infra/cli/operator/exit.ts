/** Sets the exit code of a command: its result, 2 for invalid options, or 1 after a failure. */
import { Fault } from '#etcd/reports/faults.ts';

/** Sets the exit code instead of exiting, so that all output reaches a pipe. */
export function exitAfter(command: Promise<number>): void {
  command.then(
    (exitCode) => {
      process.exitCode = exitCode;
    },
    (error: Error) => {
      // That heading is about the inputs of state machines, and the message can end with a command to paste.
      process.stderr.write(`${error.message.replace(/ \(runbook: \S+#invalid-input\)$/, '')}\n`);
      process.exitCode = error instanceof Fault && error.name === 'InvalidInput' ? 2 : 1;
    },
  );
}
