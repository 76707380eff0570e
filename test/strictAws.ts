/** Makes every local AWS that this process or its children open strict: see infra/local/aws/README.md. */
import { existsSync, readFileSync, rmSync } from 'node:fs';

/**
 * Returns the environment of a strict local AWS.
 * @param file for its violations
 */
export function strictEnvironment(file: string): Readonly<Record<string, string>> {
  return { LOCAL_AWS_VIOLATIONS: file, LOCAL_AWS_SMALL_PAGES: 'yes' };
}

/** Returns the violations since the last call, each once. A test that sends invalid requests on purpose takes them. */
export function takeViolations(file = process.env.LOCAL_AWS_VIOLATIONS ?? ''): readonly string[] {
  if (!existsSync(file)) return [];
  const lines = readFileSync(file, 'utf8').trimEnd().split('\n');
  rmSync(file);
  return [...new Set(lines)];
}

/** Ends the strict mode for each local AWS that the test file opens from now on. */
export function lenientAws(): void {
  for (const name of Object.keys(strictEnvironment(''))) delete process.env[name];
}
