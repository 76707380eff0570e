import { Readable } from 'node:stream';
import { expect, jest, test } from '@jest/globals';
import { putKeys } from '../../../agent/commands/putKeys.ts';
import { startMs } from '../../fakes/time.ts';
import { listPuts } from '../../simulation/etcd/etcdV3Store.ts';
import { fakeEtcd } from '../etcdStub.ts';
import { contextWith, type Parts, versionOf } from './fakeMember.ts';

const keys = Array.from({ length: 17 }, (_, index) => ({ key: btoa(`k${index}`), value: btoa(`v${index}`) }));
const lines = [...keys, { key: 'leased', lease: '5' }].map((key) => JSON.stringify(key));

/** Each transaction has up to eight keys. */
const empty = {
  'GET /debug/vars': { cmdline: ['etcd', '--max-txn-ops=8'] },
  ...versionOf('3.5.36'),
  'GRPC /kv/range': {},
  'GRPC /cluster/member/list': { header: { cluster_id: '1' }, members: [] },
  'GRPC /maintenance/status': { dbSize: '0', dbSizeQuota: String(1024 ** 3) },
};

async function written(
  object: string,
  onPut: (body: string) => object | number,
  parts: Parts = {},
  answers = {},
  options = {},
) {
  function commit(body: string) {
    // The first put is that of the progress.
    const puts = listPuts(JSON.parse(body));
    const refusal = puts
      .slice(1)
      .map((put) => onPut(JSON.stringify(put)))
      .find((one) => typeof one === 'number');
    return refusal ?? { header: { revision: '2' }, succeeded: true, responses: puts.map(() => ({})) };
  }
  const { address } = await fakeEtcd({ ...empty, 'GRPC /kv/txn': commit, ...answers });
  const download = async (key: string, timeoutMs: number) =>
    key === 'data/keys' && timeoutMs === 3_600_000 ? Readable.from([`{"kvs":[\n${lines.join(',\n')}\n]}\n`]) : null;
  return putKeys({ object, ...options }, contextWith({ address, download, ...parts }));
}

test('the agent writes each key once, and skips keys with a lease', async () => {
  const bodies: string[] = [];
  expect(await written('data/keys', (body) => ({ count: bodies.push(body) }))).toMatchObject({
    created: 17,
    written: 17,
    skipped: 1,
  });
  expect(bodies.sort()).toEqual(lines.slice(0, 17).sort());
});

test.each([
  [{}, 0],
  [{ withLeases: true }, 17],
])('with %j, the agent overwrites %i keys that have got a lease since', async (options, count) => {
  const kvs = [{ value: btoa('holder'), lease: '7', mod_revision: '9' }];
  const leased = { 'GRPC /kv/range': (body: string) => (atob(JSON.parse(body).key).startsWith('k') ? { kvs } : {}) };
  const answers = { ...leased, 'GRPC /kv/lease/timetolive': {} };
  expect(await written('data/keys', () => ({}), {}, answers, options)).toMatchObject({ written: count });
});

test('the command fails if the object is missing', async () => {
  await expect(written('data/other', () => ({}))).rejects.toThrow('data/other cannot be read from the bucket');
});

test('a failure says how many keys were written', async () => {
  await expect(written('data/keys', (body) => (body.includes(btoa('k16')) ? 503 : {}))).rejects.toThrow(
    /^16 of 17 keys were written.*kv.txn: 400/,
  );
});

test('the command fails once etcd has had no leader for minutes', async () => {
  let nowMs = startMs;
  const clock = {
    monotonicMs: () => nowMs,
    async sleep() {
      nowMs += 60_000;
    },
  };
  const withoutLeader = () => {
    throw new Error('etcdserver: no leader');
  };
  await expect(written('data/keys', withoutLeader, { clock })).rejects.toThrow(/^no key was written.*no leader/);
});

