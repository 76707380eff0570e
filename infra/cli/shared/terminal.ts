/** Tells a person from a script, for the few outputs that scripts read: the status, the logs, and restored keys. */
import { type Outcome, outcomeText } from './form.ts';
import { print } from './invocation.ts';

/** Returns whether a person reads the standard output. */
export function isForPerson(json = false): boolean {
  return process.stdout.isTTY === true && !json;
}

/** Prints the outcome on a terminal, and the other text elsewhere. Returns the exit code. */
export function printOutcome(pipedText: string, outcome: Outcome, exitCode = 0): number {
  return print(isForPerson() ? outcomeText(outcome) : pipedText, exitCode);
}
