/** `npm start --data` in a folder that has other files. */
import { spawnSync } from 'node:child_process';
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import { latestPatch } from '#model/versions/minors.ts';
import { openLocalAws } from '../../../../infra/local/aws/localAws.ts';
import { deleteOwnFiles, refuseTakenNames } from '../../../../infra/local/start/dataFolder.ts';
import { saveCluster } from '../../../../infra/local/start/savedSettings.ts';
import { newFolder } from '../../../folders.ts';

function folderWith(files: Readonly<Record<string, string>>): string {
  const folder = newFolder();
  for (const [name, content] of Object.entries(files)) writeFileSync(join(folder, name), content);
  return folder;
}

test('--fresh deletes nothing beside the cluster.json of another program', () => {
  const files = { 'cluster.json': '{"nodes": 3}', 'notes.txt': 'mine' };
  const folder = folderWith(files);
  const args = ['infra/local/start/command.ts', '--data', folder, '--fresh'];
  const { status, stderr } = spawnSync(process.execPath, args, { encoding: 'utf8', timeout: 60_000 });
  expect([status, stderr]).toEqual([2, expect.stringContaining('would replace cluster.json')]);
  for (const [name, content] of Object.entries(files)) expect(readFileSync(join(folder, name), 'utf8')).toBe(content);
}, 90_000);

test.each(['ca.crt', 'operator.key', 'endpoints.json', 'instances'])('a new cluster does not replace %s', (name) => {
  expect(() => refuseTakenNames(folderWith({ [name]: 'mine', 'notes.txt': '' }))).toThrow(`replace ${name} there`);
});

test('a cluster can share its folder, and its deletion leaves the other files', async () => {
  const folder = folderWith({ 'notes.txt': 'mine', 'app.key': 'mine' });
  mkdirSync(join(folder, 'src'));
  refuseTakenNames(folder);
  saveCluster(folder, { members: 1, etcd: latestPatch('3.5'), tls: true });
  await (await openLocalAws({ folder })).close();
  writeFileSync(join(folder, 'cluster.json'), '{"members":');
  refuseTakenNames(folder);
  deleteOwnFiles(folder);
  expect(readdirSync(folder).sort()).toEqual(['app.key', 'notes.txt', 'src']);
});
