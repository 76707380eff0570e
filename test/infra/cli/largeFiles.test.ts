/** A wrong file, such as a snapshot, is refused before it fills the memory. */
import { truncateSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import { keptKey, withAuthorities } from '../../../infra/cli/clientCertificate/keptFiles.ts';
import { readContext } from '../../../infra/cli/selftest/plan.ts';
import { readCdkJson } from '../../../infra/local/start/cdkJson.ts';
import { savedCluster } from '../../../infra/local/start/savedSettings.ts';
import { newFolder } from '../../folders.ts';
import { runCommand } from './terminal.ts';

const tooLarge = { name: 'InvalidInput', message: expect.stringMatching(/larger than \d+ MiB/) };

test.each<[string, string, (file: string, folder: string) => unknown]>([
  ['export', 'cdk.json', (file, folder) => runCommand(`export --out ${folder}/out --cdk-json ${file}`, 'pipe')],
  ['export', 'template.json', (_, folder) => runCommand(`export --out ${folder}`, 'pipe')],
  ['start', 'cdk.json', (file) => readCdkJson(file)],
  ['start', 'cluster.json', (_, folder) => savedCluster(folder)],
  ['selftest', 'cdk.json', (file) => readContext(file)],
  ['init', 'package.json', (_, folder) => runCommand(`init ${folder}`, 'pipe')],
  ['status', 'endpoints.json', (_, folder) => runCommand(`status --data ${folder}`, 'pipe')],
  ['client-certificate', 'app.key', (file) => keptKey(file)],
  ['client-certificate', 'ca.crt', (file) => withAuthorities(file, [])],
])('%s refuses a huge %s, and names the limit', async (_command, name, read) => {
  const folder = newFolder();
  const file = join(folder, name);
  writeFileSync(file, '');
  truncateSync(file, 40 * 2 ** 20);
  await expect((async () => read(file, folder))()).rejects.toMatchObject(tooLarge);
});

test('a file of some megabytes is read whole', () => {
  const file = join(newFolder(), 'cdk.json');
  const context = { note: '€'.repeat(1_000_000) };
  writeFileSync(file, JSON.stringify({ context }));
  expect(readContext(file)).toEqual(context);
});
