/**
 * Gives the heap more room while this process moves much data. V8 counts new buffers against the room that it has left
 * after a full collection, which is about 15 MB in an agent. A backup then spends half of its CPU time in collections.
 * The flag is not permanent, because an idle agent would fill that room with garbage.
 */
import { setFlagsFromString } from 'node:v8';

/** V8 reads the flag after each full collection. With 0, it chooses the room itself. */
const growingPercent = { bulk: 200, usual: 0 };
const bulkEndsAfterMs = 5_000;

let ending: NodeJS.Timeout | null = null;

/** To be called for each large block of a transfer. */
export function noteBulkTransfer(): void {
  if (ending === null) setFlagsFromString(`--heap-growing-percent=${growingPercent.bulk}`);
  else clearTimeout(ending);
  ending = setTimeout(() => {
    ending = null;
    setFlagsFromString(`--heap-growing-percent=${growingPercent.usual}`);
  }, bulkEndsAfterMs).unref();
}
