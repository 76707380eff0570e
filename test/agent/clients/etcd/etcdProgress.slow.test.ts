/** etcd's API and the log on its disk report the same progress. */
import { expect, test } from '@jest/globals';
import { describeMissingEntries } from '#model/data/progress.ts';
import { latestPatch } from '#model/versions/minors.ts';
import { readLogState } from '#storage/wal/state.ts';
import { createProgressOfMember, readProgress } from '../../../../agent/clients/etcd/etcdProgress.ts';
import { write } from '../../../../infra/local/rehearse/kv.ts';
import { eventually } from '../../../cluster/support/cluster.ts';
import { newest, started } from '../../../etcdVersions.ts';
import { ownAddress } from '../../../loopback.ts';
import { startEtcd } from '../../etcdServer.ts';

const address = ownAddress(9);

test.each(started('2.3.8', '3.1.20', '3.3.27', latestPatch('3.5'), newest))('of etcd %s', async (version) => {
  await using server = await startEtcd(version, address);
  await eventually('a write', () => write(address, version, 'first', 'x', 1_000).then(() => true));
  const before = await readProgress(address, version);
  for (let index = 0; index < 20; index++) await write(address, version, `key${index}`, 'x');
  const after = await readProgress(address, version);
  expect(await createProgressOfMember(address)(after.memberId)).toMatchObject({ leaderId: after.memberId });
  await server.kill();
  const log = readLogState(server.dataDir);
  expect(after).toEqual({ ...before, commit: expect.any(Number), revision: before.revision && before.revision + 20 });
  expect(after.commit - before.commit).toBeGreaterThanOrEqual(20);
  expect(log).toMatchObject({ memberId: after.memberId, clusterId: after.clusterId, term: after.term });
  expect(describeMissingEntries(log as NonNullable<typeof log>, after)).toBeNull();
  expect(describeMissingEntries({ ...after, lastTerm: after.term, lastIndex: before.commit }, after)).toContain(
    'ends with entry',
  );
});
