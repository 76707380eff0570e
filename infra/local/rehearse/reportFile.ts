/** Chooses the file for the report of a rehearsal. */
import { appendFileSync, existsSync, mkdirSync, realpathSync, rmSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import { Fault } from '#model/reports/faults.ts';
import type { RehearseOptions } from './options.ts';

/**
 * Returns the path once it is known to be writable, so that an invalid one fails before the upgrade. A rehearsal that
 * ends without a report leaves an earlier one as it is, and no empty file.
 * @throws Fault `InvalidInput`
 */
export function chooseReportFile({ report, adopt, from, to }: RehearseOptions): string {
  const stamp = new Date().toISOString().slice(0, 19).replaceAll(/[-:]/g, '').replace('T', '-');
  const file = resolve(report ?? `.local/rehearsals/${from}-${adopt ? 'adopted' : `to-${to}`}-${stamp}.html`);
  try {
    mkdirSync(dirname(file), { recursive: true });
    const isNew = !existsSync(file);
    appendFileSync(file, '');
    // A link to a new file stays.
    if (isNew) rmSync(realpathSync(file));
  } catch (error) {
    throw new Fault('InvalidInput', `--report is '${file}', which cannot be written: ${(error as Error).message}`);
  }
  return file;
}
