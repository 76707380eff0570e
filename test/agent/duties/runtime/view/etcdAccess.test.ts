import { expect, test } from '@jest/globals';
import { etcdOverHttp } from '../../../../../agent/duties/runtime/view/etcdAccess.ts';
import type { Peer } from '../../../../../agent/duties/runtime/view/peers.ts';
import { partly } from '../../../../partly.ts';
import { startEtcdStub } from '../../../etcdStub.ts';

/** @param answer a number: the status of an error */
async function peer(version: string, answer: object | number): Promise<Peer> {
  const address = await startEtcdStub(1, () => {
    if (typeof answer === 'number') throw new Error('no', { cause: answer });
    return answer;
  });
  return partly<Peer>({ address, version });
}

test.each([
  [{ dbSize: 9, dbSizeInUse: 5 }, 9],
  [{}, 0],
  [503, 0],
])('a member that answers %o has a database of %i bytes', async (answer, bytes) => {
  expect(await etcdOverHttp.databaseBytes(await peer('3.5.36', answer))).toBe(bytes);
});

test.each([
  ['3.5.36', {}, true],
  ['3.5.36', 404, false],
  ['3.3.27', {}, false],
  ['3.6.17', {}, false],
])('only releases with a flag for the v2 API count as serving it: %s answers %o', async (version, answer, serves) => {
  expect(await etcdOverHttp.servesV2(await peer(version, answer))).toBe(serves);
});

test('an error does not count as a disabled v2 API', async () => {
  await expect(etcdOverHttp.servesV2(await peer('3.5.36', 503))).rejects.toThrow('503');
});
