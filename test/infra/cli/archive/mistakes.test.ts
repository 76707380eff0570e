/** `history` and `top` with ordinary mistakes, on an archive with one write. */
import { beforeAll, expect, test } from '@jest/globals';
import { field } from '#storage/protobuf/wire.ts';
import { recordKinds } from '#storage/wal/records.ts';
import { textFormat } from '../../../../infra/cli/archive/history/formats.ts';
import { startCommand } from '../../../cluster/support/commands.ts';
import { localAwsFor } from '../../local/aws/localAwsFor.ts';
import { encoded } from './namedEtcd.ts';
import { createArchive } from './testArchive.ts';

const aws = localAwsFor('all');

beforeAll(async () => {
  const atMs = Date.now() - 3 * 3_600_000;
  const marks = [
    { index: 6, atMs },
    { index: 7, atMs: atMs + 1_000 },
  ];
  const data = encoded(0, 2, 7, field(4, encoded('/shop/apples', '3')));
  await createArchive(aws, 'archive').addPart([{ kind: recordKinds.entry, data }], marks);
});

const run = (line: string) =>
  startCommand(process.execPath, ['infra/cli/main.ts', ...line.split(' '), '--json', '--data', aws.folder]).ended;

test.each(['/shop', '--prefix shop'])('history %s names the prefix that has changes', async (words) => {
  const { code, stdout, stderr } = await run(`history ${words}`);
  expect([code, JSON.parse(stdout).changes]).toEqual([0, []]);
  expect(stderr).toMatch(/Warning: .*--prefix \/shop\b/);
});

test.each(['history --prefix /shop/', 'top'])('%s takes the period as logs does', async (command) => {
  const { stdout, stderr } = await run(`${command} --since 4h --until 2h`);
  const { from, to } = JSON.parse(stdout);
  expect(Date.parse(to) - Date.parse(from)).toBe(2 * 3_600_000);
  expect(stdout).toContain('/shop/');
  expect(stderr).not.toContain('Warning');
});

test('a history does not open with the seconds before the first backup', () => {
  const format = textFormat({ fromMs: 0, toMs: 3_600_000, beginsWithArchive: true }, false);
  expect(format.note({ kind: 'attempted', fromMs: 1, toMs: 9_000 })).toBe('');
  expect(format.note({ kind: 'attempted', fromMs: 600_000, toMs: 609_000 })).toContain('Unknown outcomes');
  expect(format.end([], 0)).toMatch(/leases.*00:00:09Z/);
});

test('a history warns only of the gaps in its period', async () => {
  // The archive begins an hour after the end of this period.
  const { from, to, notes } = JSON.parse((await run('history /shop/apples --since 6h --until 4h')).stdout);
  expect(notes).toMatchObject([{ kind: 'gap', from, to }]);
  const words = ['infra/cli/main.ts', 'history', '/shop/apples', '--data', aws.folder];
  const { stdout } = await startCommand(process.execPath, words).ended;
  expect(stdout).toContain('The archive begins at');
  expect(stdout).not.toContain('Gap');
});
