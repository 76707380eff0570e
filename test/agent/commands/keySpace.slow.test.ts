/** RestoreKeys against the quota of a real etcd, while another client writes. */
import { randomBytes } from 'node:crypto';
import { Readable } from 'node:stream';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterEach, beforeEach, describe, expect, test } from '@jest/globals';
import type { PutOptions } from '#model/data/restoredKeys.ts';
import { mebibyte } from '#model/data/volumeSpace.ts';
import { latestPatch } from '#model/versions/minors.ts';
import { requireSuccess } from '../../../agent/clients/etcd/etcdAnswers.ts';
import { callEtcd } from '../../../agent/clients/etcd/etcdCall.ts';
import { createEtcdClient } from '../../../agent/clients/etcd/etcdClient.ts';
import { keysOf, putKey, type StoredKey } from '../../../agent/clients/etcd/etcdKeys.ts';
import { putKeys } from '../../../agent/commands/putKeys.ts';
import { restorePlan } from '../../../infra/cli/restore/view.ts';
import { planText } from '../../../infra/cli/shared/form.ts';
import { isAll } from '../../inAll.ts';
import { testWhere } from '../../jest/lifecycle.ts';
import { waitFor } from '../../jest/time.ts';
import { ownAddress } from '../../loopback.ts';
import { awaitCommit, type EtcdServer, startEtcd } from '../etcdServer.ts';
import { contextWith, type Parts } from './fakeMember.ts';

const address = ownAddress(1);
const quotaBytes = (isAll ? 64 : 8) * mebibyte;
const usualBytes = isAll ? 200_000 : 30_000;
const base64 = (text: string) => Buffer.from(text).toString('base64');

function keysFilling(share: number, valueBytes = usualBytes, prefix = '/app/'): StoredKey[] {
  const value = randomBytes(valueBytes).toString('base64');
  const length = Math.floor((share * quotaBytes) / valueBytes);
  return Array.from({ length }, (_, at) => ({ key: base64(`${prefix}${String(at).padStart(6, '0')}`), value }));
}

