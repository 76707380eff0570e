/** A snapshot file of each minor ends in a cluster that serves, or is refused with the cause. */
import { join } from 'node:path';
import { describe, expect, test } from '@jest/globals';
import { peerUrl } from '#model/dns/addresses.ts';
import { latestPatch } from '#model/versions/minors.ts';
import { isOlderMinor } from '#model/versions/versions.ts';
import { importSnapshot } from '../../../tasks/recovery/restoring/importSnapshot.ts';
import { convertCopyToStoredData } from '../../../tasks/recovery/restoring/recoveredData.ts';
import { memberName } from '../../agent/etcdServer.ts';
import { eventually } from '../../cluster/support/cluster.ts';
import { ladder } from '../../etcdVersions.ts';
import { newFolder } from '../../folders.ts';
import { testWhere } from '../../jest/lifecycle.ts';
import { ownAddress } from '../../loopback.ts';
import { bucket, put, useLocalArchive } from './localArchive.ts';
import { amendedBy } from './refusals.ts';
import {
  asRoot,
  filledEtcd,
  linkRelease,
  type RunningEtcd,
  runningEtcd,
  snapshotOf,
  startedWith,
} from './snapshotSource.ts';

const releases = join(useLocalArchive(), 'etcd-releases');
const versions = ladder.filter((version) => !isOlderMinor(version, '3.2.0'));

/** Returns the file of an etcd with leases and, from 3.4 on, a learner. */
async function fileOf(version: string, alarms: Readonly<Record<string, string>>, hasAuth: boolean): Promise<Buffer> {
  const source = await filledEtcd(version);
  const learner = ['member', 'add', 'learner', '--learner', `--peer-urls=${peerUrl(ownAddress(4))}`];
  if (!isOlderMinor(version, '3.4.0')) await eventually('a learner', () => source.etcdctl(...learner), 60_000);
  if (hasAuth)
    for (const command of ['user add root:secret', 'role add root', 'user grant-role root root'])
      await source.etcdctl(...command.split(' '));
  for (const [alarm, member] of Object.entries(alarms)) await source.raise(alarm, member);
  if (hasAuth) await source.etcdctl('auth', 'enable');
  const file = await snapshotOf(source, ...(hasAuth ? [asRoot] : []));
  await source.kill();
  return file;
}

async function restored(file: Buffer, version: string, acceptCorrupt = false) {
  await linkRelease(releases, version);
  const url = `s3://${bucket}/${await put('snapshots/etcd.db', file)}`;
  const { data, contents } = await importSnapshot(url, { version, isSecure: true, acceptCorrupt }, 'data/file.tar.gz');
  return { ...(await startedWith(convertCopyToStoredData(data))), named: contents.alarms };
}

/** The first member is the only one, and a second one gets its data. */
async function joined(first: RunningEtcd, version: string, ...options: string[]): Promise<RunningEtcd> {
  const [one, other] = [peerUrl(first.address), peerUrl(ownAddress(3))];
  expect((await first.etcdctl(...options, 'member', 'list')).split('\n')).toHaveLength(1);
  const add = [...options, 'member', 'add', 'second', `--peer-urls=${other}`, '--write-out=json'];
  await eventually('a second member', () => first.etcdctl(...add), 60_000);
  const flags = ['--name=second', `--initial-cluster=${memberName}=${one},second=${other}`];
  return runningEtcd(version, newFolder(), ownAddress(3), [...flags, '--initial-cluster-state=existing']);
}

describe.each(versions)('a file of etcd %s', (version) => {
  const knowsCorrupt = !isOlderMinor(version, '3.3.0');

  testWhere(!knowsCorrupt)(
    'with auth and NOSPACE serves once that is disarmed',
    async () => {
      const etcd = await restored(await fileOf(version, { NOSPACE: '4660' }, true), version);
      expect([etcd.named, etcd.shortfalls]).toEqual([['NOSPACE'], []]);
      await etcd.etcdctl(asRoot, 'alarm', 'disarm');
      await expect(etcd.etcdctl('put', '/new', 'red')).rejects.toThrow('user name is empty');
      await etcd.etcdctl(asRoot, 'put', '/new', 'red');
      expect(await etcd.keys(asRoot)).toEqual(['/color', '/new', '/session']);
    },
    600_000,
  );

  testWhere(knowsCorrupt)(
    'with CORRUPT of an old member and auth is refused, and serves if that is accepted',
    async () => {
      const file = await fileOf(version, { CORRUPT: '4660' }, true);
      await expect(restored(file, version)).rejects.toMatchObject({
        ...amendedBy({ acceptCorrupt: true }),
        message: expect.stringContaining('marked the data as corrupt'),
      });
      const etcd = await restored(file, version, true);
      expect([etcd.named, etcd.shortfalls, await etcd.alarms(asRoot)]).toEqual([['CORRUPT'], [], []]);
      await expect(etcd.etcdctl('put', '/new', 'red')).rejects.toThrow('user name is empty');
      await etcd.etcdctl(asRoot, 'put', '/new', 'red');
      expect(await etcd.keys(asRoot)).toEqual(['/color', '/new', '/session']);
    },
    600_000,
  );

  testWhere(knowsCorrupt)(
    'with both alarms keeps NOSPACE on all members, until it is disarmed',
    async () => {
      const first = await restored(await fileOf(version, { NOSPACE: '4660', CORRUPT: '0' }, false), version, true);
      expect([first.named, first.shortfalls, await first.alarms()]).toEqual([['CORRUPT', 'NOSPACE'], [], ['NOSPACE']]);
      const second = await joined(first, version);
      for (const etcd of [first, second])
        await expect(etcd.etcdctl('put', '/refused', 'red')).rejects.toThrow('database space exceeded');
      await first.etcdctl('alarm', 'disarm');
      await second.etcdctl('put', '/new', 'red');
      for (const etcd of [first, second]) expect(await etcd.keys()).toEqual(['/color', '/new', '/session']);
    },
    600_000,
  );

  const next = versions[versions.indexOf(version) + 1];
  testWhere(next)(
    `with NOSPACE serves with etcd ${next}`,
    async () => {
      const etcd = await restored(await fileOf(version, { NOSPACE: '0' }, false), next ?? '');
      expect([etcd.named, etcd.shortfalls, await etcd.alarms()]).toEqual([['NOSPACE'], [], ['NOSPACE']]);
      await etcd.etcdctl('alarm', 'disarm');
      await etcd.etcdctl('put', '/new', 'red');
      expect(await etcd.keys()).toEqual(['/color', '/new', '/session']);
    },
    600_000,
  );
});

test('a file of etcd 3.2 serves with 3.5, three minors later', async () => {
  const etcd = await restored(await fileOf('3.2.32', {}, false), latestPatch('3.5'));
  await etcd.etcdctl('put', '/new', 'red');
  expect(await etcd.keys()).toEqual(['/color', '/new', '/session']);
}, 600_000);

test('a file of a later minor is refused', async () => {
  const restoring = restored(await fileOf(latestPatch('3.6'), {}, false), latestPatch('3.5'));
  await expect(restoring).rejects.toThrow(new RegExp(`it is of etcd 3.6, and the cluster has ${latestPatch('3.5')}`));
}, 600_000);
