/** The last member stores its data: only a verified copy that is not outdated gets into the record. */

import { createHash } from 'node:crypto';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { gunzipSync } from 'node:zlib';
import { expect, jest, test } from '@jest/globals';
import type { DormantRecord } from '#model/record/dormant.ts';
import { describeShortfalls } from '#model/rules/restoredCluster.ts';
import { recordKinds } from '#storage/wal/records.ts';
import { createDormancy } from '../../../../agent/duties/archive/goDormant.ts';
import type { AgentContext } from '../../../../agent/duties/runtime/context.ts';
import { newFolder } from '../../../folders.ts';
import type { Partly } from '../../../partly.ts';
import { message } from '../../../protobuf.ts';
import { logFile } from '../../logFile.ts';
import { entry, metadata } from '../../storage/wal/logRecords.ts';
import { contextWith } from '../context.ts';
import { createTrace, inOrder } from '../trace.ts';

const sha256 = createHash('sha256').update('data').digest('hex');
const [key, otherKey] = ['data/token/member-1.tar.gz', 'data/token/member-2.tar.gz'];
const storedAt = '1970-01-01T00:00:00.000Z';
const isLast = inOrder(true);

/** The member i-1 of the cluster c1. Its log ends at index 7 of term 4, and its etcd does not answer. */
function member({ record, damaged, ...more }: Partly<AgentContext> & { readonly damaged?: boolean | undefined } = {}) {
  const { done, call } = createTrace();
  const folder = newFolder();
  const log = logFile([metadata, ...[1, 2, 3, 4, 5, 6, 7].map((index) => entry(4, index))], true);
  const file = `${folder}/member/wal/0000000000000000-0000000000000000.wal`;
  mkdirSync(damaged ? file : `${folder}/member/wal`, { recursive: true });
  if (!damaged) writeFileSync(file, log);
  const replaceDormant = jest.fn(call('record', true));
  const swap = async (_purpose: string, next: () => Promise<unknown>) => {
    done.push('stop etcd');
    await next().catch((error: Error) => call('start etcd', error)());
  };
  const flush = jest.fn(async () => {});
  const dormancy = createDormancy(
    contextWith({
      identity: { instanceId: 'i-1', address: '127.0.0.1:1' },
      layout: { dataDir: folder, state: folder },
      disk: { member: () => ({ version: '3.4.37', v2Api: true }) },
      record: {
        archive: inOrder(null),
        backup: inOrder(null),
        data: inOrder(null),
        dormant: inOrder(null),
        bootstrap: inOrder({ clusterToken: 'token' }),
        replaceDormant,
        audit: call('audit'),
        ...record,
      },
      supervisor: { swap, version: '3.5.36' },
      uploadData: call('upload', { bytes: 4, sha256 }),
      download: async () => Readable.from(['data']),
      clock: { awsMs: () => 0 },
      ...more,
    }),
    flush,
  );
  return { ...dormancy, done, call, replaceDormant, flush, file };
}

test.each([
  [true, {}],
  [false, { passesRevisions: 20_000 }],
])('etcd stops before the upload, and the record names the data (quorum: %s)', async (hasQuorum, more) => {
  const { store, isStored, done, call, replaceDormant } = member();
  expect([await store(call('is last', true), hasQuorum), isStored()]).toEqual(['stored', true]);
  expect(done).toEqual(['stop etcd', `upload ${key}`, 'is last', 'record', 'audit']);
  const known = { etcdVersion: '3.5.36', v2Api: true, member: 'i-1', clusterId: null, raftIndex: null, storedAt };
  const end = { lastTerm: 4, lastIndex: 7 };
  expect(replaceDormant).toHaveBeenCalledWith(null, { data: { key, bytes: 4, sha256, end, ...known, ...more } });
});

test('the stored data names its release, and is read back from the same key', async () => {
  const [uploadData, download] = [jest.fn(inOrder({ sha256 })), jest.fn(inOrder(Readable.from(['data'])))];
  await member({ uploadData, download }).store(isLast, true);
  expect(uploadData).toHaveBeenCalledWith(key, expect.anything(), { 'etcd-version': '3.5.36' }, expect.any(Number));
  expect(download).toHaveBeenCalledWith(key, expect.any(Number));
});

test('the only copy of the data is stored with its damaged log, and the audit trail says so', async () => {
  let stored = Buffer.alloc(0);
  const audit = jest.fn(async () => {});
  const { store, file } = member({
    record: { audit },
    async uploadData(_key, content) {
      stored = gunzipSync(await buffer(content));
      return { bytes: 4, sha256 };
    },
  });
  const log = readFileSync(file).fill(0, 80, 120);
  writeFileSync(file, log);
  expect([await store(isLast, true), stored.includes(log)]).toEqual(['stored', true]);
  expect(audit).toHaveBeenCalledWith(expect.objectContaining({ why: expect.stringContaining('is damaged') }));
});