describe.each(isAll ? ['3.3.27', latestPatch('3.5'), latestPatch('3.7')] : [latestPatch('3.5')])(
  'etcd %s',
  (version) => {
    const place = { address, version };
    const client = createEtcdClient({ ...place, timeoutMs: 30_000 });
    let server: EtcdServer;
    const start = async (quota: number, folder?: string) => {
      server = await startEtcd(version, address, folder, [`--quota-backend-bytes=${quota}`]);
      await waitFor(() => client.linearizableRead(), { timeout: 60_000, interval: 100 });
    };
    beforeEach(() => start(quotaBytes), 90_000);
    afterEach(() => server.stop());

    async function raiseQuota(mebibytes: number) {
      await server.kill();
      await start(quotaBytes + mebibytes * mebibyte, `${server.dataDir}/..`);
    }
    async function write(keys: readonly StoredKey[]) {
      for (const key of keys) await putKey(place, key);
      // etcd reports the size of its last commit.
      await awaitCommit(server.dataDir, (await client.revision()) ?? 0);
    }
    async function deleteAll() {
      const body = { key: base64('/app/'), range_end: base64('/app0') };
      requireSuccess(await callEtcd({ ...place, path: '/kv/deleterange', body, timeoutMs: 30_000 }), 'delete');
    }
    const count = async () => (await Readable.from(keysOf(place, { prefix: '/app/' })).toArray()).flat().length;
    const fileOf = (keys: readonly StoredKey[]) =>
      Readable.from(['{"kvs":[', ...keys.map((key, at) => `${at ? ',' : ''}\n${JSON.stringify(key)}`), '\n]}\n']);

    /** Returns the result or the error, once it is known that every write of another client has succeeded. */
    async function restore(keys: readonly StoredKey[], options: PutOptions = {}, parts: Parts = {}) {
      let isRunning = true;
      const refused: string[] = [];
      const other = (async () => {
        for (let after = 0; after < 15; after += Number(!isRunning)) {
          await putKey(place, { key: base64('/other'), value: base64('x') }).catch((error) => refused.push(`${error}`));
          await sleep(20);
        }
      })();
      const context = contextWith({ address, download: async () => fileOf(keys), ...parts });
      const result = await putKeys({ object: 'data/keys', ...options }, context).catch((error) => error);
      isRunning = false;
      await other;
      expect([refused, await client.alarms()]).toEqual([[], []]);
      return result;
    }

    test('keys that are right are not written again', async () => {
      const keys = keysFilling(0.6);
      await write(keys);
      expect(await restore(keys)).toMatchObject({ written: 0, unchanged: keys.length });
      const { kvs } = requireSuccess(
        await callEtcd({ ...place, path: '/kv/range', body: { key: keys[0]?.key }, timeoutMs: 30_000 }),
        'range',
      );
      expect(kvs).toMatchObject([{ version: '1' }]);
    });

    test('undoing the deletion of 60 % of the quota says beforehand what it needs, and succeeds with that', async () => {
      const keys = keysFilling(0.6);
      await write(keys);
      await deleteAll();
      const dry = await restore(keys, { dryRun: true });
      expect(dry.space.neededBytes).toBeGreaterThan(0.59 * quotaBytes);
      expect(dry.space.freeBytes).toBeLessThan(0.4 * quotaBytes);
      expect(
        planText(restorePlan({ object: '', keys: 1, at: '', put: dry }, { cluster: '', input: {}, typed: String }, 0)),
      ).toMatch(/need [\d.]+ MiB.* has [\d.]+ MiB free.*Raise quotaMiB/s);
      const refusal = await restore(keys);
      expect([refusal.name, await count()]).toEqual(['PreflightFailed', 0]);
      await raiseQuota(Math.ceil(Number(/Raise quotaMiB by ([\d.]+) MiB/.exec(refusal.message)?.[1])));
      expect(await restore(keys)).toMatchObject({ written: keys.length });
      expect(await count()).toBe(keys.length);
    }, 60_000);

    test.each(isAll ? [2_100, usualBytes, 1_400_000] : [usualBytes])(
      'a forced restore of values of %i bytes stops in time, says how far it came, and can be repeated',
      async (valueBytes) => {
        const keys = keysFilling(1.1, valueBytes);
        const { message } = await restore(keys, { ignore: ['space'] });
        const written = await count();
        expect(written).toBeGreaterThan(keys.length / 4);
        expect(message).toMatch(new RegExp(`^${written} of ${keys.length} keys were written.*quotaMiB`));
        await raiseQuota(96);
        expect(await restore(keys)).toMatchObject({ written: keys.length - written, unchanged: written });
      },
      // The smallest values are 35,000 keys.
      600_000,
    );

    test('a forced restore names a value for which the space is short, and writes the keys after it', async () => {
      await write(keysFilling(1 - (5 * mebibyte) / quotaBytes, usualBytes, '/import/'));
      const large = { key: base64('/app/'), value: randomBytes(1_400_000).toString('base64') };
      const { message } = await restore([large, ...keysFilling(0.01, 1_000).slice(0, 5)], { ignore: ['space'] });
      expect([await count(), message]).toEqual([5, expect.stringMatching(/^5 of 6 keys.* \/app\/.*quotaMiB/)]);
    }, 60_000);

    test('it stops if another client takes the space after the comparison', async () => {
      const keys = keysFilling(0.6);
      let downloads = 0;
      const download = async () => {
        if (++downloads === 2) await write(keysFilling(0.6, usualBytes, '/import/'));
        return fileOf(keys);
      };
      const { message } = await restore(keys, {}, { download });
      expect(message).toMatch(new RegExp(`^${await count()} of ${keys.length} keys were written`));
    }, 60_000);

    test('a few keys are restored in a database near its quota', async () => {
      await write(keysFilling(0.85, usualBytes, '/import/'));
      expect(await restore(keysFilling(0.001, 1_000).slice(0, 3))).toMatchObject({ written: 3 });
    });

    testWhere(version >= '3.4')(
      'compacted history counts as free',
      async () => {
        const keys = keysFilling(0.6);
        await write(keys);
        await deleteAll();
        await client.compact((await client.revision()) ?? 0);
        await waitFor(
          async () => {
            await putKey(place, { key: base64('/other') });
            expect((await client.database())?.inUseBytes).toBeLessThan(mebibyte);
          },
          { timeout: 10_000 },
        );
        expect(await restore(keys)).toMatchObject({ written: keys.length });
      },
      60_000,
    );

    test('the nearly full volume of another member refuses the keys', async () => {
      // The helper names etcd's member differently from the agent's instance.
      const record = {
        readPresence: async () => ({ at: new Date().toISOString(), unreachable: [], freeBytes: quotaBytes / 2 }),
      };
      const { name, message } = await restore(keysFilling(0.3), {}, { record });
      expect([name, await count()]).toEqual(['PreflightFailed', 0]);
      expect(message).toContain('the data volume of i-0123456789abcdef0');
    });
  },
);
