/** Every way to restore refuses the same states: those that may lack requested writes. */
import { beforeEach, describe, expect, test } from '@jest/globals';
import { handler as restoreClone } from '../../../tasks/recovery/clones/restoreClone.ts';
import { readKeys as readKeysTask } from '../../../tasks/recovery/keys/keys.ts';
import { handler as planRecovery } from '../../../tasks/recovery/planning/planRecovery.ts';
import { handler as testRestoreTask } from '../../../tasks/recovery/testing/testRestore.ts';
import { stubVariable } from '../../environment.ts';
import { at, deny, execution, instance, member, now, one, record } from '../localCluster.ts';
import { fakeEtcd, restorableArchive } from './fakeEtcd.ts';
import { archived, part, useLocalArchive } from './localArchive.ts';

useLocalArchive();
beforeEach(async () => {
  await restorableArchive();
  fakeEtcd();
});

type To = string | null;
async function readKeys(to: To, put = true) {
  return readKeysTask({ execution, request: { prefix: 'a', to, put } });
}
async function recover(to: To) {
  return planRecovery({
    execution,
    request: { action: 'recover', to, confirm: to && 'etcd', stopped: [], dryRun: false },
  });
}
async function clone(to: To) {
  stubVariable('RESTORE_FROM', JSON.stringify({ to: to ?? undefined }));
  return restoreClone({ execution });
}
const testRestore = async () => testRestoreTask({});

// The archive has the log until entry 30 at second 20.
const further = { ...archived, last: { index: 40 }, at: at(50) };
const successor = { ...further, id: '20261217T100040Z-i-2', clusterId: 'd' };

describe.each<[string, () => unknown]>([
  ['a part in the middle of the log is deleted', () => part(41, 50, 50)],
  ['the last part of the log is deleted', () => record({ archive: further })],
  ['the log has begun again without a backup', () => record({ archive: { ...successor, clusterId: 'c' } })],
])('%s', (_what, damage) => {
  beforeEach(async () => void (await damage()));

  test.each([readKeys, recover, clone, testRestore])('%o refuses the newest state', (restore) =>
    expect(restore(null)).rejects.toThrow('the archived WAL lacks the entry 31'),
  );

  test.each([readKeys, recover, clone])('%o refuses a later time, and names one that it accepts', async (restore) => {
    await expect(restore(at(30))).rejects.toThrow(at(20));
    await restore(at(20));
  });
});

test.each([readKeys, recover, clone])(
  '%o accepts a time after the last write of a complete archive',
  async (restore) => {
    await record({ archive: { ...archived, quietUntil: at(30) } });
    await restore(at(30));
  },
);

test('a backup that was complete after the next archive had begun can be read, and restored by its time', async () => {
  await record({ archive: { ...successor, clusterId: 'c', at: at(15) } });
  const warning = expect.stringContaining(`from ${at(20)} to ${now}`);
  expect(await readKeys(null, false)).toMatchObject({ at: at(20), warnings: [warning] });
  expect(await readKeys(at(20))).toMatchObject({ at: at(20) });
  await expect(testRestore()).rejects.toThrow('has passed the test');
});

test('keys from before a recovery are not taken for the newest ones', async () => {
  await record({ archive: successor });
  await expect(readKeys(null)).rejects.toThrow('has no backup of its new data yet');
  expect(await readKeys(at(20))).toMatchObject({ at: at(20) });
});

test.each<[string, () => unknown]>([
  [`lacks the writes since ${at(25)}`, () => member(one, { archiveBehindMs: 3_575_000 })],
  ['no agent reports', () => record({ [`started#${one}`]: {} }).then(() => instance(one))],
  ['no agent reports', () => member(one, { archiveBehindMs: null })],
  ['denied', () => deny('ec2')],
])('while uploads may be waiting, only archived times are written back: %s', async (text, prepare) => {
  await prepare();
  await expect(readKeys(null)).rejects.toThrow(text);
  expect([await readKeys(at(20)), await readKeys(null, false)]).toMatchObject([{ at: at(20) }, { at: at(20) }]);
});

test('the newest keys are written back while the archive is some seconds behind, as it always is', async () => {
  member(one, { archiveBehindMs: 3_000 });
  expect(await readKeys(null)).toMatchObject({ at: at(20) });
});
