/** Which times of an archive are restored, refused and listed. The parts are as 1.0 wrote them. */

import { beforeEach, expect, test } from '@jest/globals';
import { formatBackupDataKey } from '#model/formats/archive.ts';
import { field } from '#storage/protobuf/wire.ts';
import { recordKinds } from '#storage/wal/records.ts';
import { findRestorablePeriods } from '../../../infra/cli/backups/periods.ts';
import { getObject } from '../../../tasks/aws/objects.ts';
import * as points from '../../../tasks/recovery/choosing/chooseState.ts';
import { withPauses } from '../../fakes/time.ts';
import { message } from '../../protobuf.ts';
import { at, localAws, ms, record } from '../localCluster.ts';
import * as local from './localArchive.ts';

local.useLocalArchive();
const place = { clusterToken: 'etcd', archive: local.archive, atMs: ms(0), member: 'i-1' };
beforeEach(async () => {
  await local.backup(8, 1);
  await local.put(formatBackupDataKey(place));
});

const put = field(4, Buffer.from('x'));
const probe = field(5, message([Buffer.from('etcd-appliance/health/i-1')]));

/**
 * Stores ten entries.
 * @param marks index and second of each
 */
function part(first: number, marks: readonly (readonly [number, number])[], contents: readonly Buffer[] = [put]) {
  const entries = Array.from({ length: 10 }, (_, n) => ({
    kind: recordKinds.entry,
    data: message([0, 2, first + n, contents[n] ?? contents[0] ?? put]),
  }));
  const timed = marks.map(([index, second]) => ({ index, atMs: ms(second) }));
  return local.part(first, first + 9, marks.at(-1)?.[1] ?? 0, { entries, marks: timed });
}

/** Stores the entries until 18, of which the last was committed at second 2. */
const begin = () => part(9, [[18, 2]]);

async function lastEntryAt(second: number) {
  const state = await points.findState(at(second));
  return state === null ? undefined : points.findLastEntry(state);
}

async function listed(get = (key: string) => getObject(key)) {
  const keys = localAws.services.s3.store.list(local.bucket, '', '', 100).map(({ key }) => key);
  const { periods, ...rest } = await findRestorablePeriods(keys, [keys], get);
  return { seconds: periods.map(({ fromMs, toMs }) => [fromMs, toMs].map((one) => (one - ms(0)) / 1_000)), ...rest };
}

test('a time between distant marks with writes is refused with both times, which are accepted', async () => {
  await begin();
  await part(19, [[28, 40]]);
  await expect(lastEntryAt(30)).rejects.toThrow(
    `the archive has no state of ${at(30)}: clients wrote while no agent added timestamps to the archive. The nearest earlier one is from ${at(2)}, and the next one from ${at(40)}`,
  );
  expect(await Promise.all([2, 3, 39, 40].map(lastEntryAt))).toEqual([18, 18, 28, 28]);
  expect(await listed()).toMatchObject({ untimed: 1, seconds: [expect.arrayContaining([1, 2]), [40, 40]] });
});

test.each([
  ['health checks', probe],
  ['a compaction', field(7, message([5]))],
  ['the attributes of a member', field(2, message([1, Buffer.from('PUT'), Buffer.from('/0/members/a/attributes')]))],
])('%s between distant marks: every time is restored', async (_, content) => {
  await begin();
  await part(19, [[28, 40]], [content]);
  expect([await lastEntryAt(30), (await listed()).seconds]).toEqual([18, [[1, 40]]]);
});

test('marks that are three seconds apart are not refused: an election or a steady rate tells the entry', async () => {
  await begin();
  await part(19, [[28, 5]]);
  await part(29, [[38, 8]], [put, put, Buffer.alloc(0)]);
  expect(await Promise.all([2.9, 3.5, 4.1, 6.5].map(lastEntryAt))).toEqual([18, 23, 28, 30]);
  expect((await listed()).seconds).toEqual([[1, 8]]);
});

test('a new leader begins with a mark that has the time of an earlier entry', async () => {
  await part(9, [[12, 2]]);
  const fromRecord = [18, 2] as const;
  await part(19, [fromRecord, [28, 40]], [probe]);
  expect(await lastEntryAt(2)).toBe(12);
  await expect(lastEntryAt(20)).rejects.toThrow('clients wrote while no agent added timestamps');
  expect((await listed()).untimed).toBe(1);
});

test('a time after the end of the archive needs the word of the leader that no client has written', async () => {
  await begin();
  await expect(lastEntryAt(30)).rejects.toThrow(`The nearest earlier one is from ${at(2)}`);
  const known = { id: local.archive, last: { index: 18 }, quietUntil: at(30) };
  await record({ archive: known });
  expect(await lastEntryAt(31)).toBe(18);
  await expect(lastEntryAt(32)).rejects.toThrow(`The nearest earlier one is from ${at(30)}`);
  for (const other of [{ last: { index: 28 } }, { id: 'later' }]) {
    await record({ archive: { ...known, ...other } });
    await expect(lastEntryAt(30)).rejects.toThrow('has no state');
  }
});

test('a restore to the last seconds waits for the archive', async () => {
  await part(9, [[18, 3_590]]);
  const [index] = await withPauses(
    () => lastEntryAt(3_599),
    (_, count) => count === 1 && part(19, [[28, 3_599]]),
  );
  expect(index).toBe(28);
});

test('a part that cannot be read and a backup without data are not listed', async () => {
  await begin();
  const key = await part(19, [[28, 40]], [probe]);
  const denied = await listed(() => Promise.reject(new Error('Access Denied')));
  expect(denied).toMatchObject({
    unread: [`${key}: Access Denied`],
    seconds: [expect.arrayContaining([1, 2]), [40, 40]],
  });
  local.remove(formatBackupDataKey(place));
  expect((await listed()).seconds).toEqual([]);
});
