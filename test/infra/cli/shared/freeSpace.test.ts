/** A download that does not fit is refused before it begins. */
import { readdirSync } from 'node:fs';
import { Readable } from 'node:stream';
import { expect, jest, test } from '@jest/globals';
import type { LastBackup } from '#model/data/backups.ts';
import { openBucket } from '../../../../infra/cli/archive/bucket.ts';
import { save } from '../../../../infra/cli/shared/outputFile.ts';
import { volumeWithSpace } from '../../../agent/duties/volumeWithSpace.ts';
import { newFolder } from '../../../folders.ts';
import { partly } from '../../../partly.ts';

const mebibyte = 1024 ** 2;

test('a file is only saved if it fits', async () => {
  volumeWithSpace(() => 100);
  const folder = newFolder();
  const saved = (mebibytes: number) => save(Readable.from(['keys']), `${folder}/out`, mebibytes * mebibyte);
  await expect(saved(101)).rejects.toThrow(/101 MiB.*100 MiB free/);
  expect(readdirSync(folder)).toEqual([]);
  await saved(100);
  expect(readdirSync(folder)).toEqual(['out']);
});

test('top and history do not unpack a backup that does not fit', async () => {
  volumeWithSpace(() => 100);
  const send = jest.fn();
  const backup = partly<LastBackup>({ key: 'base/1', bytes: mebibyte, databaseBytes: 200 * mebibyte });
  await expect(openBucket(partly({ send }), 'bucket').withDatabase(backup, async () => {})).rejects.toThrow(
    /200 MiB.*TMPDIR/,
  );
  expect(send).not.toHaveBeenCalled();
});
