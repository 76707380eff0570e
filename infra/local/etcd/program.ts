/** Runs a program until it exits. */

import { spawn } from 'node:child_process';
import { createInterface } from 'node:readline';

export interface ProgramOptions {
  readonly cwd?: string;
  readonly env?: NodeJS.ProcessEnv;
  /** Called for each line of stderr. */
  readonly onLine?: (line: string) => void;
}

/**
 * @returns stdout
 * @throws Error with the last lines of stderr if the program fails
 */
export function runProgram(
  command: string,
  args: readonly string[],
  { cwd, env, onLine }: ProgramOptions = {},
): Promise<string> {
  return new Promise((resolve, reject) => {
    const child = spawn(command, args, { stdio: ['ignore', 'pipe', 'pipe'], ...(cwd && { cwd }), ...(env && { env }) });
    let out = '';
    let errorOutput = '';
    child.stdout.setEncoding('utf8').on('data', (chunk: string) => (out += chunk));
    child.stderr.setEncoding('utf8').on('data', (chunk: string) => (errorOutput = (errorOutput + chunk).slice(-4_000)));
    if (onLine) createInterface({ input: child.stderr }).on('line', (line) => line && onLine(line));
    child.once('error', reject);
    child.once('close', (code) => {
      if (code === 0) resolve(out);
      else
        reject(
          new Error(
            `${command} ${args[0] ?? ''}: exit ${code}: ${errorOutput.trim().split('\n').slice(-5).join(' | ')}`,
          ),
        );
    });
  });
}