test('etcd runs again if members are wanted after the upload', async () => {
  const { store, isStored, done } = member();
  expect([await store(inOrder(false), true), isStored()]).toEqual(['wanted', false]);
  expect(done).toEqual(['stop etcd', `upload ${key}`, 'start etcd']);
});

test.each<[string, Partly<AgentContext>, string]>([
  ['the upload fails', { uploadData: inOrder<never>(new Error('access denied')) }, 'access denied'],
  ['the stored data cannot be read', { download: inOrder(null) }, 'cannot be read from the bucket'],
  ['the stored data differs', { download: async () => Readable.from(['other']) }, `expected ${sha256}`],
  [
    'the release is unknown',
    {
      disk: { member: () => null },
      supervisor: { version: null, swap: async (_purpose, next) => void (await next()) },
    },
    'release',
  ],
])('the data does not count as stored if %s', async (_, more, error) => {
  const { store, isStored, done } = member(more);
  await expect(store(isLast, true)).rejects.toThrow(error);
  expect([isStored(), done.includes('record')]).toEqual([false, false]);
});

test.each<[string, object, readonly string[]]>([
  ['names an object, the other one is written', { data: { key }, resumedAt: 'then' }, [otherKey, 'record', 'audit']],
  ['has this data already, it stays', { data: { member: 'i-1', storedAt } }, [key]],
  ['has older data of this member, it is replaced', { data: { member: 'i-1' } }, [key, 'record', 'audit']],
  [
    'has used data of another member from the same time, it is replaced',
    { data: { member: 'i-2', storedAt }, resumedAt: 'then' },
    [key, 'record', 'audit'],
  ],
  ['has resumed since the upload, it stays', { data: { member: 'i-2' }, resumedAt: '1970-01-01T00:00:01Z' }, [key]],
  ['has the data of another last member, it stays', { data: { member: 'i-2', storedAt } }, [key]],
])('if the record %s', async (_, before, [uploaded, ...calls]) => {
  const { store, done } = member({ record: { dormant: inOrder(before) } });
  expect(await store(isLast, true)).toBe('stored');
  expect(done).toEqual(['stop etcd', `upload ${uploaded}`, ...calls]);
});

test.each([
  ['replaces stored data whose log is shorter', { lastTerm: 4, lastIndex: 6 }, 'i-1'],
  ['replaces stored data of an earlier term', { lastTerm: 3, lastIndex: 9 }, 'i-1'],
  ['leaves stored data whose log is as long', { lastTerm: 4, lastIndex: 7 }, 'i-2'],
])('a kept instance %s, and the other kept one stays unchecked', async (_, end, best) => {
  const before = { data: { member: 'i-2', key, end, unchecked: ['i-1', 'i-3'] } };
  const { store, done, replaceDormant } = member({ record: { dormant: inOrder(before) } });
  expect(await store(isLast, false)).toBe('stored');
  expect(done.join()).not.toMatch(/member-\d/);
  expect(replaceDormant.mock.calls).toMatchObject([[before, { data: { member: best, unchecked: ['i-3'] } }]]);
});

test.each([
  ['the other voter', [0xa2], undefined],
  ['itself', [0xa1], ['i-2']],
  ['no voter', [], ['i-2']],
])('without a quorum, a member whose log removes %s', async (_, removed, unchecked) => {
  const { store, replaceDormant, file } = member();
  const changes = [[0, 0xa1], [0, 0xa2], ...removed.map((id) => [1, id])].map(([type = 0, id = 0], at) => ({
    kind: recordKinds.entry,
    data: message([1, 4, at + 1, message([0, type, id])]),
  }));
  writeFileSync(file, logFile([metadata, ...changes], true));
  await store(isLast, false, { unchecked: ['i-2'] });
  const [, written] = (replaceDormant.mock.calls[0] ?? []) as unknown[];
  expect((written as DormantRecord).data.unchecked).toEqual(unchecked);
});

test('a kept instance whose log cannot be read stays unchecked', async () => {
  const before = { data: { member: 'i-2', end: { lastTerm: 4, lastIndex: 6 }, unchecked: ['i-1'] } };
  const { store, replaceDormant } = member({ record: { dormant: inOrder(before) }, damaged: true });
  await expect(store(isLast, false)).rejects.toThrow('may have later writes');
  expect(replaceDormant).not.toHaveBeenCalled();
});

test('after a concurrent change of the record, etcd stays stopped and only the record is written again', async () => {
  const { store, isStored, done } = member({ record: { replaceDormant: inOrder(false, true) } });
  await expect(store(isLast, true)).rejects.toThrow('changed concurrently');
  expect([isStored(), await store(isLast, true)]).toEqual([true, 'stored']);
  expect(done).toEqual(['stop etcd', `upload ${key}`, 'audit']);
});

const archive = (term: number, index: number, clusterId = 'c1') => ({ id: 'a', clusterId, last: { term, index } });
const earlier = (raftIndex: number, clusterId = 'c1') => ({ archive: 'earlier', clusterId, raftIndex });

