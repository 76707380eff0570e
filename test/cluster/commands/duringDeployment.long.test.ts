/** The commands and the preflight while CloudFormation reports no outputs: during an update, and during its rollback. */
import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import type { OperatorAccess } from '../../../infra/cdk/operatorPolicies.ts';
import { variablesOf } from '../../../infra/local/account/account.ts';
import { stackOf } from '../../../infra/local/aws/cloudformation/stacks.ts';
import type { Credentials } from '../../../infra/local/aws/wire/callers.ts';
import { expectLabelled } from '../../jest/expectations.ts';
import { onTestFinished } from '../../jest/lifecycle.ts';
import { project } from '../../pages.ts';
import { createdCluster, eventually, prepareTestCluster, type TestCluster } from '../support/cluster.ts';
import { type Finished, startCommand } from '../support/commands.ts';
import { deployAndRollBack } from '../support/failingDeployment.ts';
import { sourcesOf } from '../support/olderSources.ts';
import { credentialsWith } from '../support/operators.ts';

/** Its commands need the outputs. Operators keep the policies that it has printed. */
const lastNeedingOutputs = 'c31fb2ec';
const etcd = '3.5.31';

type Shell = (line: string) => Promise<Finished>;

/** Runs commands as for a cluster on AWS. */
function createShell({ localAws, folder }: TestCluster, credentials: Credentials, sources = project): Shell {
  const env = {
    PATH: process.env.PATH,
    ...variablesOf({ ...localAws, credentials }),
    AWS_SESSION_TOKEN: credentials.sessionToken,
    ETCD_APPLIANCE_STACK: 'etcd-etcd',
  };
  const main = join(sources, 'infra/cli/main.ts');
  return (line) => startCommand(process.execPath, [main, ...line.split(' ')], { env, cwd: folder }).ended;
}

async function readJson(shell: Shell, line: string) {
  const { code, stdout, text } = await shell(`${line} --json`);
  expectLabelled(code, `${line}: ${text}`).toBe(0);
  return JSON.parse(stdout);
}

async function signInWithReleasedPolicy(cluster: TestCluster, access: OperatorAccess): Promise<Shell> {
  const released = createShell(cluster, cluster.localAws.credentials, sourcesOf(lastNeedingOutputs));
  return createShell(cluster, credentialsWith(cluster.localAws, access, await readJson(released, `policy ${access}`)));
}

test('status, pause, resume and list work in two regions during an update and its rollback', async () => {
  const options = { members: [2, 1], etcd } as const;
  const cluster = await createdCluster(options);
  onTestFinished(cluster.close);
  const reader = await signInWithReleasedPolicy(cluster, 'read');
  const operator = await signInWithReleasedPolicy(cluster, 'operate');
  const before = await eventually('no problems', () => readJson(reader, 'status'));
  const states: unknown[] = [];

  async function useCommands(): Promise<void> {
    const state = stackOf(cluster.localAws.context, 'etcd-etcd')?.status ?? 'no stack';
    const status = await readJson(reader, 'status');
    expect(Object.keys(status)).toEqual(expect.arrayContaining(Object.keys(before)));
    expect(status).toMatchObject({ unread: [], executions: before.executions });
    expect((await readJson(reader, 'list')).clusters).toMatchObject([{ stack: 'etcd-etcd', health: 'healthy' }]);
    const confirmed = Array(3).fill(expect.any(String));
    expect(await readJson(operator, 'pause --reason look')).toMatchObject({ confirmed, pauses: [{ reason: 'look' }] });
    expect(await readJson(operator, 'resume')).toMatchObject({ confirmed, pauses: [] });
    expect(await reader('etcdctl')).toMatchObject({ code: 0, stdout: expect.stringContaining('http://127.') });
    const { code, stderr } = await operator('client-certificate --name shop');
    expect([code, stderr.trim().split('\n').at(-1)]).toEqual([1, expect.stringContaining(state)]);
    states.push(state);
  }

  const { assembly } = await prepareTestCluster({ ...options, settings: { recoveryStorageMiB: 9_000 } });
  await deployAndRollBack(cluster, assembly, { beforeUpdate: useCommands, beforeRollback: useCommands });
  expect(states).toEqual(['UPDATE_IN_PROGRESS', 'UPDATE_ROLLBACK_IN_PROGRESS']);
});
