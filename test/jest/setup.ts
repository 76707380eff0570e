/** Runs before each test file. A test fails if it has left the machine, or if a local AWS has recorded a violation. */
import { randomUUID } from 'node:crypto';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, afterEach } from '@jest/globals';
import { strictEnvironment, takeViolations } from '../strictAws.ts';
import { runFinishers } from './lifecycle.ts';
import { takeRefusedTargets } from './networkGuard.ts';
// It takes the real clock before a test can replace it.
import './poll.ts';

// Makes the local AWS strict, in every process: see infra/local/aws/README.md.
const file = join(tmpdir(), `aws-violations-${randomUUID()}`);
Object.assign(process.env, strictEnvironment(file));

function requireNoViolation(): void {
  const targets = takeRefusedTargets();
  const violations = takeViolations(file);
  if (targets.length > 0) throw new Error(`Tests must stay on 127.0.0.0/8, but this one called ${targets.join(', ')}`);
  if (violations.length > 0) throw new Error(`AWS would not accept this:\n${violations.slice(0, 10).join('\n')}`);
}

// These run after the hooks of the test file, the last one first: see environment.ts.
afterAll(requireNoViolation);
afterEach(requireNoViolation);
afterEach(runFinishers);
