/** An instance whose fstab names a data volume, which a test can unmount or break. */
import fs from 'node:fs';
import { createDataVolume } from '../../../agent/host/dataVolume.ts';
import { writeDurably } from '../../../agent/host/files.ts';
import { type Layout, layoutBelow } from '../../../agent/host/layout.ts';
import { replace } from '../../fakes/builtins.ts';
import { newFolder } from '../../folders.ts';

export const fstabLine = 'UUID=1 /var/lib/etcd xfs defaults,noatime,nofail 0 2\n';

export function mountedVolume(layout: Layout = layoutBelow(newFolder()), fstab = fstabLine) {
  const { dataVolume } = layout;
  const away = `${dataVolume}.away`;
  writeDurably(layout.fstab, fstab);
  fs.mkdirSync(dataVolume, { recursive: true });
  const state = { isMounted: true, code: null as string | null };
  const { statSync } = fs;
  replace(fs, 'statSync', (path: string, options: fs.StatSyncOptions) => {
    if (state.code !== null && `${path}/`.startsWith(`${dataVolume}/`))
      throw Object.assign(new Error(state.code), { code: state.code });
    const found = statSync(path, options);
    return path === dataVolume && state.isMounted ? { ...found, dev: -1 } : found;
  });
  return {
    layout,
    volume: createDataVolume(layout, true),
    unmount() {
      state.isMounted = false;
      fs.renameSync(dataVolume, away);
      fs.mkdirSync(dataVolume);
    },
    /** @throws Error if anything was written below the mount point */
    mount() {
      fs.rmdirSync(dataVolume);
      fs.renameSync(away, dataVolume);
      state.isMounted = true;
    },
    /** @param code null: the volume works again */
    fail(code: string | null) {
      state.code = code;
    },
  };
}
