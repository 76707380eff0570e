/** `npm run docs` writes the pages and pictures of the manual that are generated from the code. */
import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { generatedPages } from './pages.ts';

for (const [path, generate] of Object.entries(generatedPages)) {
  const file = join(import.meta.dirname, '../..', path);
  mkdirSync(dirname(file), { recursive: true });
  writeFileSync(file, await generate(path));
}
