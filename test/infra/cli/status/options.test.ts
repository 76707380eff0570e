/** Options of `etcd-appliance status`, which are checked before any request. */
import { execFile, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { beforeAll, describe, expect, test } from '@jest/globals';
import { clusterOptions, defaultDataFolder, locationOf } from '../../../../infra/cli/shared/clusterLocation.ts';
import { valuesOf } from '../../../../infra/cli/shared/options.ts';
import { parse } from '../../../../infra/cli/status/command.ts';
import { newFolder } from '../../../folders.ts';

const stack = { stack: 'etcd-night', profile: null, region: null };

test.each([
  [[], { data: defaultDataFolder }],
  [['--data', 'night'], { data: 'night' }],
  [['--stack', 'etcd-night'], stack],
  [['--stack=etcd-night', '--profile=ops', '--region=eu-west-1'], { ...stack, profile: 'ops', region: 'eu-west-1' }],
  [['--stack=etcd-night', '--region=us-gov-west-1'], { ...stack, region: 'us-gov-west-1' }],
] as const)('%j', (args, of) => {
  expect(locationOf(valuesOf('status', args, clusterOptions))).toEqual(of);
});

test('the other commands take a region only with a stack', () => {
  expect(() => locationOf({ region: 'eu-west-1' })).toThrow('--region requires --stack');
});

const refusals: readonly (readonly [readonly string[], RegExp])[] = [
  [['night'], /night.*lists the options/],
  [['--what'], /--what.*lists the options/],
  [['--data', ''], /--data is empty/],
  [['--data', 'a', '--stack', 'b'], /set only one of them/],
  [['--stack', ''], /--stack is ''; allowed/],
  [['--stack', '-x'], /--stack/],
  [['--stack', 'etcd night'], /--stack is 'etcd night'; allowed/],
  [['--stack', 'a'.repeat(129)], /up to 127/],
  [['--profile', 'ops'], /--profile requires --stack/],
  [['--region', 'Ireland'], /--region is 'Ireland'; allowed/],
  [['--stack', 'a', '--profile', ''], /--profile is empty/],
  [['--stack', 'a', '--region', 'Ireland'], /--region is 'Ireland'; allowed/],
];

test.each(refusals)('%j is refused', (args, why) => {
  expect(() => parse(args)).toThrow(
    expect.objectContaining({ name: 'InvalidInput', message: expect.stringMatching(why) }),
  );
});

describe('the command', () => {
  let folder: string;
  beforeAll(() => {
    folder = newFolder();
  });
  const run = (...args: string[]) =>
    spawnSync(process.execPath, ['infra/cli/main.ts', 'status', ...args], {
      cwd: join(import.meta.dirname, '../../../..'),
      encoding: 'utf8',
    });

  test('prints its usage', () => {
    const { status, stdout } = run('--help');
    expect([status, stdout]).toEqual([0, expect.stringContaining('--stack NAME')]);
  });

  test('exits with 2 and one line for an invalid option', () => {
    const { status, stdout, stderr } = run('--profile', 'ops');
    expect([status, stdout, stderr.trim().split('\n').length]).toEqual([2, '', 1]);
  });

  test('exits with 2 if the folder contains no cluster', () => {
    const { status, stderr } = run('--data', folder);
    expect([status, stderr]).toEqual([2, expect.stringMatching(/--data: .*endpoints\.json cannot be read/)]);
  });

  function writeEndpoints(awsEndpoint: string): void {
    const outputs = Object.fromEntries(
      ['ClusterName', 'TableName', 'GroupName', 'DocumentName'].map((name) => [name, 'x']),
    );
    const endpoints = {
      awsEndpoint,
      region: 'eu-west-1',
      credentials: { accessKeyId: 'a', secretAccessKey: 'b' },
      outputs,
    };
    writeFileSync(join(folder, 'endpoints.json'), JSON.stringify(endpoints));
  }

  test('names the way back if the home region of the local AWS is away', async () => {
    const server = createServer((request) => request.socket.destroy()).listen(0, '127.0.0.1');
    await once(server, 'listening');
    writeEndpoints(`http://127.0.0.1:${(server.address() as AddressInfo).port}`);
    const running = promisify(execFile)(process.execPath, ['infra/cli/main.ts', 'status', '--data', folder]);
    await expect(running.finally(() => server.close())).rejects.toMatchObject({
      code: 1,
      stderr: expect.stringContaining('End outage'),
    });
  });

  test('exits with 2 for a region that the local cluster lacks', () => {
    writeEndpoints('http://127.98.98.98:9');
    const { status, stderr } = run('--data', folder, '--region', 'us-east-1');
    expect([status, stderr]).toEqual([2, expect.stringMatching(/--region is 'us-east-1'; allowed.*: eu-west-1/)]);
  });

  test('exits with 1 if the local AWS is not running', () => {
    // Nothing listens on port 9 of this address.
    writeEndpoints('http://127.98.98.98:9');
    const { status, stderr } = run('--data', folder);
    expect([status, stderr]).toEqual([1, expect.stringContaining('check that npm start is still running')]);
  });
});
