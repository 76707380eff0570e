import { expect, test } from '@jest/globals';
import { measureOldValues } from '../../../agent/commands/measureOldValues.ts';
import { startEtcdStub } from '../etcdStub.ts';
import { contextWith } from './fakeMember.ts';

const base64 = (text: string) => Buffer.from(text).toString('base64');
const stored = { '/a': 10, '/b': 5_000, '/c': 20, '/d': 30 };

/** Returns the command for an old member that returns one key in each page, and takes 2 s for it. */
async function prepareMeasuring() {
  let nowMs = 0;
  const address = await startEtcdStub(1, (path, { key, range_end }) => {
    if (path === '/version') return { etcdserver: '3.5.36', etcdcluster: '3.5.0' };
    if (path !== '/kv/range' || !range_end) return {};
    nowMs += 2_000;
    const from = Buffer.from(String(key), 'base64').toString();
    const left = Object.entries(stored).filter(([name]) => name >= from);
    const kvs = left.slice(0, 1).map(([name, bytes]) => ({ key: base64(name), value: base64('x'.repeat(bytes)) }));
    return { kvs, more: left.length > 1 };
  });
  const context = contextWith({
    record: { settings: async () => ({ adopt: { endpoints: [`http://${address}`] } }) },
    clock: { monotonicMs: () => nowMs },
  });
  return (from: string) => measureOldValues({ from }, context);
}

test('each command reads for a few seconds, and together they read each key once', async () => {
  const measure = await prepareMeasuring();
  const parts = [await measure('')];
  for (let next = parts[0]?.next; typeof next === 'string'; next = parts.at(-1)?.next) parts.push(await measure(next));
  expect(parts.filter(({ keys }) => keys > 0)).toMatchObject([
    { keys: 2, largest: { key: '/b', bytes: 5_002 } },
    { keys: 2, largest: { key: '/d', bytes: 32 } },
  ]);
});
