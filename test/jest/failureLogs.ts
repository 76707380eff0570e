/** Keeps the logs of a test file that has failed, so that a rare failure can be explained. */
import { randomUUID } from 'node:crypto';
import { cpSync, existsSync, globSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join, relative } from 'node:path';
import type { Circus } from '@jest/types';

const tests = join(import.meta.dirname, '..');

/** The variable with the folder of the running file's logs. A test file can have its own copy of this module. */
const folderVariable = 'TEST_LOGS';

/** The local AWS keeps the functions' logs (table `logs_lines`) and the executions' histories in `aws.sqlite`. */
const logFiles = ['{,regions/*/}instances/*/var/log/*/{agent,etcd}.log', '{,regions/*/}aws.{log,sqlite,sqlite-wal}'];

/** Holds the logs of a local cluster until the result of the test file is known. */
export function holdLogs(clusterFolder: string): void {
  const heldLogs = process.env[folderVariable];
  if (heldLogs === undefined) return;
  for (const log of globSync(logFiles, { cwd: clusterFolder }))
    cpSync(join(clusterFolder, log), join(heldLogs, basename(clusterFolder), log));
}

/** Returns a listener for the events of this file. After a failure, it saves the held logs in `test-output/logs`. */
export function createLogKeeper(testPath: string): (event: Circus.Event) => void {
  const heldLogs = join(tmpdir(), `logs-${randomUUID()}`);
  process.env[folderVariable] = heldLogs;
  let hasFailed = false;
  return (event) => {
    hasFailed ||= event.name === 'hook_failure' || (event.name === 'test_done' && event.test.errors.length > 0);
    if (event.name !== 'run_finish') return;
    delete process.env[folderVariable];
    if (hasFailed && existsSync(heldLogs)) {
      const output = join(tests, '../test-output/logs', relative(tests, testPath).replace(/\.test\.ts$/, ''));
      cpSync(heldLogs, output, { recursive: true });
      process.stderr.write(`The logs of the clusters are in ${output}\n`);
    }
    rmSync(heldLogs, { recursive: true, force: true });
  };
}