test.each([
  ['etcdserver: no leader', true],
  ['etcdserver: permission denied', false],
  ['etcdserver: mvcc: database space exceeded', false],
  ['etcdserver: corrupt cluster', false],
])('after "%s", a repetition is advised: %s', async (message, isAdvised) => {
  let nowMs = startMs;
  const clock = {
    monotonicMs: () => nowMs,
    async sleep() {
      nowMs += 60_000;
    },
  };
  const reject = () => {
    throw new Error(message);
  };
  const failure = await written('data/keys', reject, { clock }).then(String, String);
  expect([failure.includes(message), /repeat/i.test(failure)]).toEqual([true, isAdvised]);
});

test('the result fits into the output of Run Command, whatever the keys are', async () => {
  const odd = (kind: string, at: number) => btoa(`${kind}${at}${'\x01\xff'.repeat(500)}`);
  const many = Array.from({ length: 300 }, (_, at) => [
    { key: odd('new', at) },
    { key: odd('old', at), value: btoa('other') },
    { key: odd('lease', at), lease: '5' },
    { key: odd('large', at), value: btoa('x'.repeat(5_000)) },
  ]);
  const { address } = await fakeEtcd({
    ...empty,
    'GET /debug/vars': { cmdline: ['etcd', '--max-request-bytes=4096'] },
    'GRPC /kv/range': (body: string) => (atob(JSON.parse(body).key).startsWith('old') ? { kvs: [{}] } : {}),
  });
  const download = async () => Readable.from(many.flat().map((key) => `${JSON.stringify(key)},\n`));
  const input = { object: 'data/keys', dryRun: true, onlyMissing: true };
  const result = await putKeys(input, contextWith({ address, download }));
  expect(result).toMatchObject({ created: 300, kept: 300, skipped: 300, tooLarge: 300 });
  expect(atob(result.tooLargeKeysBase64?.[0] ?? '')).toMatch(/^large0.\xff/);
  expect(JSON.stringify(result).length).toBeLessThan(22_000);
});

test('the command ends with its progress before its state times out', async () => {
  let nowMs = startMs;
  const slowly = () => {
    nowMs += 220_000;
    return {};
  };
  await expect(written('data/keys', slowly, { clock: { monotonicMs: () => nowMs } })).rejects.toThrow(
    /^16 of 17 keys were written.*minutes/,
  );
});

test('the file is read only as fast as its keys are compared', async () => {
  let [sent, compared, ahead] = [0, 0, 0];
  const count = (body: string) => {
    if (body.includes(btoa('k0'))) ahead = Math.max(ahead, sent - ++compared);
    return {};
  };
  const { address } = await fakeEtcd({ ...empty, 'GRPC /kv/range': count });
  function* content() {
    for (; sent < 200; sent++) yield `${lines[0]},\n`;
  }
  const download = async () => Readable.from(content(), { highWaterMark: 1 });
  await putKeys({ object: 'data/keys', dryRun: true }, contextWith({ address, download }));
  expect([compared, ahead < 50]).toEqual([200, true]);
});

test('no key is written while the size of the database is unknown', async () => {
  const put = jest.fn(() => ({}));
  await expect(written('data/keys', put, {}, { 'GRPC /maintenance/status': 503 })).rejects.toThrow(
    'no key was written',
  );
  expect(put).not.toHaveBeenCalled();
});

test('the operator can write the keys without knowing the quota', async () => {
  const silent = { 'GRPC /maintenance/status': 503 };
  expect(await written('data/keys', () => ({}), {}, silent, { ignore: ['space'] })).toMatchObject({ written: 17 });
});

/** The execution is stopped during the first writes. A task sends the command again after this many pauses. */
function stoppedFor(pauses: number) {
  let [puts, slept] = [0, 0];
  const clock = { monotonicMs: () => startMs, sleep: async () => void slept++ };
  return written('data/keys', () => ({ count: ++puts }), { clock, isAbandoned: () => puts > 0 && slept < pauses });
}

test('no further key is written after the execution was stopped', () =>
  expect(stoppedFor(Infinity)).rejects.toThrow(/^8 of 17 keys were written: no execution waits/));

test('the writes continue when a task sends the command again', async () =>
  expect(await stoppedFor(60)).toMatchObject({ written: 17 }));