test.each<[string, string, object | null, object | undefined, boolean?]>([
  ['behind', 'the archive has a later entry', archive(4, 8), { archive: 'a' }],
  ['behind', 'the archive has a later term', archive(5, 1), { archive: 'a' }],
  ['behind', 'its own log cannot be read', archive(4, 7), { archive: 'a' }, true],
  ['behind', 'the archive has begun again after a newer backup', archive(4, 1), earlier(8)],
  ['stored', 'the archive ends with the same entry', archive(4, 7), { archive: 'a' }],
  ['stored', 'the archive belongs to another cluster', archive(4, 8, 'c2'), { archive: 'a' }],
  ['stored', 'the archive has no backup', archive(4, 8), undefined],
  ['stored', 'there is no archive', null, earlier(8)],
  ['stored', 'the archive has begun again after an equal backup', archive(4, 8), earlier(7)],
  ['stored', 'the newer backup belongs to another cluster', archive(4, 8), earlier(8, 'c2')],
])('the data is %s if %s', async (outcome, _, archived, last, damaged = undefined) => {
  const { store, done } = member({
    damaged,
    record: { archive: inOrder(archived), backup: inOrder({ ...(last && { last }) }) },
  });
  expect(await store(isLast, false)).toBe(outcome);
  expect(done[1]).toBe(outcome === 'behind' ? 'start etcd' : `upload ${key}`);
});

const findingOf = (name: string, times = 3) => inOrder({ findings: [{ name, times }] });

test.each([
  ['differs', 'its data differs', findingOf('i-1')],
  ['stored', 'only one comparison has found that', findingOf('i-1', 1)],
  ['stored', 'the data of another member differs', findingOf('i-2')],
  ['differs', 'no majority has agreed with it', inOrder({ findings: [], split: { names: ['i-1', 'i-2'] } })],
])('beside a backup, the outcome is "%s" if %s', async (outcome, _, readData) => {
  const { store, replaceDormant } = member({
    record: { archive: inOrder(archive(4, 7)), backup: inOrder({ last: { archive: 'a' } }), data: readData },
  });
  expect(await store(isLast, false)).toBe(outcome);
  expect(replaceDormant).toHaveBeenCalledTimes(Number(outcome === 'stored'));
});

test('without a backup, data that differs is stored, and the next start warns of it', async () => {
  const { store, replaceDormant } = member({ record: { data: findingOf('i-1') } });
  await store(isLast, false);
  const [, dormant] = replaceDormant.mock.calls[0] as unknown as [null, DormantRecord];
  expect(describeShortfalls(dormant)).toEqual([expect.stringContaining('wrong values')]);
});

test.each([
  [8, [expect.stringContaining('may be lost')]],
  [7, []],
])('beside an archive without a backup that ends at entry %i, the next start warns: %j', async (index, warnings) => {
  const { store, replaceDormant } = member({ record: { archive: inOrder(archive(4, index)) } });
  await store(isLast, false);
  const [, dormant] = replaceDormant.mock.calls[0] as unknown as [null, DormantRecord];
  expect(describeShortfalls(dormant)).toEqual(warnings);
});

test.each([
  ['is behind the archive', { archive: inOrder(archive(4, 9)) }],
  ['differs', { data: findingOf('i-1') }],
])('a member whose data %s still compares its shorter log', async (_, record) => {
  const before = { data: { member: 'i-2', key, end: { lastTerm: 4, lastIndex: 9 }, unchecked: ['i-1'] } };
  const readBackup = inOrder({ last: { archive: 'a' } });
  const { store, replaceDormant } = member({ record: { ...record, backup: readBackup, dormant: inOrder(before) } });
  expect(await store(isLast, false)).toBe('stored');
  expect(replaceDormant.mock.calls).toMatchObject([[before, { data: { member: 'i-2', unchecked: [] } }]]);
});

test('a member whose data differs, and whose log reaches further, leaves the choice to a recovery', async () => {
  const before = { data: { member: 'i-2', key, end: { lastTerm: 4, lastIndex: 6 }, unchecked: ['i-1'] } };
  const { store, replaceDormant } = member({ record: { data: findingOf('i-1'), dormant: inOrder(before) } });
  expect(await store(isLast, false)).toBe('stored');
  expect(replaceDormant).not.toHaveBeenCalled();
});

test('the last writes are archived only with a quorum, and their failure does not prevent the record', async () => {
  const [withQuorum, withoutQuorum] = [member(), member()];
  withQuorum.flush.mockRejectedValue(new Error('throttled'));
  expect(await withQuorum.store(async () => true, true)).toBe('stored');
  expect(await withoutQuorum.store(async () => true, false)).toBe('stored');
  expect(withQuorum.flush).toHaveBeenCalled();
  expect(withoutQuorum.flush).not.toHaveBeenCalled();
});
