/** Ordinary mistakes get their likely intention: in a refusal, or in a warning if the input is valid. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, expect, jest, test } from '@jest/globals';
import { parseSettings } from '../../../infra/cdk/settings/settings.ts';
import { parseCommandLine } from '../../../infra/cli/commands.ts';
import { newFolder } from '../../folders.ts';
import { runCommand } from './terminal.ts';

afterEach(() => void jest.restoreAllMocks());

test.each([
  ['backup list', /etcd-appliance backups'/],
  ['backups create', /etcd-appliance backup'/],
  ['users add bob', /setting users/],
  ['client-certificate list', /etcd-appliance status'/],
  ['status --cluster orders', /--stack etcd-orders\?/],
  ['upgrade --cluster=orders', /--stack etcd-orders\?/],
  ['upgrade --version 3.7', /--to 3\.7\?/],
  ['client-certificate --user shop', /--name shop\?/],
  ['deploy', /cdk deploy/],
  ['get /shop/a', /etcd-appliance etcdctl/],
  ['top --since 1h --from 2h', /exclude each other/],
  ['history /a --since soon', /^--since is 'soon'/],
  ['logs --to 1h --follow', /exclude each other/],
  ['logs --from 1h --to 2h', /a time before --to/],
  // This option names a state that replaces the data, and no period.
  ['recover --to 1h', /1h ago/],
  ['recover --to now', /Omit it for the newest state/],
  ['pause --reason disk is slow --for 2h', /^Unexpected argument 'is'/],
  ['pause --reason slow --for 3600', /counts minutes/],
  ['recover --to 2026-12-17 14:02:10 UTC', /^Unexpected argument '14:02:10'/],
  ['history --since 1h ago', /--since '1h ago'\?/],
  ['history --since 5 minutes ago /a', /^--since is '5'/],
  ['upgrade --to 3.6 --to=3.7', /^--to .*"3\.6".*"3\.7".*one value/],
  ['restore --key a --key b --key c', /^--key .*"a".*"b".*"c"/],
  ['client-certificate --revoke a --revoke b', /^--revoke .*"a".*"b"/],
])('%s is refused with %s', async (line, hint) => {
  await expect(parseCommandLine(line.split(' '))).rejects.toMatchObject({
    name: 'InvalidInput',
    message: expect.stringMatching(hint),
  });
});

test.each([
  [{ name: 'orders' }, 'cluster'],
  [{ clusterName: 'orders' }, 'cluster'],
  [{ version: '3.6' }, 'etcdVersion'],
  [{ replicas: 3 }, 'members'],
  [{ window: 'sun 03:00-05:00' }, 'maintenanceWindow'],
  [{ users: { shop: { write: ['/shop/'] } } }, 'users.shop.readWrite'],
])('the settings %j get the suggestion %s', (given, meant) => {
  expect(() => parseSettings(given)).toThrow(`did you mean etcd-appliance.${meant}?`);
});

async function readWarnings(words: readonly string[]): Promise<string> {
  const write = jest.spyOn(process.stderr, 'write').mockReturnValue(true);
  await parseCommandLine(words);
  return write.mock.calls.join();
}

test.each([
  ['history', '/shop/'],
  ['history', '/shop/*'],
  ['history', '--prefix=/shop/**'],
  ['top', '--prefix=^/shop/.*'],
  ['top', '--prefix=/shop/ '],
  ['restore', '--key=/shop/'],
  ['restore', '--prefix="/shop/"'],
  ['restore', '--prefix=/shop/,/config/'],
])('%s %s is accepted with a warning', async (command, word) => {
  expect(await readWarnings([command, word])).toMatch(/^Warning: .*--prefix \/shop\/\?/);
});

test.each([
  'history /shop/a',
  'history /shop/ --prefix',
  'top --prefix=',
  'restore --key a,b',
  'restore --prefix /shop',
  'restore --prefix /shop/ --deleted-since 2020-01-01T00:00Z --deleted-until now',
  'history --from 1h /shop/a',
  'resume --instance i-0a --instance i-0b',
])('%s gets no warning', async (line) => expect(await readWarnings(line.split(' '))).toBe(''));

test.each([
  ['upgrade --to 3.7 --to=3.7', /^Warning: --to .*\n$/],
  ['status --json --json', /^Warning: --json .*\n$/],
])('%s warns once of the repeated option', async (line, warning) => {
  expect(await readWarnings(line.split(' '))).toMatch(warning);
});

test('decomposed accents in tags are composed, and a tag that AWS accepts stays as it is', () => {
  const angstromSign = '\u212b';
  const { tags } = parseSettings({
    tags: { ['Équipe'.normalize('NFD')]: 'Zürich'.normalize('NFD'), unit: angstromSign },
  });
  expect(tags).toEqual({ Équipe: 'Zürich', unit: angstromSign });
});

test('help begins with the everyday commands, in a group of their own', async () => {
  const [, everyday] = (await runCommand('help', 'pipe')).stdout.split('\n\n');
  expect(everyday).toMatch(/^ {2}status .*^ {2}recover /ms);
  expect(everyday).not.toContain('migrate');
});

test('init names the local start in a pipe too', async () => {
  const folder = newFolder();
  writeFileSync(join(folder, 'package.json'), JSON.stringify({ dependencies: { 'etcd-appliance': '*' } }));
  expect((await runCommand(`init ${folder}`, 'pipe')).stdout).toContain('etcd-appliance start');
});
