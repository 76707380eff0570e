import { expect, test } from '@jest/globals';
import { field } from '#storage/protobuf/wire.ts';
import { recordKinds } from '#storage/wal/records.ts';
import { startCommand } from '../../../cluster/support/commands.ts';
import { localAwsFor } from '../../local/aws/localAwsFor.ts';
import { encoded } from './namedEtcd.ts';
import { createArchive } from './testArchive.ts';

const aws = localAwsFor('all');

test('top names the largest prefix and its client on standard error while it reads a long log', async () => {
  const writes = 120_000;
  const request = Buffer.concat([field(4, encoded('/flood/job', 'x')), field(100, encoded(1, 'importer'))]);
  const entry = { kind: recordKinds.entry, data: encoded(0, 2, 1, request) };
  await createArchive(aws, 'archive').addPart(Array(writes).fill(entry), [
    { index: 0, atMs: Date.parse('2026-01-01T00:00:01Z') },
    { index: writes, atMs: Date.parse('2026-01-01T00:00:02Z') },
  ]);
  const args = ['infra/cli/main.ts', 'top', '--json', '--to=2026-01-01T00:01:00Z', `--data=${aws.folder}`];
  const { stdout, stderr } = await startCommand(process.execPath, args).ended;
  expect(stderr).toMatch(/\/flood\/job.* importer/);
  expect(JSON.parse(stdout).total.attempted).toBe(writes);
});
