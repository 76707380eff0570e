/** An entry that leaves the record needs its upgrade step in the changelog. `--update` writes the record again. */
import { join } from 'node:path';
import { test } from '@jest/globals';
import { expectRecorded } from '../jest/expectations.ts';
import { readSurface } from './readSurface.ts';

test('the settings, properties, inputs, commands, options, exit codes, outputs and events are as recorded', async () => {
  const entries = await readSurface(join(import.meta.dirname, '../..'));
  expectRecorded(`${entries.join('\n')}\n`, join(import.meta.dirname, 'surface.txt'));
});
