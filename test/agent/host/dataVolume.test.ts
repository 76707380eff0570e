/** The agent distinguishes a data volume that is missing, fails or hangs from an empty one. */
import childProcess from 'node:child_process';
import fs from 'node:fs';
import { expect, jest, test } from '@jest/globals';
import { createDataVolume, requireVolumeFor } from '../../../agent/host/dataVolume.ts';
import { layoutBelow } from '../../../agent/host/layout.ts';
import { replace } from '../../fakes/builtins.ts';
import { newFolder } from '../../folders.ts';
import { onTestFinished } from '../../jest/lifecycle.ts';
import { fstabLine, mountedVolume } from './mountedVolume.ts';

const failure = (code: string) => Object.assign(new Error(code), { code });

/** Returns the commands that are started from now on, none of which runs. */
function commands(): string[] {
  const started: string[] = [];
  replace(childProcess, 'execFile', (file: string, args: string[], _: object, done: () => void) => {
    started.push([file, ...args].join(' '));
    done();
  });
  return started;
}

test.each([
  [fstabLine, 'its data volume is not mounted'],
  [`# ${fstabLine}UUID=2 /var/lib/etcd-agent xfs defaults 0 2\n`, undefined],
  ['', undefined],
])('an empty mount point is a fault only if fstab names the volume: %j', (fstab, expected) => {
  const { volume, unmount } = mountedVolume(undefined, fstab);
  expect(volume.fault()).toBeNull();
  unmount();
  expect(volume.fault()?.message).toBe(expected);
});

test('a local cluster, without fstab or folder, has no fault', async () => {
  const volume = createDataVolume(layoutBelow(newFolder()));
  await volume.probe();
  expect([volume.fault(), volume.use(() => 7)]).toEqual([null, 7]);
});

test('nothing runs without the mount, and a result is refused if the volume went meanwhile', async () => {
  const { volume, unmount, mount } = mountedVolume();
  const work = jest.fn(async () => unmount());
  expect(() => volume.use(unmount)).toThrow('is not mounted');
  await expect(requireVolumeFor(volume, work)()).rejects.toThrow('is not mounted');
  await volume.probe();
  expect(work).not.toHaveBeenCalled();
  mount();
  await expect(requireVolumeFor(volume, work)()).rejects.toThrow('is not mounted');
});

test.each([
  ['EIO', 'its data volume fails with EIO'],
  ['EROFS', 'its data volume fails with EROFS'],
  ['ENOSPC', undefined],
])('%s is a fault until a write succeeds, unless space would fix it', async (code, expected) => {
  const { volume, layout } = mountedVolume();
  const fails = () => {
    throw failure(code);
  };
  expect(() => volume.use(fails)).toThrow(code);
  expect(volume.fault()?.message).toBe(expected);
  await volume.probe();
  expect([volume.fault(), fs.readdirSync(layout.dataVolume)]).toEqual([null, []]);
  replace(fs.promises, 'open', async () => fails());
  await volume.probe();
  expect(volume.fault()?.message).toBe(expected);
});

test('a write that does not end is a fault, and the volume is neither probed nor unmounted again', async () => {
  jest.useFakeTimers();
  onTestFinished(() => void jest.useRealTimers());
  const [{ volume }, started] = [mountedVolume(), commands()];
  const { promise, reject } = Promise.withResolvers();
  const open = jest.fn(() => promise);
  replace(fs.promises, 'open', open);
  const probes = [volume.probe(), volume.probe()];
  expect(volume.fault()).toBeNull();
  jest.advanceTimersByTime(60_000);
  await volume.mount();
  expect([volume.fault()?.kind, open.mock.calls.length, started]).toEqual(['hanging', 1, []]);
  reject(failure('ENOSPC'));
  await Promise.all(probes);
  expect(volume.fault()).toBeNull();
});

test('systemd mounts a missing volume, and a failing one again without restarting what needs it', async () => {
  const [{ volume, layout, unmount, fail }, started] = [mountedVolume(), commands()];
  await volume.mount();
  unmount();
  await volume.mount();
  await createDataVolume(layout).mount();
  fail('EIO');
  await volume.mount();
  expect(started).toEqual([
    'systemctl start --no-block var-lib-etcd.mount',
    'systemctl restart --job-mode=ignore-requirements --no-block var-lib-etcd.mount',
  ]);
});
