/**
 * Checks that the data volume is mounted and works. Without the mount, its mount point is an empty folder on the root
 * volume, which looks like a wiped disk.
 */
import { execFile } from 'node:child_process';
import { statSync } from 'node:fs';
import { open, rm } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { readIfThere } from './files.ts';
import type { Layout } from './layout.ts';

/** The data volume cannot be used. The message says why, and other messages include it. */
export class VolumeFault extends Error {
  override readonly name = 'VolumeFault';
  readonly kind: 'missing' | 'failing' | 'hanging';

  constructor(kind: VolumeFault['kind'], code = '') {
    const what = { missing: 'is not mounted', failing: `fails with ${code}`, hanging: 'does not complete writes' };
    super(`its data volume ${what[kind]}`);
    this.kind = kind;
  }
}

export interface DataVolume {
  /** Returns null if the volume can be used. */
  fault(): VolumeFault | null;
  /** Runs work that reads or writes the volume. Throws VolumeFault before it, or in place of its result. */
  use<Result>(work: () => Result): Result;
  /** Writes and syncs a small file, to find a fault or its end. It does not resolve while the volume hangs. */
  probe(): Promise<void>;
  /** Requests from systemd that it mounts the volume, or mounts a failing one again. etcd must not run. */
  mount(): Promise<void>;
}

/**
 * systemd-fstab-generator(8) names it after the mount point. The launchers of instances up to 1.4 search the bundle for
 * this name, and else tie the agent to the mount.
 */
const mountUnit = 'var-lib-etcd.mount';
/** XFS answers with EIO after a forced shutdown, and with EUCLEAN for damaged metadata. Node has no name for that. */
const faultCodes = ['EIO', 'EROFS', 'ENXIO', 'ENODEV', 'Unknown system error -117'];
/** Amazon Linux lets a request to EBS wait without an end (EBS user guide: NVMe I/O operation timeout). */
export const hangsAfterMs = 30_000;

/** @param hasSystemd false on a developer's machine, where nothing is mounted */
export function createDataVolume(layout: Pick<Layout, 'dataVolume' | 'fstab'>, hasSystemd = false): DataVolume {
  const { dataVolume } = layout;
  // User data of every release has written this line. Local clusters have only a folder.
  const needsMount = /^\s*[^#\s]\S*\s+\/var\/lib\/etcd\/?\s/m.test(readIfThere(layout.fstab) ?? '');
  /** The last error of the volume, until a probe succeeds. */
  let failed: VolumeFault | null = null;
  let probing: { readonly sinceMs: number; readonly done: Promise<void> } | null = null;

  /** Compares devices: in the agent's sandbox, the list of mounts can also contain the empty folder. */
  function mountFault(): VolumeFault | null {
    if (!needsMount) return null;
    try {
      const device = statSync(dataVolume, { throwIfNoEntry: false })?.dev;
      return device === undefined || device === statSync(dirname(dataVolume)).dev ? new VolumeFault('missing') : null;
    } catch (error) {
      return toVolumeFault(error) ?? new VolumeFault('failing', (error as NodeJS.ErrnoException).code);
    }
  }

  function fault(): VolumeFault | null {
    // Any other access could block the agent.
    if (probing !== null && performance.now() - probing.sinceMs >= hangsAfterMs) return new VolumeFault('hanging');
    return mountFault() ?? failed;
  }

  function refuseFault(): void {
    const found = fault();
    if (found !== null) throw found;
  }

  async function write(): Promise<void> {
    const path = join(dataVolume, 'write-probe');
    try {
      const file = await open(path, 'w', 0o600);
      await file.sync().finally(() => file.close());
      await rm(path, { force: true });
      failed = null;
    } catch (error) {
      // A full volume is not a failing one.
      failed = toVolumeFault(error);
    }
  }

  return {
    fault,
    use(work) {
      refuseFault();
      try {
        const result = work();
        // The volume may have been unmounted during the work.
        refuseFault();
        return result;
      } catch (error) {
        failed = toVolumeFault(error) ?? failed;
        throw fault() ?? error;
      }
    },
    async probe() {
      if (probing === null && mountFault() === null)
        probing = { sinceMs: performance.now(), done: write().finally(() => (probing = null)) };
      await probing?.done;
    },
    async mount() {
      const { kind } = fault() ?? {};
      // The unmounting of a volume that hangs would hang too.
      if (!needsMount || !hasSystemd || kind === undefined || kind === 'hanging') return;
      // XFS works again only after it was unmounted. With its requirements, systemd would also restart the units that
      // need the mount: etcd, past the start guard, and the agent of an instance of 1.0 (systemctl(1): --job-mode).
      const job = kind === 'missing' ? ['start'] : ['restart', '--job-mode=ignore-requirements'];
      await promisify(execFile)('systemctl', [...job, '--no-block', mountUnit], { timeout: hangsAfterMs });
    },
  };
}

/** Returns a function whose result is refused if the volume had a fault before or after the call. */
export function requireVolumeFor<Input extends unknown[], Result>(
  volume: Pick<DataVolume, 'use'>,
  work: (...input: Input) => Promise<Result>,
): (...input: Input) => Promise<Result> {
  return async (...input) => {
    volume.use(() => {});
    const result = await work(...input);
    return volume.use(() => result);
  };
}

function toVolumeFault(error: unknown): VolumeFault | null {
  const { code = '' } = error as NodeJS.ErrnoException;
  return faultCodes.includes(code) ? new VolumeFault('failing', code) : null;
}
