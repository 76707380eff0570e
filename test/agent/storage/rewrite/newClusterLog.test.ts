/** The log of a new cluster, made from unusual logs. newCluster.slow.test.ts does the same with real etcd. */
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeEach, expect, test } from '@jest/globals';
import { crc32c } from '#storage/crc32c.ts';
import { bytesIn, field, fieldsOf } from '#storage/protobuf/wire.ts';
import { prepareNewCluster } from '#storage/rewrite/newCluster.ts';
import { parseMembershipChange } from '#storage/rewrite/soleMember.ts';
import { type LogRecord, parseEntryPlace, parseHardState, parseRecords, recordKinds } from '#storage/wal/records.ts';
import { newFolder } from '../../../folders.ts';
import { message } from '../../../protobuf.ts';
import { logFile } from '../../logFile.ts';

let dataDir: string;
beforeEach(() => {
  dataDir = newFolder();
  for (const folder of ['wal', 'snap']) mkdirSync(join(dataDir, 'member', folder), { recursive: true });
});

const record = (kind: keyof typeof recordKinds, ...fields: (number | Buffer | null)[]): LogRecord => ({
  kind: recordKinds[kind],
  data: message(fields),
});
const metadata = record('metadata', 0xa1, 0xc1);
const hardState = (term: number, commit: number) => record('hardState', term, 0, commit);
const write = (term: number, index: number, text: string) => record('entry', 0, term, index, Buffer.from(text));
const addMember = (index: number, member: number) =>
  record('entry', 1, 1, index, message([0, 0, member, Buffer.from('{}')]));
const snapshot = (index: number, term: number) => record('snapshot', index, term);
const begin = [metadata, snapshot(0, 0), addMember(1, 0xa1), addMember(2, 0xa2)];

const name = (sequence: number, index: number) =>
  `${[sequence, index].map((number) => number.toString(16).padStart(16, '0')).join('-')}.wal`;
const log = (file: string, ...records: LogRecord[]) =>
  writeFileSync(join(dataDir, 'member/wal', file), logFile(records, true));

function snapFile(term: number, index: number, ...voters: number[]): string {
  const configuration = Buffer.concat(voters.map((voter) => message([voter])));
  const data = message([Buffer.from('store'), message([configuration, index, term])]);
  const file = `${[term, index].map((number) => number.toString(16).padStart(16, '0')).join('-')}.snap`;
  writeFileSync(join(dataDir, 'member/snap', file), message([crc32c(0, data), data]));
  return file;
}

const prepare = (clusterId = 'c2') =>
  prepareNewCluster({ dataDir, version: '3.5.36', clusterId, peerUrl: 'http://10.0.0.1:2380' });

const filesIn = (folder: string) => readdirSync(join(dataDir, 'member', folder)).sort();

/**
 * Reads the log as etcd does: a later entry replaces those from its index on. Returns writes as text, changes as `type
 * member`.
 */
function entries(): Record<number, string> {
  const found = new Map<number, string>();
  for (const one of parseRecords(readFileSync(join(dataDir, 'member/wal', filesIn('wal').at(-1) ?? '')), true)) {
    if (one.kind !== recordKinds.entry) continue;
    const { index } = parseEntryPlace(one);
    for (const later of [...found.keys()].filter((known) => known >= index)) found.delete(later);
    const change = parseMembershipChange(one);
    const text = bytesIn(fieldsOf(one.data), 4).toString();
    found.set(index, change === null ? text : `${change.type} ${change.member.toString(16)}`);
  }
  return Object.fromEntries(found);
}

test('uncommitted entries are kept', async () => {
  log(name(0, 0), ...begin, hardState(1, 2), write(1, 3, 'x'), write(1, 4, 'y'));
  expect(await prepare()).toMatchObject({ clusterId: 'c2', memberId: 'a1', lastIndex: 6, commit: 6 });
  expect(entries()).toEqual({ 1: '0 a1', 2: '0 a2', 3: 'x', 4: 'y', 5: '1 a2', 6: '2 a1' });
});

test('an entry that a new leader has replaced does not return, nor does its membership change', async () => {
  log(name(0, 0), ...begin, write(1, 3, 'x'), addMember(4, 0xa3), hardState(2, 3), write(2, 4, 'y'));
  await prepare();
  expect(entries()).toEqual({ 1: '0 a1', 2: '0 a2', 3: 'x', 4: 'y', 5: '1 a2', 6: '2 a1' });
});

test('entries before the newest snapshot are omitted, and the members come from its file', async () => {
  log(name(0, 0), ...begin, write(1, 3, 'x'), write(1, 4, 'y'), hardState(1, 4));
  log(name(1, 5), metadata, hardState(1, 4), snapshot(4, 1), write(1, 5, 'z'));
  const kept = snapFile(1, 4, 0xa1, 0xa2);
  snapFile(1, 3, 0xa1);
  await prepare();
  expect(entries()).toEqual({ 5: 'z', 6: '1 a2', 7: '2 a1' });
  expect(filesIn('wal')).toEqual([name(2, 4)]);
  expect(filesIn('snap')).toEqual([kept]);
});

