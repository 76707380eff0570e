/** Where `etcdctl` looks for the certificate if no folder is given. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, expect, test } from '@jest/globals';
import { chooseFolder } from '../../../infra/cli/etcdctl/command.ts';
import { newFolder } from '../../folders.ts';

const before = process.cwd();
afterEach(() => process.chdir(before));

type Folder = 'data' | 'current';

test.each<[string, readonly Folder[], Folder]>([
  ['the key that `npm start` has made', ['data'], 'data'],
  ['a key that `client-certificate` has made', ['current'], 'current'],
  ['the key in the data folder, if both have one', ['data', 'current'], 'data'],
  ['the data folder, if none has a key', [], 'data'],
])('a local cluster uses %s', (_, withKey, chosen) => {
  const folders = { data: newFolder(), current: '.' };
  process.chdir(newFolder());
  for (const folder of withKey) writeFileSync(join(folders[folder], 'shop.key'), '');
  writeFileSync(join(folders.data, 'operator.key'), '');
  expect(chooseFolder({ data: folders.data }, 'shop')).toBe(folders[chosen]);
});
