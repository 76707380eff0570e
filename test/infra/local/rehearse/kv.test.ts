import { expect, test } from '@jest/globals';
import { readFolder } from '../../../../infra/local/rehearse/kv.ts';
import { startEtcdStub } from '../../../agent/etcdStub.ts';

test('all v2 keys of a quarter of an hour of load are read', async () => {
  const nodes = Array.from({ length: 90_000 }, (_, index) => {
    return { key: `/load/${index}`, value: `load/${index}`, modifiedIndex: index, createdIndex: index };
  });
  const address = await startEtcdStub(1, () => ({ node: { key: '/load', nodes } }));
  const found = await readFolder(address, '2.3.8', 'load');
  expect([found.size, found.get('load/89999')]).toEqual([90_000, 'load/89999']);
});
