/** Follows docs/adopting.md#rehearse: `npm start` adopts a cluster with two CAs of its own, and with larger limits. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import { resolveEtcdctl } from '../../../infra/local/etcd/resolve.ts';
import { recipeOf } from '../../applications/recipes.ts';
import { onTestFinished } from '../../jest/lifecycle.ts';
import { requireProgram } from '../../packages.ts';
import { eventually } from '../support/cluster.ts';
import { startCommand } from '../support/commands.ts';
import { dataFolder, inShell, interrupt, npmStart, printedShell, ready } from '../support/npmStart.ts';
import { startOldTlsCluster } from './oldTlsCluster.ts';

test('a team rehearses an adoption to its end, and each refusal names its cause', async () => {
  requireProgram('jq', 'the rehearsal');
  requireProgram('aws', 'the rehearsal', 'awscli');
  const recipe = recipeOf('Rehearse', 'docs/adopting.md');
  const [, etcd = '', setting = ''] = /--etcd (\S+) --set '(.*)'/.exec(recipe.blockWith('start')) ?? [];
  const old = await startOldTlsCluster(etcd, {
    hasPeerCa: true,
    flags: ['quota-backend-bytes=4294967296', 'max-request-bytes=4000000'],
  });
  onTestFinished(old.stop);
  await old.healthy();
  const [address = ''] = old.addresses;
  const inOldFolder = (script: string) => inShell(`set -e\ncd '${old.folder}'\n${script}`);
  writeFileSync(join(old.folder, 'value'), 'x'.repeat(1_800_000));
  const asRoot = `--endpoints https://${address}:2379 --cacert old-ca.crt --cert root.crt --key root.key`;
  await inOldFolder(`'${await resolveEtcdctl()}' ${asRoot} put /large < value`);

  const folder = dataFolder();
  const options = ['--data', folder, '--etcd', etcd, '--members', '1', '--set', 'recordTtlSeconds=1'];
  const started = npmStart(...options, '--set', setting.replace('127.0.0.2', address));
  const { awsEndpoint } = await ready(started, folder);
  const run = (...args: string[]) =>
    startCommand(process.execPath, ['infra/cli/main.ts', ...args, '--data', folder]).ended;
  await run('client-certificate', '--name', 'operator', '--out', join(old.folder, 'new'));
  const newCa = readFileSync(join(old.folder, 'new/ca.crt'), 'utf8');
  const [forPeers, forClients] = [old.crossSign(newCa, 'peer-ca'), old.crossSign(newCa)];
  const [exports] = await started.printed(/export AWS_.*/);
  // Older releases of the AWS CLI ignore the variable, and would call AWS.
  const aws = `aws() { command aws --endpoint-url ${awsEndpoint} "$@"; }`;
  /** Fills the secret, and waits for a refusal. Before that, the instance can still be installing the release. */
  async function expectRefusal(cause: string): Promise<void> {
    await inOldFolder([exports, aws, recipe.blockWith('put-secret-value')].join('\n'));
    await eventually(`a refusal with: ${cause}`, async () => {
      const { code, text } = await run('adopt', '--dry-run');
      expect({ code, text }).toEqual({ code: 1, text: expect.stringContaining(cause) });
      return true;
    });
  }

  writeFileSync(join(old.folder, 'cross.crt'), forClients);
  await expectRefusal('lacks the CA of the old peers');
  await inOldFolder('cat peer-ca.crt >> old-ca.crt');
  await expectRefusal('do not trust the new CA for peers');
  writeFileSync(join(old.folder, 'cross.crt'), forClients + forPeers);
  await expectRefusal('the key /large has 1800006 bytes');
  const { text } = await run('adopt', '--ignore', 'limits', '--observe', '2');
  expect(text).toMatch(/"quotaMiB": 4096[\s\S]*"maxRequestBytes": 4000000[\s\S]*Waiting for the confirmation/);
  expect(await run('adopt', '--confirm', 'etcd', '--observe', '2', '--yes')).toMatchObject({ code: 0 });
  await old.stop();
  await interrupt(started);

  const again = npmStart('--data', folder, '--unset', 'adopt');
  await ready(again, folder);
  expect(await inShell(`${await printedShell(again)}etcdctl get /large --keys-only`)).toContain('/large');
});
