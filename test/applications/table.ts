/** Prints what the applications saw, as the table of docs/internals/performance.md. */
import type { Write } from './load.ts';
import type { Step } from './steps.ts';

export interface Row {
  readonly step: Step;
  /** Milliseconds since 1970. */
  readonly from: number;
  readonly to: number;
  /** The writes of each application. */
  readonly writes: readonly (readonly Write[])[];
}

/** @param names of the applications */
export function tableOf(names: readonly string[], rows: readonly Row[]): string {
  const head = ['failed writes', ...names];
  const body = rows.map((row) => [row.step.title, ...row.writes.map((writes) => cellOf(row, writes))]);
  const widths = head.map((_, column) => Math.max(...[head, ...body].map((cells) => cells[column]?.length ?? 0)));
  return [head, widths.map((width) => '-'.repeat(width)), ...body]
    .map((cells) => `| ${cells.map((cell, column) => cell.padEnd(widths[column] ?? 0)).join(' | ')} |\n`)
    .join('');
}

function cellOf({ step, from }: Row, writes: readonly Write[]): string {
  const failed = writes.filter(({ error }) => error !== null);
  const count = `${failed.length} of ${writes.length}`;
  if (step.planned || failed.length === 0) return count;
  return `${count}, for ${Math.round((Math.max(...failed.map(({ endedAt }) => endedAt)) - from) / 1_000)} s`;
}

export function describeWrite({ key, sentAt, endedAt, error }: Write): string {
  return `${new Date(sentAt).toISOString()} ${key}, after ${endedAt - sentAt} ms: ${error?.trim()}`;
}
