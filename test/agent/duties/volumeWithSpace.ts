import fs from 'node:fs';
import { replace } from '../../fakes/builtins.ts';

/** Makes every volume report this many free MiB until the test ends. */
export function volumeWithSpace(mebibytes: () => number): void {
  replace(fs, 'statfsSync', () => ({ bavail: mebibytes(), bsize: 2 ** 20 }));
}
