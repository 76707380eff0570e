/** What RestoreKeys changes in a real etcd. */
import { Readable } from 'node:stream';
import { afterAll, beforeAll, beforeEach, describe, expect, test } from '@jest/globals';
import type { PutOptions } from '#model/data/restoredKeys.ts';
import { latestPatch } from '#model/versions/minors.ts';
import { requireSuccess } from '../../../agent/clients/etcd/etcdAnswers.ts';
import * as calls from '../../../agent/clients/etcd/etcdCall.ts';
import { createKey, keysOf, readKey, type StoredKey } from '../../../agent/clients/etcd/etcdKeys.ts';
import { putKeys } from '../../../agent/commands/putKeys.ts';
import { restorePlan } from '../../../infra/cli/restore/view.ts';
import { planText } from '../../../infra/cli/shared/form.ts';
import { isAll } from '../../inAll.ts';
import { waitFor } from '../../jest/time.ts';
import { ownAddress } from '../../loopback.ts';
import { type EtcdServer, startEtcd } from '../etcdServer.ts';
import { contextWith } from './fakeMember.ts';

const address = ownAddress(1);
const base64 = (text: string) => Buffer.from(text).toString('base64');
/** Too large for a number. */
const [alive, ended, other] = ['9007199254740993', '9007199254740995', '7'];
type Keys = Readonly<Record<string, readonly [value: string, lease?: string]>>;

const archived: Keys = {
  deleted: ['old'],
  newer: ['old'],
  same: ['old'],
  registration: ['old', alive],
  expired: ['old', ended],
  lock: ['p1', alive],
};
const current: Keys = { newer: ['new'], same: ['old'], lock: ['p2', other] };
const lines = Object.entries(archived).map(
  ([key, [value, lease]]) => `{"key":"${base64(key)}","value":"${base64(value)}"${lease ? `,"lease":${lease}` : ''}}`,
);

const versions = isAll ? ['3.4.15', latestPatch('3.5'), latestPatch('3.7')] : [latestPatch('3.5')];

describe.each(versions)('etcd %s', (version) => {
  const place = { address, version };
  const call = async (path: string, body: object) =>
    requireSuccess(await calls.callGateway({ ...place, path, body, timeoutMs: 30_000 }), path);
  let server: EtcdServer;
  beforeAll(async () => {
    server = await startEtcd(version, address, undefined, ['--max-request-bytes=8388608']);
    await waitFor(() => call('/kv/range', { key: 'AA==' }), { timeout: 60_000, interval: 200 });
    for (const ID of [alive, other]) await call('/lease/grant', { ID, TTL: 3_600 });
  }, 90_000);
  afterAll(() => server.stop());
  beforeEach(async () => {
    await call('/kv/deleterange', { key: 'AA==', range_end: 'AA==' });
    for (const [key, [value, lease]] of Object.entries(current))
      await call('/kv/put', { key: base64(key), value: base64(value), lease });
  });

  async function content(): Promise<Keys> {
    const plain = (text = '') => Buffer.from(text, 'base64').toString();
    const keys: StoredKey[] = (await Readable.from(keysOf(place, { prefix: '' })).toArray()).flat();
    return Object.fromEntries(
      keys.map(({ key, value, lease }) => [plain(key), lease ? [plain(value), lease] : [plain(value)]]),
    );
  }
  const download = async () => Readable.from([`{"kvs":[\n${lines.join(',\n')}\n]}\n`]);
  const put = (options: PutOptions) => putKeys({ object: 'data/keys', ...options }, contextWith({ address, download }));
  const { deleted, newer, registration } = archived;
  const leased = { skipped: 3, skippedKeys: ['registration', 'expired', 'lock'] };

  test.each<[PutOptions, object, object]>([
    [{}, { written: 2, created: 1, overwritten: 1, kept: 0, ...leased, differing: ['newer'] }, { deleted, newer }],
    [
      { onlyMissing: true },
      { written: 1, created: 1, overwritten: 0, kept: 1, ...leased, differing: ['newer'] },
      { deleted },
    ],
    [
      { withLeases: true },
      {
        written: 3,
        created: 2,
        overwritten: 1,
        kept: 1,
        skipped: 1,
        skippedKeys: ['expired'],
        withLeases: true,
        differing: ['newer', 'lock'],
      },
      { deleted, newer, registration },
    ],
  ])('%j does what its dry run shows, and never takes a lock', async (options, counts, changes) => {
    const before = await call('/kv/range', { key: 'AA==' });
    expect(await put({ ...options, dryRun: true })).toEqual({
      ...counts,
      unchanged: 1,
      written: 0,
      dryRun: true,
      ...(options.onlyMissing && { missing: ['deleted'] }),
      space: expect.any(Object),
    });
    expect(await call('/kv/range', { key: 'AA==' })).toEqual(before);
    expect(await put(options)).toEqual({ ...counts, unchanged: 1, transactions: 1 });
    expect(await content()).toEqual({ ...current, ...changes });
  });

  test('a key that a client writes after the comparison is not overwritten', async () => {
    expect(await createKey(place, { key: base64('lock'), value: base64('p1'), lease: alive })).toBe('exists');
    expect(await content()).toEqual(current);
  });

  test('a value is compared that is too large for the gateway of older releases', async () => {
    const large = { key: base64('large'), value: Buffer.alloc(5_000_000).toString('base64') };
    requireSuccess(await calls.callEtcd({ ...place, path: '/kv/put', body: large, timeoutMs: 30_000 }), 'put');
    expect((await readKey(place, large.key))?.value === large.value).toBe(true);
  });

  test('the command prints the counts and the keys that differ', async () => {
    const text = planText(
      restorePlan(
        { object: '', keys: 1, at: '', put: await put({ dryRun: true }) },
        { cluster: '', input: {}, typed: String },
        0,
      ),
    );
    expect(text).toMatch(
      /differs.*\n +newer\n+.*had a lease\n +registration\n +expired\n +lock\n+ +Space .*need.*free/,
    );
    expect(text).toMatch(
      /1 key would be created\.\n.*1 key would be overwritten\.\n.*1 key would be left alone, with the right/,
    );
  });
});
