/** `npm start` opens the folders that earlier versions wrote, with all keys, and operations work afterwards. */
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { SFNClient, StartExecutionCommand } from '@aws-sdk/client-sfn';
import { expect, test } from '@jest/globals';
import { followExecution } from '../../../infra/cli/executions/follow.ts';
import { read, write } from '../../../infra/local/rehearse/kv.ts';
import type { Endpoints } from '../../../infra/local/start/endpoints.ts';
import { eventually } from '../support/cluster.ts';
import { kill } from '../support/commands.ts';
import { dataFolder, interrupt } from '../support/npmStart.ts';
import { lastOfOneZero, lastOfZeroOne, lastWithTwoRegions } from '../support/olderSources.ts';
import { running, startOf } from './olderStart.ts';

async function operate({ awsEndpoint, region, credentials, outputs }: Endpoints, machine: string, input: object) {
  const states = new SFNClient({ endpoint: awsEndpoint, region, credentials });
  const request = { stateMachineArn: outputs[`${machine}Arn`], input: JSON.stringify(input) };
  const { executionArn = '' } = await states.send(new StartExecutionCommand(request));
  const { status, cause } = await followExecution(
    states,
    executionArn,
    () => {},
    () => sleep(500),
  );
  states.destroy();
  expect([status, cause]).toEqual(['SUCCEEDED', undefined]);
}

function compactionFlags(folder: string): readonly string[] {
  const [file = ''] = globSync('instances/*/var/lib/etcd-agent/started-with.json', { cwd: folder });
  return readFileSync(join(folder, file), 'utf8').match(/--auto-compaction[^"]*/g) ?? [];
}

test.each([
  ['0.1', lastOfZeroOne],
  ['1.0', lastOfOneZero],
  ['1.3', lastWithTwoRegions],
])('a stopped cluster of %s keeps its keys and its authority, and is upgraded and rotated', async (_, commit) => {
  const [folder, etcd] = [dataFolder(), '3.5.31'];
  const old = await running(commit, folder, '--members', '1', '--etcd', etcd);
  await write(old.address, etcd, 'kept', 'yes');
  const compaction = compactionFlags(folder);
  await interrupt(old.started);

  const { endpoints, address } = await running(null, folder);
  expect(endpoints.members).toEqual(old.endpoints.members);
  expect(await read(address, etcd, 'kept')).toBe('yes');
  await operate(endpoints, 'RollingUpgrade', { to: '3.5.36' });
  expect(compactionFlags(folder)).toEqual(compaction);
  await operate(endpoints, 'RotateInstances', { reason: 'new image' });
  // The local AWS gives addresses in turn.
  const next = address.replace(/\d+$/, (host) => String(Number(host) + 1));
  expect(await read(next, etcd, 'kept')).toBe('yes');
});

test('a killed cluster of 0.1 in two regions keeps its v2 keys, also if the conversion is killed', async () => {
  const [folder, etcd] = [dataFolder(), '2.3.8'];
  const old = await running(lastOfZeroOne, folder, '--members', '2+1', '--rtt-ms', '0', '--etcd', etcd, '--no-tls');
  await write(old.address, etcd, 'kept', 'yes');
  await kill(old.started.child);

  const first = startOf(null, folder);
  await first.printed(/Converting/);
  await eventually('the deployment is under way', async () =>
    readFileSync(join(folder, 'aws.log'), 'utf8').includes('(Custom::Preflight): updated'),
  );
  await kill(first.child);

  const { endpoints } = await running(null, folder);
  expect(endpoints.members).toEqual(old.endpoints.members);
  for (const { clientUrl } of endpoints.members)
    expect(await read(new URL(clientUrl).hostname, etcd, 'kept')).toBe('yes');
});
