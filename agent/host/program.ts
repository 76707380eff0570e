/** Runs programs of this host until they exit. */
import { spawn } from 'node:child_process';

/**
 * Resolves when the program has exited with an accepted code.
 * @param accepted exit codes that mean success
 * @throws Error with the exit code and the output on stderr
 */
export function runProgram(
  command: string,
  args: readonly string[],
  accepted: readonly (number | null)[] = [0],
): Promise<void> {
  return new Promise((resolve, reject) => {
    const child = spawn(command, args, { stdio: ['ignore', 'ignore', 'pipe'] });
    let stderr = '';
    child.stderr.setEncoding('utf8').on('data', (chunk: string) => (stderr += chunk));
    child.once('error', reject);
    child.once('close', (code) =>
      accepted.includes(code) ? resolve() : reject(new Error(`${command}: exit ${code}: ${stderr.trim()}`)),
    );
  });
}
