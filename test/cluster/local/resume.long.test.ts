/** A restart of `npm start` resumes the cluster in any state, and `status` on a terminal shows that state. */
import { stripVTControlCharacters } from 'node:util';
import { SFNClient, StopExecutionCommand } from '@aws-sdk/client-sfn';
import { expect, test } from '@jest/globals';
import { latestPatch } from '#model/versions/minors.ts';
import type { StatusFacts } from '../../../infra/cli/status/facts.ts';
import type { Endpoints } from '../../../infra/local/start/endpoints.ts';
import { within } from '../support/cluster.ts';
import { type Command, startCommand, startOnTerminal } from '../support/commands.ts';
import { dataFolder, inShell, interrupt, npmStart, printedShell, ready } from '../support/npmStart.ts';

const [from, to] = [latestPatch('3.5'), latestPatch('3.6')];

interface Findings {
  readonly problems: readonly object[];
  readonly waysOut: readonly { readonly command: string }[];
}

function statesOf({ awsEndpoint: endpoint, region, credentials }: Endpoints): SFNClient {
  return new SFNClient({ endpoint, region, credentials });
}

/** Creates a cluster with a key, and returns what an operator can do with it. */
async function startWithKey(...options: readonly string[]) {
  const folder = dataFolder();
  let started = npmStart('--data', folder, '--etcd', from, ...options);
  let endpoints = await ready(started, folder);
  const etcdctl = async (words: string) => inShell(`${await printedShell(started)}etcdctl ${words}`);
  await etcdctl('put /kept yes');
  const run = (...words: readonly string[]): Command =>
    startCommand(process.execPath, ['infra/cli/main.ts', ...words, '--data', folder]);
  const status = async () => JSON.parse((await run('status', '--json').ended).stdout) as StatusFacts & Findings;
  return {
    run,
    status,
    /** Runs `status` on a terminal that has colours. */
    onTerminal(words: readonly string[] = [], variables = {}) {
      const env = { PATH: process.env.PATH, TERM: 'xterm-256color', ...variables };
      return startOnTerminal(['status', ...words, '--data', folder], { env }).ended;
    },
    links: (...words: readonly string[]) => inShell(`npm run -s links -- --data ${folder} ${words.join(' ')}`),
    async stopHolder() {
      const executionArn = (await status()).lock?.holder;
      await statesOf(endpoints).send(new StopExecutionCommand({ executionArn }));
    },
    /** Returns what the new start has printed. */
    async restart(): Promise<string> {
      await interrupt(started);
      started = npmStart('--data', folder);
      endpoints = await ready(started, folder);
      expect(await etcdctl('get /kept --print-value-only')).toBe('yes\n');
      expect(started.output()).not.toMatch(/ClusterBootstrap|created|failed/);
      const { executions, alarms } = await status();
      expect(executions.filter(({ machine }) => machine.endsWith('ClusterBootstrap'))).toHaveLength(1);
      expect(alarms?.on.map(({ id }) => id)).not.toContain('ClusterBootstrapFailed');
      return started.output();
    },
  };
}

const listReleases = ({ group }: StatusFacts) => group.instances.map(({ agent }) => agent?.etcd.version).sort();
const listInstances = ({ group }: StatusFacts) => group.instances.map(({ instanceId }) => instanceId).sort();

test('with mixed releases: while the upgrade runs, after its stop, and after its abandonment', async () => {
  const cluster = await startWithKey();
  const upgrading = cluster.run('upgrade', '--to', to, '--pause-between-members', '900', '--yes');
  await within(300_000, 'the first pause', async () => upgrading.output().includes(': 900 s'));
  upgrading.child.kill('SIGKILL');
  const before = await cluster.status();
  expect(listReleases(before)).toEqual([from, from, to]);

  expect(await cluster.restart()).toMatch(/clients are served.* RollingUpgrade is running/);
  await cluster.stopHolder();
  expect(await cluster.restart()).toMatch(/clients are served.* Upgrade halted/);
  const halted = await cluster.status();
  expect(halted.problems).toContainEqual(expect.objectContaining({ heading: 'upgrade-halted' }));
  expect([listInstances(halted), listReleases(halted)]).toEqual([listInstances(before), listReleases(before)]);

  expect((await cluster.run('upgrade', '--to', to, '--dry-run').ended).stdout).toMatch(/Warning +.* has halted/s);
  expect((await cluster.run('rotate', '--reason', 'test', '--dry-run').ended).text).toMatch(
    /has held the operation lock.*etcd-appliance status/s,
  );

  expect((await cluster.run('upgrade', '--abandon', '--yes').ended).code).toBe(0);
  expect(await cluster.restart()).toMatch(/clients are served.* different releases/);

  const [way] = (await cluster.status()).waysOut;
  await inShell(`${way?.command} --yes`);
  expect(listReleases(await cluster.status())).toEqual([to, to, to]);
});

test('during a migration', async () => {
  const cluster = await startWithKey('--members', '3+0');
  const layout = ['--add-region', 'eu-central-1', '--home-members', '2', '--second-members', '1'];
  const migrating = cluster.run('migrate', 'regions', ...layout, '--yes');
  await migrating.printed(/Measure the round trips/);
  migrating.child.kill('SIGKILL');
  expect(await cluster.restart()).toContain('clients are served');
  const { holder = '' } = (await cluster.status()).lock ?? {};
  expect((await cluster.run('migrate', 'regions', '--watch', holder).ended).code).toBe(0);
  expect((await cluster.status()).group.instances.filter(({ zone }) => zone.startsWith('eu-central-1'))).toHaveLength(
    1,
  );
});

test('with a far region away, and with the home away', async () => {
  const cluster = await startWithKey('--members', '1+1+1');
  const countVoters = (text: string) =>
    stripVTControlCharacters(text).match(/ i-\w+ +(leader|follower|voter) /g)?.length;
  await within(120_000, 'no problem', async () => (await cluster.status()).problems.length === 0);
  const [coloured, plain] = [await cluster.onTerminal(), await cluster.onTerminal([], { NO_COLOR: '1' })];
  expect(coloured.text).toContain('\x1b[32mHealthy');
  expect(plain.text).not.toContain('\x1b');
  expect(plain.text.split('\n').length).toBeLessThan(30);

  await cluster.links('--take-away', 'eu-north-1');
  const withoutFar = await cluster.onTerminal();
  expect([withoutFar.code, countVoters(withoutFar.text)]).toEqual([1, 3]);
  expect(await cluster.restart()).toMatch(/simulated outage of \S+ has ended[\s\S]*clients are served, 3 of 3/);

  await cluster.links('--take-away', 'eu-west-1');
  const askFar = () => cluster.onTerminal(['--region', 'eu-north-1']);
  await within(120_000, 'the far members serve', async () => (await askFar()).code === 0);
  const withoutHome = await cluster.onTerminal([], { NO_COLOR: '1' });
  expect([withoutHome.code, countVoters(withoutHome.text)]).toEqual([1, 3]);
  expect(withoutHome.text).toMatch(/^Serving: /m);
  expect(await cluster.restart()).toMatch(/simulated outage of \S+ has ended[\s\S]*clients are served, 3 of 3/);
});
