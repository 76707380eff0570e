/** Reads a database while etcd commits to it. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import { iterateBucketValues } from '#storage/bbolt/database.ts';
import { newFolder } from '../../../folders.ts';
import { leaf, meta, pageBytes } from '../../../simulation/etcd/etcdDatabase.ts';

/** A branch page. Each child has the one letter of its first key, and its page. */
function branch(children: Readonly<Record<string, number>>): Buffer {
  const page = Buffer.alloc(pageBytes);
  const keyOffset = 64;
  page.writeUInt16LE(1, 8);
  page.writeUInt16LE(Object.keys(children).length, 10);
  for (const [index, [letter, id]] of Object.entries(children).entries()) {
    const at = 16 * (index + 1);
    page.writeUInt32LE(keyOffset, at);
    page.writeUInt32LE(1, at + 4);
    page.writeUInt32LE(id, at + 8);
    page.write(letter, at + keyOffset);
  }
  return page;
}

test('a page that etcd has used again for another bucket is not read as one of this bucket', () => {
  const database = join(newFolder(), 'db');
  const writePages = (...pages: Buffer[]) =>
    writeFileSync(database, Buffer.concat(pages.map((page) => Buffer.concat([page], pageBytes))));
  const leafOf = (key: string) => leaf(key, Buffer.from('value'));
  // The bucket begins at page 3.
  const root = leaf('key', Buffer.concat([Buffer.of(3)], 16));
  writePages(meta(2, 0), meta(2, 1), root, branch({ a: 4, b: 5 }), leafOf('a'), leafOf('b'));
  const values = iterateBucketValues(database, 'key');
  const first = values.next().value;
  writePages(meta(2, 2), meta(2, 3), root, branch({ a: 4, b: 6 }), leafOf('a'), leafOf('lease'), leafOf('b'));
  expect([first, ...values].map(({ key }) => String(key))).toEqual(['a', 'b']);
});
