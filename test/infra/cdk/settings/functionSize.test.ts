import { expect, test } from '@jest/globals';
import { parseSettings } from '../../../../infra/cdk/settings/settings.ts';
import { warningsOf } from '../../../../infra/cdk/settings/warnings.ts';

const largest = { quotaMiB: 8_192, dataVolumeGiB: 50, instanceType: 'r7i.xlarge' };

test.each([
  [{}, []],
  [largest, ['recoveryMemoryMiB']],
  [{ ...largest, recoveryMemoryMiB: 4_096 }, []],
  [{ recoveryStorageMiB: 2_048 }, ['recoveryStorageMiB']],
])('the synthesis warns if the function cannot restore a full database: %j', (given, names) => {
  expect(warningsOf(given, parseSettings(given))).toEqual(names.map((name) => expect.stringContaining(name)));
});
