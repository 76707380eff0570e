import { expect, test } from '@jest/globals';
import { warnOfSize } from '../../../../../infra/cli/status/warnings/sizeWarnings.ts';
import { partly } from '../../../../partly.ts';

const [mebibyte, gibibyte] = [1024 ** 2, 1024 ** 3];

test.each([
  ['8 GiB with few writes', 8, 0.25, 0.01, []],
  ['little data with many writes', 0.1, 0, 1, []],
  ['8 GiB with 1 MiB a second', 8, 0.25, 1, ['a day to the archive']],
  ['a backup with the log of a bulk load', 8, 4, 0, ['too much for a Lambda function']],
])('the warnings for %s', (_, databaseGiB, logGiB, mebibytesPerSecond, texts) => {
  const backupSizes = {
    at: '2026-01-01T00:00:00Z',
    bytes: (databaseGiB + logGiB) * gibibyte,
    databaseBytes: databaseGiB * gibibyte,
    logBytesSince: 180 * mebibytesPerSecond * mebibyte,
  };
  const warnings = warnOfSize(partly({ at: '2026-01-01T00:03:00Z', backupSizes }));
  expect(warnings.map(({ text }) => text)).toEqual(texts.map((text) => expect.stringContaining(text)));
});
