/** Fills the generated parts of a page whose other text is written by hand. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';

const generatedPart =
  /(?<=^<!-- Written by `npm run docs` .* -->\n)[\s\S]*?(?=^<!-- End of the generated part\. -->$)/m;

/**
 * Returns the page with these texts between its pairs of comments, in their order.
 * @param path from the project's folder
 * @throws Error if the page has another number of such pairs
 */
export function fillGeneratedParts(path: string, ...parts: readonly string[]): string {
  const [head, ...rest] = readFileSync(join(import.meta.dirname, '../..', path), 'utf8').split(generatedPart);
  if (rest.length !== parts.length)
    throw new Error(`${path} needs ${parts.length} generated parts, but its comments mark ${rest.length}`);
  return head + parts.map((part, index) => `\n${part.trim()}\n\n${rest[index]}`).join('');
}
