import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { onTestFinished, vi } from 'vitest';

/** Makes every volume report this many free MiB until the test ends. */
export function volumeWithRoom(mebibytes: () => number): void {
  const spy = vi.spyOn(fs, 'statfsSync').mockImplementation(() => ({ bavail: mebibytes(), bsize: 2 ** 20 }) as never);
  syncBuiltinESMExports();
  onTestFinished(() => {
    spy.mockRestore();
    syncBuiltinESMExports();
  });
}
