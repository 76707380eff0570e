import { once } from 'node:events';
import type { ServerResponse } from 'node:http';
import { type AddressInfo, createServer, type Socket } from 'node:net';
import { text } from 'node:stream/consumers';
import { afterEach, beforeEach, expect, test } from '@jest/globals';
import { officialUrl } from '#model/versions/releases.ts';
import { type DownloadLimits, openFile } from '../../../agent/clients/gitHub.ts';
import { stubVariable, unstubVariables } from '../../environment.ts';
import { onTestFinished } from '../../jest/lifecycle.ts';
import { nameArchive, storageHost, useGitHub } from '../../releases/gitHub.ts';

const gitHub = useGitHub();
const url = officialUrl('3.5.999', 'amd64');
beforeEach(() => {
  gitHub.publish('3.5.999', 'content');
  stubVariable('HTTPS_PROXY', process.env.https_proxy);
  for (const name of ['https_proxy', 'no_proxy', 'NO_PROXY']) stubVariable(name, undefined);
});
afterEach(unstubVariables);

async function download(limits: Partial<DownloadLimits> = {}, from = url) {
  const file = await openFile(from, { stalledMs: 60_000, ...limits });
  return file && text(file.content);
}

async function useProxy(serve: (client: Socket) => void) {
  const proxy = createServer((client) => serve(client.resume().on('error', () => {})));
  await once(proxy.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void proxy.close());
  stubVariable('HTTPS_PROXY', `http://user:secret@127.0.0.1:${(proxy.address() as AddressInfo).port}`);
}

test('a file comes through the proxy', async () => {
  expect([await download(), await download({}, `${url}.missing`)]).toEqual(['content', null]);
});

test('a host in NO_PROXY is reached directly', async () => {
  const closedPort = 'https://127.0.0.1:1/';
  expect(await download({}, closedPort)).toBeNull();
  stubVariable('NO_PROXY', 'example.com, 127.0.0.1');
  await expect(download({}, closedPort)).rejects.toThrow('ECONNREFUSED');
});

test.each<[string, (response: ServerResponse) => unknown]>([
  ['refuses', (response) => response.writeHead(403).end()],
  ['breaks off', (response) => response.write('a part', () => response.destroy())],
])('if the storage %s, the error has its address without the signature', async (_, fault) => {
  gitHub.faults.set(storageHost, fault);
  await expect(download()).rejects.toThrow(`https://${storageHost}/v3.5.999/${nameArchive('3.5.999')}: `);
});

test.each<[string, () => unknown]>([
  ['the proxy', () => useProxy(() => {})],
  ['GitHub', () => gitHub.faults.set('github.com', () => {})],
  ['the content', () => gitHub.faults.set(storageHost, (response) => response.write('a part'))],
])('a download ends if %s stalls', async (_, stall) => {
  await stall();
  await expect(download({ stalledMs: 300 })).rejects.toMatchObject({ name: 'RequestFailed' });
});

test('a download ends at its deadline', async () => {
  const deadline = new AbortController();
  gitHub.faults.set(storageHost, (response) => response.write('a part', () => deadline.abort()));
  await expect(download({ deadline: deadline.signal, stalledMs: 3_600_000 })).rejects.toThrow(storageHost);
});

test('the refusal of a proxy does not show its password', async () => {
  await useProxy((client) => client.end('HTTP/1.1 407 Proxy Authentication Required\r\n\r\n'));
  await expect(download()).rejects.toThrow(/^(?!.*secret).*407/s);
});
