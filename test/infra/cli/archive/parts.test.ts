/** The parts of `top` and `history` that bound their memory, and their options. */
import { expect, test } from '@jest/globals';
import { prefixRange } from '#storage/apply/requests.ts';
import { SortedKeys } from '#storage/mvcc/sortedKeys.ts';
import { Prefixes } from '../../../../infra/cli/archive/top/prefixes.ts';
import { Size } from '../../../../infra/cli/archive/top/sums.ts';
import { prefixLabel } from '../../../../infra/cli/archive/top/tables.ts';
import { parseCommandLine } from '../../../../infra/cli/commands.ts';

const many = (count: number, keyOf: (number: number) => string) => Array.from({ length: count }, (_, at) => keyOf(at));

test('keys that do not fit into memory keep their order and their records, also if they are longer than a page', () => {
  const [keys, expected] = [new SortedKeys(4, 0), new Map<string, number>()];
  for (let step = 1; step < 12_000; step++) {
    const number = (step * 7_919) % 3_001;
    const key = `${number % 7}/${number}`.padEnd(number % 97 === 0 ? number * 7 : number % 90, '\xff');
    const at = keys.add(key);
    keys.bytes.writeUInt32LE(step, at);
    expected.set(key, step);
    if (step % 500 > 0) continue;
    const prefix = key.slice(0, 3);
    for (const one of keys.within(prefixRange(prefix))) keys.delete(one);
    for (const one of expected.keys()) if (one.startsWith(prefix)) expected.delete(one);
  }
  const found = [...keys.within(prefixRange(''))].map((key) => {
    const at = keys.find(key);
    return [key, keys.bytes.readUInt32LE(at)];
  });
  keys.close();
  expect(found).toEqual([...expected.keys()].sort().map((key) => [key, expected.get(key)]));
});

test.each([
  [
    'resources, but not many namespaces',
    [many(600, (at) => `/registry/pods/n${at % 30}/${at}`), many(400, (at) => `/registry/events/shop/${at}`)],
    { '/registry/pods/*': 600, '/registry/events/shop/*': 400 },
  ],
  [
    'one key that is written often',
    [many(50, () => '/app/leader'), many(20, (at) => `/app/${at}`)],
    { '/app/leader': 50, '/app/* (others)': 20 },
  ],
  [
    'keys without slashes',
    [many(50, (at) => `session:${at}`), many(20, (at) => `job-${at}`)],
    { 'session:*': 50, 'job-*': 20 },
  ],
  [
    'the slash in a key that also has another separator',
    [many(50, (at) => `job:${at}`), many(20, (at) => `job:mail/${at}`)],
    { 'job:*': 50, 'job:mail/*': 20 },
  ],
  [
    'a small prefix after a flood of folders',
    [many(30_000, (at) => `/jobs/${at}/a/b`), many(20, (at) => `/app/${at}`)],
    { '/jobs/*': 30_000, '/app/*': 20 },
  ],
])('top chooses %s', (_, keys, expected) => {
  const prefixes = new Prefixes('', () => new Size());
  for (const key of keys.flat()) prefixes.findCounts(key).keys++;
  expect(prefixes.rows().map((row) => [prefixLabel(row), row.sum.keys])).toEqual(Object.entries(expected));
  expect(prefixes.listCounts().length).toBeLessThan(10_000);
});

test.each([
  ['history', /exactly one key/],
  ['history a b', /exactly one key/],
  ['history --hex abc', /two hex digits/],
  ['history a --value', /Did you mean --values/],
  ['top --from=-1h', /^--from .*1h ago/],
  ['top --from 2026-01-02T00:00Z --to 2026-01-01T00:00Z', /^--from .*before --to/],
  ['top --size --to now', /omit --from and --to/],
  ['top --html=', /^--html is empty/],
])('%s is refused', (line, why) => expect(parseCommandLine(line.split(' '))).rejects.toThrow(why));
