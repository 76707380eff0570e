/** What a command returns after it has checked its options. */

import { escapeLines, printableJson } from '#model/reports/usersText.ts';
import { escapeAroundColours } from './colour.ts';

export interface Invocation {
  /** State machine that the command starts. */
  readonly machine?: string;
  /** Its input, without the fields that depend on the cluster. */
  readonly input?: object;
  /** The text, if the command only prints one. */
  readonly text?: string;
  /** Returns the exit code. */
  run(): Promise<number>;
}

/** Returns an invocation that only prints a text. */
export function printing(text: string): Invocation {
  return { text, run: async () => print(text) };
}

/** Writes to standard output, and returns the exit code. Like `say`, it escapes what a message may quote of a client. */
export function print(text: string, exitCode = 0): number {
  process.stdout.write(escapeAroundColours(text));
  return exitCode;
}

/** Writes a line to standard error, so that standard output has only the result. */
export function say(line: string): void {
  process.stderr.write(`${escapeLines(line)}\n`);
}

export function jsonText(value: unknown): string {
  return `${printableJson(value, 2)}\n`;
}
