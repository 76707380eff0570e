import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, jest, test } from '@jest/globals';
import { ERRORFILE_ENV } from 'aws-cdk-lib/cx-api';
import { createAllMachines, resolveDefinition } from '../../infra/manual/definitions.ts';
import { settings } from './definitions.ts';

/** The CDK writes `cdk.out/error.txt` for each error that it creates, also for one that it catches itself. */
test('the state machines leave no error file in a successful synthesis', () => {
  const folder = mkdtempSync(join(tmpdir(), 'error-file-'));
  const env = jest.replaceProperty(process, 'env', { ...process.env, [ERRORFILE_ENV]: join(folder, 'error.txt') });
  try {
    Object.values(createAllMachines(settings)).forEach(resolveDefinition);
    expect(readdirSync(folder)).toEqual([]);
  } finally {
    env.restore();
    rmSync(folder, { recursive: true });
  }
});
