import type { LockRecord } from './record.ts';

/** Returns whether a record is that of the lock's holder. One that has planned again has a newer token than its record. */
export function isOfHolder(record: { readonly execution: string; readonly token: number }, lock: LockRecord): boolean {
  const hasPlannedAgain = lock.redrives !== undefined || lock.replans !== undefined;
  return record.token === lock.token || (hasPlannedAgain && record.execution === lock.holder);
}
