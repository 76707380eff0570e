/** Clusters with the same name in two regions have the same `copyRegion`. */
import { beforeEach, describe, expect, test } from '@jest/globals';
import { handler as restoreClone } from '../../../tasks/recovery/clones/restoreClone.ts';
import { checkCopy } from '../../../tasks/recovery/testing/checkCopy.ts';
import { stubVariable } from '../../environment.ts';
import { at, execution, fault, item } from '../localCluster.ts';
import { fakeEtcd } from './fakeEtcd.ts';
import { backup, shortArchive, useLocalArchive } from './localArchive.ts';

const copy = 'copy-other';
useLocalArchive({ COPY_BUCKET: copy, COPY_REGION: 'eu-west-3' });
beforeEach(async () => {
  fakeEtcd();
  // From second 0 to second 20.
  await shortArchive({ into: copy, token: 'etcd-east' });
});

const backUpOther = (from: number, seconds: number) =>
  backup(from, seconds, { into: copy, token: 'etcd-west', archive: '20261217T100003Z-i-9' });

function clone(to?: string) {
  stubVariable('RESTORE_FROM', JSON.stringify({ bucket: copy, to }));
  return restoreClone({ execution });
}

describe.each([
  ['while only the log of the first grew', [15]],
  ['before and after the first', [-60, 60]],
])('a second cluster has made backups %s', (_, times) => {
  beforeEach(async () => {
    for (const seconds of times) await backUpOther(100 + seconds, seconds);
  });

  test.each([undefined, at(15)])('a clone to %s is refused with both folders, and stores no data', async (to) => {
    await expect(clone(to)).rejects.toMatchObject({
      name: 'PreflightFailed',
      message: expect.stringMatching(/^(?=.*etcd-east)(?=.*etcd-west)/),
    });
    expect(await item('dormant')).toBeUndefined();
  });

  test('the check of the copy fails, also for a cluster whose own copy is too new for it', async () => {
    await expect(checkCopy({})).rejects.toMatchObject(fault('CopyIncomplete', 'etcd-west'));
  });
});

test('a cluster that has followed another one passes the check, and a clone gets its data', async () => {
  await backUpOther(5, 90);
  await checkCopy({});
  await clone();
  expect(await item('dormant')).toMatchObject({ data: { completeUntil: at(89) } });
});
