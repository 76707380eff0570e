import { closeSync, openSync, readFileSync, writeSync } from 'node:fs';

/**
 * Replaces each occurrence of a text by one of the same length, in a file that a running etcd has open.
 * @throws Error if the file does not have the text
 */
export function overwriteText(path: string, right: string, wrong: string): void {
  const content = readFileSync(path);
  if (!content.includes(right)) throw new Error(`${right} is not in ${path}`);
  const file = openSync(path, 'r+');
  for (let at = content.indexOf(right); at >= 0; at = content.indexOf(right, at + 1)) writeSync(file, wrong, at);
  closeSync(file);
}
