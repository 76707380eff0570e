/** The package as users install it, with the oldest and the pinned CDK, and cdk-nag 2 and 3. */
import {
  appendFileSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { delimiter, dirname, join } from 'node:path';
import { GetParameterCommand, SSMClient } from '@aws-sdk/client-ssm';
import { expect, test } from '@jest/globals';
import { latestPatch } from '#model/versions/minors.ts';
import manifest from '../../../package.json' with { type: 'json' };
import { newFolder } from '../../folders.ts';
import { ofType, templateIn } from '../../infra/cdk/synthesized.ts';
import { installInstanceNode } from '../../instanceNode.ts';
import { onTestFinished } from '../../jest/lifecycle.ts';
import { startCommand } from '../support/commands.ts';
import { interrupt, ready } from '../support/npmStart.ts';
import { gitUrl, packedFile } from './packed.ts';

const packed = packedFile();

/** Returns a user's shell in an empty folder, without this project's programs and npm options. */
function openShell() {
  const home = newFolder();
  onTestFinished(() => rmSync(home, { recursive: true, force: true }));
  const cwd = join(home, 'shop');
  mkdirSync(cwd);
  const others = (process.env.PATH ?? '').split(delimiter).filter((folder) => !folder.includes('node_modules'));
  const env = {
    ...Object.fromEntries(Object.entries(process.env).filter(([name]) => !/^(npm_|NODE_OPTIONS|NODE_PATH)/.test(name))),
    PATH: [dirname(process.execPath), ...others].join(delimiter),
    AWS_EC2_METADATA_DISABLED: 'true',
    CDK_DISABLE_CLI_TELEMETRY: 'true',
  };
  const run = async (program: string, args: readonly string[]) => {
    const { code, stdout, text } = await startCommand(program, args, { env, cwd }).ended;
    if (code !== 0) throw new Error(`${program} ${args.join(' ')} ended with ${code}:\n${text}`);
    return stdout;
  };
  const command = (...args: string[]) => run('npx', ['--no', 'etcd-appliance', ...args]);
  const synth = () => run('npx', ['--no', '--', 'cdk', 'synth', '--quiet', '--no-notices']);
  return { cwd, env, run, command, synth };
}

function megabytesIn(folder: string): number {
  const files = readdirSync(folder, { recursive: true, withFileTypes: true }).filter((entry) => entry.isFile());
  return files.reduce((sum, { parentPath, name }) => sum + statSync(join(parentPath, name)).size, 0) / 1e6;
}

const installations = [
  {
    from: 'the packed file',
    source: () => packed,
    cdk: manifest.peerDependencies['aws-cdk-lib'].replace('^', ''),
    nag: manifest.devDependencies['cdk-nag'],
    check: 'cdk.Aspects.of(app).add(new AwsSolutionsChecks());',
  },
  {
    from: 'the git URL',
    source: gitUrl,
    cdk: manifest.devDependencies['aws-cdk-lib'],
    nag: '3.1.0',
    check: 'cdk.Validations.of(app).addPlugins(new AwsSolutionsChecks(app));',
  },
];

test.each(installations)('$from works with aws-cdk-lib $cdk and cdk-nag $nag', async ({ source, cdk, nag, check }) => {
  const { cwd, env, run, command, synth } = openShell();
  const cdkCommand = join(import.meta.dirname, '../../../node_modules/aws-cdk/bin/cdk');
  await run('node', [cdkCommand, 'init', 'app', '--language=typescript', '--generate-only', '--no-notices']);
  await run('npm', ['install', '--save-exact', `aws-cdk-lib@${cdk}`, `cdk-nag@${nag}`, source()]);
  const size = megabytesIn(join(cwd, 'node_modules/etcd-appliance'));
  console.log(`Installed size: ${size.toFixed(1)} MB`);
  expect(size).toBeLessThan(30);

  const app = `import { AwsSolutionsChecks } from 'cdk-nag';
      import { EtcdCluster } from 'etcd-appliance';
      new EtcdCluster(app, 'Orders', { cluster: 'orders', loadBalancer: true, users: { shop: { gateway: true } } });
      ${check}`;
  appendFileSync(join(cwd, 'bin/shop.ts'), app);
  await synth();
  expect(ofType(templateIn(join(cwd, 'cdk.out'), 'etcd-orders'), 'AWS::AutoScaling::AutoScalingGroup')).toHaveLength(1);

  const started = startCommand('npx', ['--no', 'etcd-appliance', 'start', '--members', '1'], {
    cwd,
    env,
    detached: true,
  });
  onTestFinished(() => interrupt(started));
  const { page, awsEndpoint, region, credentials, outputs } = await ready(started, join(cwd, '.local/cluster'));
  expect(await (await fetch(new URL('/page.js', page))).text()).toContain('/api');
  const ssm = new SSMClient({ endpoint: awsEndpoint, region, credentials });
  const Name = '/etcd-appliance/etcd/outputs/ClientEndpoints';
  expect((await ssm.send(new GetParameterCommand({ Name }))).Parameter?.Value).toBe(outputs.ClientEndpoints);
  await command('upgrade', '--to', latestPatch('3.6'));
  expect(await command('status')).toContain(latestPatch('3.6'));
  expect(await command('top')).toContain('Reads are not in the WAL');
  expect(await command('history', '/missing')).toContain('Found no change');
  await interrupt(started);
  expect(existsSync(join(cwd, '.local/cluster/aws.pid'))).toBe(false);
});

test('init writes an app that needs only cdk.json, and export and rehearse work there', async () => {
  const { cwd, run, command, synth } = openShell();
  await run('npx', ['--yes', '--package', packed, 'etcd-appliance', 'init', '--cluster', 'orders']);
  await run('npm', ['install']);
  const file = join(cwd, 'cdk.json');
  const edited = readFileSync(file, 'utf8').replace('"orders"', '"locks"');
  writeFileSync(file, edited);
  await expect(command('init')).rejects.toThrow('cdk.json exists');
  expect(readFileSync(file, 'utf8')).toBe(edited);
  await synth();
  expect(templateIn(join(cwd, 'cdk.out'), 'etcd-locks').Outputs.ClusterName).toMatchObject({ Value: 'locks' });
  await command('export', '--out', 'etcd');
  expect(readFileSync(join(cwd, 'etcd/main.tf'), 'utf8')).toContain('"etcd-locks"');
  await command(
    'rehearse',
    '--from',
    '3.5.31',
    '--to',
    latestPatch('3.5'),
    '--members',
    '1',
    '--report',
    'report.html',
  );
  expect(readFileSync(join(cwd, 'report.html'), 'utf8')).toContain(latestPatch('3.5'));
});

test('an older Node is refused, with the release that is needed', async () => {
  const { run } = openShell();
  await run('tar', ['-xzf', packed]);
  for (const entry of ['bin.mjs', 'app.mjs'])
    await expect(run(installInstanceNode(), [`package/infra/package/${entry}`, 'status'])).rejects.toThrow('Node 26');
});
