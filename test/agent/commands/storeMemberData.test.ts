import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import { createLogWriter } from '#storage/wal/writer.ts';
import { storeMemberData } from '../../../agent/commands/storeMemberData.ts';
import { markersOnRoot } from '../../../agent/host/markers.ts';
import { message } from '../../protobuf.ts';
import { logFile } from '../logFile.ts';
import { entry, hardState, logName, metadata, snapshot, writeIn } from '../storage/wal/logRecords.ts';
import { contextWith, failing, put } from './fakeMember.ts';

function member({ record = {}, ...parts }: Record<string, object> = {}) {
  const events: unknown[] = [];
  const context = contextWith({
    disk: { hasMember: () => true, member: () => ({ version: '3.4.45', v2Api: true }) },
    supervisor: {
      version: '3.5.36',
      pid: null,
      async swap(_purpose: string, next) {
        events.push('stop');
        events.push({ starts: await next() });
      },
    },
    record: {
      bootstrap: async () => null,
      archive: async () => null,
      dormant: async () => ({ token: 3 }),
      writeCopy: async (copy: object) => void events.push(copy),
      ...record,
    },
    uploadData: async () => {
      events.push('upload');
      return { bytes: 9, sha256: 'ab' };
    },
    ...parts,
  });
  return { context, events, store: () => storeMemberData({ timeoutMs: 1_000 }, context) };
}

test('the agent stops etcd permanently, uploads its data, and records the copy', async () => {
  const { store, events, context } = member();
  const data = await store();
  const key = expect.stringMatching(/^backups\/main\/.*-recover-cluster-i-1/);
  expect(data).toEqual({ member: 'i-1', key, bytes: 9, sha256: 'ab', etcdVersion: '3.5.36', v2Api: true, log: null });
  expect(events).toEqual(['stop', 'upload', { dormantToken: 3, data }, { starts: null }]);
  expect(markersOnRoot(context.layout.state).recovery.read()?.data).toEqual(data);
});

test.each([
  ['adds the writes that the archive lacks', { last: { index: 1 } }, 102],
  ['has the count of an archive that ends with its log', { last: { index: 4 } }, 100],
  ['has no count if the archive reaches further', { last: { index: 5 } }, undefined],
  ['has no count beside the archive of another cluster', { last: { index: 1 }, clusterId: 'c2' }, undefined],
])('the copy %s', async (_, archive, writes) => {
  const { store, context } = member({
    record: { archive: async () => ({ clusterId: 'c1', writes: 100, ...archive }) },
  });
  // A new leader writes the empty entry. The last one is not marked as committed.
  const entries = [entry(1, 1), entry(2, 2, Buffer.alloc(0)), entry(2, 3), hardState(2, 3), entry(2, 4)];
  writeIn(context.layout.dataDir, `wal/${logName(0)}`, logFile([metadata, snapshot(0, 0), ...entries], true));
  expect((await store())?.writes).toBe(writes);
});

test('a later operation gets the same copy, and takes over the note that keeps etcd stopped', async () => {
  const { store, events, context } = member();
  const data = await store();
  Object.assign(context, { fencingToken: 8, record: { read: async () => ({ holder: 'later', token: 8 }) } });
  expect([await store(), events.length]).toEqual([data, 4]);
  expect(JSON.parse(readFileSync(join(context.layout.state, 'set-aside'), 'utf8')).token).toBe(8);
});

test('the data of an etcd that was stopped before is stored as well', async () => {
  const { store, events } = member({
    supervisor: { pid: null, swap: async () => {} },
    disk: { hasMember: () => true, member: () => ({ version: '3.4.45' }) },
    record: { dormant: async () => null },
  });
  await store();
  expect(events).toMatchObject(['upload', { dormantToken: 0, data: { etcdVersion: '3.4.45', v2Api: false } }]);
});

test('an instance without data stops nothing', async () => {
  const { store, events } = member({ disk: { hasMember: () => false } });
  expect([await store(), events]).toEqual([null, []]);
});

test.each<[string, Record<string, object>, string, string[]]>([
  ['the lock is free', { record: { lock: async () => ({ token: 7 }) } }, 'current token 7, lock free', []],
  ['etcd still runs', { supervisor: { pid: 5, swap: async () => {} } }, 'no longer supervises etcd', []],
  ['the upload fails', { uploadData: failing('denied') }, 'the data of i-1 was not saved: denied', ['stop']],
  ['the copy is not recorded', { record: { writeCopy: failing('throttled') } }, 'throttled', ['stop', 'upload']],
])('the data is not set aside if %s', async (_, parts, text, expected) => {
  const { store, events, context } = member(parts);
  await expect(store()).rejects.toThrow(text);
  expect([events, markersOnRoot(context.layout.state).recovery.read()]).toEqual([expected, null]);
});

function logWith(...indexes: number[]): Buffer {
  const { begin, add } = createLogWriter(true);
  return Buffer.concat([begin, ...indexes.map((index) => add({ kind: 2, data: message([0, 4, index]) }))]);
}

test.each([
  ['the last entry of its log', logWith(1), { lastTerm: 4, lastIndex: 1 }],
  ['no position for an empty log', logWith(), null],
  ['no position for a damaged log', logWith(1, 2, 3).fill(0x55, 26, 32), null],
])('a copy has %s', async (_, content, log) => {
  const { store, context } = member();
  put(join(context.layout.dataDir, 'member/wal/0000000000000000-0000000000000000.wal'), content);
  expect((await store())?.log).toEqual(log);
});
