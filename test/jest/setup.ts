/**
 * Runs before each test file. A test fails if it has left the machine, if a local AWS has recorded a violation, or if
 * the product has caught a programming error.
 */
import { randomUUID } from 'node:crypto';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, beforeEach } from '@jest/globals';
import * as errors from '../../agent/host/errors.ts';
import { etcdVariables } from '../../agent/host/etcdProcess.ts';
import { seedProperties } from '../forAll.ts';
import { strictEnvironment, takeViolations } from '../strictAws.ts';
import { runFinishers } from './lifecycle.ts';
import { takeRefusedTargets } from './networkGuard.ts';
// It takes the real clock before a test can replace it.
import './poll.ts';
import { collectProgrammingErrorsOf, takeProgrammingErrors } from './programmingErrors.ts';

// Makes the local AWS strict, in every process: see infra/local/aws/README.md.
const file = join(tmpdir(), `aws-violations-${randomUUID()}`);
Object.assign(process.env, strictEnvironment(file));
// For the tests that start etcd themselves, whichever release.
Object.assign(process.env, etcdVariables('etcd'));
seedProperties();

/** The test file's imports use this copy of the module. What it loads after a mock uses another one. */
const errorModules = new Set([errors]);

function collectProgrammingErrors(): void {
  for (const module of errorModules) collectProgrammingErrorsOf(module);
}

collectProgrammingErrors();
beforeAll(async () => {
  errorModules.add(await import('../../agent/host/errors.ts'));
  collectProgrammingErrors();
});
// Again for each test, because the product reports a repeated error only once, and a test can set its own log.
beforeEach(collectProgrammingErrors);

function requireNoViolation(): void {
  const targets = takeRefusedTargets();
  const violations = takeViolations(file);
  const stacks = takeProgrammingErrors();
  if (targets.length > 0) throw new Error(`Tests must stay on 127.0.0.0/8, but this one called ${targets.join(', ')}`);
  if (violations.length > 0) throw new Error(`AWS would not accept this:\n${violations.slice(0, 10).join('\n')}`);
  if (stacks.length > 0)
    throw new Error(`The product caught a mistake in its code or in a fake:\n${stacks.join('\n')}`);
}

// These run after the hooks of the test file, the last one first: see environment.ts.
afterAll(requireNoViolation);
afterEach(requireNoViolation);
afterEach(runFinishers);
