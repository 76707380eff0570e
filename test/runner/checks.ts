/** Types and lint. Each check counts as one test. */
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { type Count, failWith, noTests, sumCounts } from './count.ts';
import { project } from './runJest.ts';

/** Runs the checks while the tests run, and prints their faults after those of the tests. */
export async function runChecksBeside(tests: Promise<Count>): Promise<Count> {
  const [count, ...faults] = await Promise.all([tests, findFault('types'), findFault('lint')]);
  return sumCounts([count, ...faults.map((fault) => (fault === null ? { ...noTests, passed: 1 } : failWith(fault)))]);
}

async function findFault(script: string): Promise<string | null> {
  try {
    await promisify(execFile)('npm', ['run', '--silent', script], { cwd: project });
    return null;
  } catch (error) {
    const { stdout, stderr } = error as { stdout: string; stderr: string };
    return `${stdout}${stderr}${script}: failed, see above`;
  }
}
