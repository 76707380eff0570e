import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import { readSurface, surfaceFile } from './readSurface.ts';

test('every setting, property, input, command, option, exit code, output and event of a release still exists', async () => {
  const released = readFileSync(surfaceFile, 'utf8').trimEnd().split('\n');
  const offered = new Set(await readSurface(join(import.meta.dirname, '../..')));
  expect(released.filter((entry) => !offered.has(entry))).toEqual([]);
});
