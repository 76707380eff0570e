/** `npm run surface -- [COMMIT]`: adds what a release offers to released.txt. It never removes an entry. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { sourcesOf } from '../cluster/support/olderSources.ts';
import { readSurface, surfaceFile } from './readSurface.ts';

const [commit] = process.argv.slice(2);
const recorded = readFileSync(surfaceFile, 'utf8').split('\n').filter(Boolean);
const offered = await readSurface(commit === undefined ? join(import.meta.dirname, '../..') : sourcesOf(commit));
const added = offered.filter((entry) => !recorded.includes(entry));
writeFileSync(surfaceFile, `${[...recorded, ...added].sort().join('\n')}\n`);
console.log(`Added ${added.length} entries to ${surfaceFile}`);
