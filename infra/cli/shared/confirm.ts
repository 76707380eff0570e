/** Asks the operator before a command destroys something. */

import { once } from 'node:events';
import { createInterface } from 'node:readline/promises';
import { say } from './invocation.ts';
import { refusal } from './options.ts';

export const yesOption = { yes: { type: 'boolean', short: 'y' } } as const;

/** @throws Fault `InvalidInput` if there is no terminal for a question */
export function requireTerminal(): void {
  if (process.stdin.isTTY) return;
  const where = process.env.npm_config_yes === 'true' ? ' after the command, and with npm run after --' : '';
  throw refusal(`there is no terminal to ask for confirmation: add --yes${where}. Nothing was changed`);
}

/**
 * @param plan text directly above the question
 * @throws Fault `InvalidInput` without the operator's consent
 */
export async function confirm(plan?: string): Promise<void> {
  requireTerminal();
  const terminal = createInterface({ input: process.stdin, output: process.stderr });
  // Ctrl-C and Ctrl-D close the interface. That rejects the question only if standard error is a terminal.
  const closed = once(terminal, 'close').then(() => '');
  if (plan !== undefined) say(plan);
  const answer = await Promise.race([terminal.question('Continue? [y/N] ').catch(() => ''), closed]);
  terminal.close();
  if (!/^y(es)?$/i.test(answer.trim())) throw refusal('Cancelled: nothing was changed.');
}

/** Returns whether a person can answer. `upgrade` and `restore` ask only then: scripts for 1.0 have no `--yes`. */
export function canAsk(): boolean {
  return process.stdin.isTTY === true && process.stderr.isTTY === true;
}
