/** Who can read a key after its file was replaced. */
import { execFileSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import { replaceFile } from '../../../../infra/cli/clientCertificate/replaceFile.ts';
import { newFolder } from '../../../folders.ts';
import { requireProgram } from '../../../packages.ts';

test('a key that an ACL opens to one user stays open to that user, and closed to its group', () => {
  requireProgram('setfacl', 'the test of replaced keys', 'acl');
  const key = join(newFolder(), 'app.key');
  writeFileSync(key, 'the old key, which is longer', { mode: 0o600 });
  execFileSync('setfacl', ['--modify', 'user:4321:r', key]);

  replaceFile(key, 'the new key');

  expect(readFileSync(key, 'utf8')).toBe('the new key');
  const acl = execFileSync('getfacl', ['--absolute-names', '--numeric', '--omit-header', key], { encoding: 'utf8' });
  expect(acl.trim().split('\n')).toEqual(['user::rw-', 'user:4321:r--', 'group::---', 'mask::r--', 'other::---']);
});
