import { expect, test } from '@jest/globals';
import { getDatabasePath } from '#storage/bbolt/database.ts';
import { readAppliedIndexOrZero } from '#storage/rewrite/appliedEntries.ts';
import { raiseAppliedIndex } from '#storage/schema/consistentIndex.ts';
import { newFolder } from '../../../folders.ts';
import { leaf, meta, pageBytes } from '../../../simulation/etcd/etcdDatabase.ts';
import { writeIn } from '../wal/logRecords.ts';

/** Returns a data directory whose database has applied the entry 7. */
function writeDatabase(...metaPages: readonly Buffer[]): string {
  const dataDir = newFolder();
  const root = leaf('meta', Buffer.concat([Buffer.alloc(16), leaf('consistent_index', Buffer.alloc(8).fill(7, 7))]));
  writeIn(dataDir, 'snap/db', Buffer.concat([...metaPages, root].map((page) => Buffer.concat([page], pageBytes))));
  return dataDir;
}

const withOtherChecksum = (page: Buffer) => page.fill(0, 72);

test.each([
  ['in its newest commit', [meta(2, 0), meta(2, 1, 3)]],
  ['with another checksum', [meta(2, 0, 3), meta(2, 1, 3)].map(withOtherChecksum)],
])('a database is neither read nor changed if it has an unknown version %s', (_, metaPages) => {
  const dataDir = writeDatabase(...metaPages);
  expect(() => readAppliedIndexOrZero(dataDir)).toThrow("version 3 of bbolt's format");
  expect(() => raiseAppliedIndex(getDatabasePath(dataDir), 0, 1)).toThrow("version 3 of bbolt's format");
});

test('a damaged version in one meta page leaves the other one in use, as in bbolt', () => {
  expect(readAppliedIndexOrZero(writeDatabase(withOtherChecksum(meta(2, 2, 3)), meta(2, 1)))).toBe(7);
});
