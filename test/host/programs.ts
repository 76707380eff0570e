/** Runs programs without blocking this process, which also answers as the local AWS. */
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';

/** Returns the output. Throws an error with the error output if the program fails. */
export async function run(...[program = '', ...args]: readonly string[]): Promise<string> {
  const { stdout } = await promisify(execFile)(program, args, { maxBuffer: 2 ** 26 }).catch((error) => {
    throw new Error(`${error.message}${error.stdout}`);
  });
  return stdout.trim();
}
