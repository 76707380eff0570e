/** The child's side of a restore. childProcess.test.ts has the agent's side. */

import { createHash } from 'node:crypto';
import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { PassThrough } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { expect, jest, test } from '@jest/globals';
import { archiveMember } from '#storage/dataArchive.ts';
import { readLogState } from '#storage/wal/state.ts';
import { agentEnvironment, layoutBelow } from '../../../agent/host/layout.ts';
import { restoreForAgent } from '../../../agent/restore/restoreProcess.ts';
import { newFolder } from '../../folders.ts';
import { onTestFinished } from '../../jest/lifecycle.ts';
import { partly } from '../../partly.ts';
import { hangUp, mockAws, type Reply } from '../clients/aws/mockAws.ts';
import { logFile } from '../logFile.ts';
import { entry, hardState, logName, metadata, snapshot, writeIn, writeSnapshot } from '../storage/wal/logRecords.ts';

const signerArn = 'arn:aws:lambda:eu-west-1:111111111111:function:signer';
const place = { homeRegion: 'eu-west-1', cluster: 'etcd', table: 'table', bucket: 'backups', signerArn };
const instance: Record<string, string> = {
  'instance-id': 'i-1',
  'local-ipv4': '10.0.0.1',
  region: 'us-east-1',
  role: '{"AccessKeyId":"a","SecretAccessKey":"b","Token":"c"}',
};

/** @param log the response for an object of the archived log; absent: the restore has no log */
async function setUp(change: object = {}, log?: Reply) {
  const [root, old, stdin] = [newFolder(), newFolder(), new PassThrough()];
  writeIn(old, `wal/${logName(0)}`, logFile([metadata, entry(1, 1), snapshot(1, 1), hardState(1, 1)], true));
  writeSnapshot(old, 1, 1);
  const backup = await buffer(archiveMember(old));
  const { cluster } = layoutBelow(root);
  mkdirSync(dirname(cluster), { recursive: true });
  writeFileSync(cluster, JSON.stringify(place));
  const { received: requests, host } = await mockAws([
    (response, request) => {
      const name = request.path.split('?')[0]?.split('/').at(-1) ?? '';
      if (request.path.startsWith('/latest/')) response.end(instance[name] ?? 'role');
      else if (name !== 'log' || log === undefined) response.end(backup);
      else if (typeof log === 'function') log(response, request);
      else response.writeHead(log[0]).end(log[1]);
    },
  ]);
  const endpoints = { metadataEndpoint: `http://${host}`, awsEndpoint: `http://${host}` };
  const exit = jest.spyOn(process, 'exit').mockImplementation(jest.fn<() => never>());
  const stderr = jest.spyOn(process.stderr, 'write').mockReturnValue(true);
  const input = jest
    .spyOn(process, 'stdin', 'get')
    .mockReturnValue(Object.assign(stdin, partly<typeof process.stdin>({})));
  onTestFinished(() => {
    for (const spy of [exit, stderr, input]) spy.mockRestore();
  });
  const sha256 = createHash('sha256').update(backup).digest('hex');
  const stored = { key: 'backup', sha256, ...(log && { log: ['log'] }), ...change };
  const member = { dataDir: join(root, 'data'), version: '3.5.36', clusterId: 'c2', peerUrl: 'http://10.0.0.1:2380' };
  const start = () => restoreForAgent({ ...agentEnvironment({}), root, ...endpoints });
  function restore() {
    stdin.write(`${JSON.stringify({ stored, member })}\n`);
    return start();
  }
  return { stdin, requests, exit, stderr, member, start, restore };
}

test('the child restores a backup from the bucket in the home region, and exits when the agent does', async () => {
  const { stdin, requests, exit, member, restore } = await setUp();
  await restore();
  expect(requests.at(-1)).toMatchObject({
    path: expect.stringMatching(/^\/backups\/backup\b/),
    headers: { authorization: expect.stringContaining('/eu-west-1/s3/') },
  });
  expect([readLogState(member.dataDir), exit.mock.calls]).toMatchObject([{ clusterId: 'c2', memberId: 'a1' }, []]);
  await new Promise((resolve) => stdin.once('close', resolve).end());
  expect(exit.mock.calls).toEqual([[1]]);
});

test.each<[string, object, Reply?]>([
  ['expected 00', { sha256: '00' }],
  ['incorrect header check', {}, [200, 'no gzip']],
])('damaged data ends the child with the exit code 3 and the reason: %s', async (reason, change, log = undefined) => {
  const { exit, stderr, restore } = await setUp(change, log);
  await restore();
  expect([exit.mock.calls, stderr.mock.calls]).toEqual([[[3]], [[expect.stringContaining(reason)]]]);
});

test.each<[string, Reply]>([
  ['log cannot be read from the bucket', [403, '<Error><Code>AccessDenied</Code></Error>']],
  ['SlowDown', [503, '<Error><Code>SlowDown</Code></Error>']],
  ['socket hang up', hangUp],
])('an error of S3 or the network does not count as damaged data: %s', async (reason, log) => {
  const { exit, restore } = await setUp({}, log);
  await expect(restore()).rejects.toThrow(reason);
  expect(exit).not.toHaveBeenCalled();
});

test('the command fails without a request on its standard input', async () => {
  const { stdin, start } = await setUp();
  stdin.end();
  await expect(start()).rejects.toThrow('only the agent runs this command');
});