test('a snapshot whose file is damaged or missing is not used', async () => {
  log(name(0, 0), ...begin, write(1, 3, 'x'), snapshot(3, 1), write(1, 4, 'y'), snapshot(4, 1), hardState(1, 4));
  writeFileSync(join(dataDir, 'member/snap', snapFile(1, 3, 0xa1)), message([1, Buffer.from('damaged')]));
  await prepare();
  expect(Object.keys(entries())).toEqual(['1', '2', '3', '4', '5', '6']);
  expect(filesIn('snap')).toEqual([]);
});

test('entries that a snapshot of the leader has replaced do not return', async () => {
  log(name(0, 0), ...begin, write(1, 3, 'x'), write(1, 4, 'lost'), snapshot(3, 2), hardState(2, 3));
  snapFile(2, 3, 0xa1, 0xa2);
  await prepare();
  expect(entries()).toEqual({ 4: '1 a2', 5: '2 a1' });
});

test.each([
  ['is not committed', [snapshot(3, 1), hardState(1, 2)]],
  ['has no record in the log', [snapshot(2, 1), hardState(1, 3)]],
])('a snapshot that %s is not used', async (_, records) => {
  log(name(0, 0), ...begin, write(1, 3, 'x'), ...records);
  snapFile(1, 3, 0xa1);
  await prepare();
  expect(entries()).toEqual({ 1: '0 a1', 2: '0 a2', 3: 'x', 4: '1 a2', 5: '2 a1' });
});

test('entries after a snapshot of the member itself are kept, also if a new leader replaced earlier ones', async () => {
  const replaced = [write(1, 3, 'lost'), write(2, 4, 'lost'), write(3, 3, 'x'), write(3, 4, 'y'), write(4, 5, 'z')];
  log(name(0, 0), ...begin, ...replaced, snapshot(3, 3), hardState(4, 4));
  snapFile(3, 3, 0xa1, 0xa2);
  await prepare();
  expect(entries()).toEqual({ 4: 'y', 5: 'z', 6: '1 a2', 7: '2 a1' });
});

test('a long log keeps each entry once', async () => {
  const writes = Array.from({ length: 1_100 }, (_, at) => write(1, 3 + at, 'x'));
  log(name(0, 0), ...begin, hardState(1, 2), ...writes);
  await prepare();
  const records = [...parseRecords(readFileSync(join(dataDir, 'member/wal', name(1, 0))), true)];
  expect(records.filter(({ kind }) => kind === recordKinds.entry)).toHaveLength(1_104);
});

test('a membership change that a snapshot of the leader has replaced does not count', async () => {
  log(name(0, 0), ...begin, write(1, 3, 'x'), addMember(4, 0xa3), snapshot(3, 2), hardState(2, 3));
  snapFile(2, 3, 0xa1, 0xa2);
  await prepare();
  expect(entries()).toEqual({ 4: '1 a2', 5: '2 a1' });
});

test('a log with a gap is rejected and stays unchanged', async () => {
  log(name(3, 9), metadata, write(1, 9, 'x'), hardState(1, 9));
  await expect(prepare()).rejects.toThrow('the WAL lacks the entry 1');
  expect(filesIn('wal')).toEqual([name(3, 9)]);
});

test('the next call completes a call that crashed before it removed the old files', async () => {
  log(name(0, 0), ...begin);
  const old = readFileSync(join(dataDir, 'member/wal', name(0, 0)));
  const state = await prepare();
  writeFileSync(join(dataDir, 'member/wal', name(0, 0)), old);
  const left = snapFile(1, 2, 0xa1);
  expect(filesIn('snap')).toEqual([left]);
  expect(await prepare()).toEqual(state);
  expect(filesIn('wal')).toEqual([name(1, 0)]);
  expect(filesIn('snap')).toEqual([]);
});

test('after the new cluster has written, another call changes nothing', async () => {
  log(name(0, 0), ...begin);
  await prepare();
  const newMetadata = record('metadata', 0xa1, 0xc2);
  log(name(2, 9), newMetadata, hardState(3, 8), snapshot(8, 3), write(3, 9, 'x'));
  const made = snapFile(3, 8, 0xa1);
  await prepare();
  expect(filesIn('wal')).toEqual([name(1, 0), name(2, 9)]);
  expect(filesIn('snap')).toEqual([made]);
});

test('the new log ends with all entries committed', async () => {
  log(name(0, 0), ...begin, hardState(7, 1));
  await prepare();
  const records = [...parseRecords(readFileSync(join(dataDir, 'member/wal', name(1, 0))), true)];
  const last = records.at(-1) as LogRecord;
  expect(last.kind).toBe(recordKinds.hardState);
  expect(parseHardState(last)).toEqual({ term: 7, commit: 4 });
});

const clientUrl = Buffer.from('http://10.0.0.2:2379');
test.each([
  ['v2', message([1, Buffer.from('PUT'), Buffer.from('/0/members/a2/attributes'), clientUrl])],
  ['v3', field(1301, message([0xa2, clientUrl]))],
])(
  'archived data continues as a member that has published its URLs by %s, not as a refused one',
  async (_, request) => {
    const withoutMember = [record('metadata', 0, 0xc1), ...begin.slice(1)];
    log(name(0, 0), ...withoutMember, record('entry', 0, 1, 3, request), hardState(1, 3));
    expect(await prepare()).toMatchObject({ memberId: 'a2' });
  },
);
