/** A cluster with a raised `maxRequestBytes` can have keys that exceed the default limit of the etcd that restores them. */
import { Readable } from 'node:stream';
import { expect, test } from '@jest/globals';
import { latestPatch } from '#model/versions/minors.ts';
import { keysOf, putKey } from '../../../agent/clients/etcd/etcdKeys.ts';
import { runAlone } from '../../../agent/restore/runAlone.ts';
import { resolveEtcd } from '../../../infra/local/etcd/resolve.ts';
import { memberName, startEtcd } from '../../agent/etcdServer.ts';
import { newFolder } from '../../folders.ts';
import { onTestFinished } from '../../jest/lifecycle.ts';
import { waitFor } from '../../jest/time.ts';
import { ownAddress } from '../../loopback.ts';

test('the keys after a long one are read, also if it ends a page', async () => {
  const place = { address: ownAddress(1), version: latestPatch('3.6') };
  const { version } = place;
  const { dataDir, kill } = await startEtcd(version, place.address, newFolder(), ['--max-request-bytes=4000000']);
  onTestFinished(kill);
  const keys = Array.from({ length: 101 }, (_, at) => btoa(String(1_000 + at).padEnd(at === 99 ? 3_000_000 : 0)));
  for (const key of keys) await waitFor(() => putKey(place, { key }), { timeout: 60_000, interval: 100 });
  await kill();
  const pages = await runAlone(await resolveEtcd(version), { name: memberName, version, dataDir }, 120_000, (address) =>
    Readable.from(keysOf({ address, version }, { prefix: '' })).toArray(),
  );
  expect(pages.flat().length).toBe(keys.length);
});
