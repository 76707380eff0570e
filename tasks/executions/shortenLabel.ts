import { createHash } from 'node:crypto';

/** Shortens a label for the id of a command. */
export function shortenLabel(label: string): string {
  return createHash('sha256').update(label).digest('hex').slice(0, 16);
}
