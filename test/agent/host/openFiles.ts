import { readdirSync, readlinkSync, realpathSync } from 'node:fs';

/** Returns the files below a folder that this process has open. */
export function openFilesIn(folder: string): string[] {
  const prefix = `${realpathSync(folder)}/`;
  return readdirSync('/proc/self/fd').flatMap((descriptor) => {
    try {
      const path = readlinkSync(`/proc/self/fd/${descriptor}`);
      return path.startsWith(prefix) ? [path] : [];
    } catch {
      return []; // The descriptor of the listing, which is already closed.
    }
  });
}
