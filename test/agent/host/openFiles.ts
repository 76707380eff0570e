import { readdirSync, readlinkSync, realpathSync } from 'node:fs';

/** Returns the files below a folder that this process has open. */
export function openFilesIn(folder: string): string[] {
  return readdirSync('/proc/self/fd').flatMap((descriptor) => {
    try {
      const path = readlinkSync(`/proc/self/fd/${descriptor}`);
      return path.startsWith(`${realpathSync(folder)}/`) ? [path] : [];
    } catch {
      return []; // The descriptor of the listing, which is already closed.
    }
  });
}
