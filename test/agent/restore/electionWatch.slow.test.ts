/** A real etcd whose data has a second voter, which does not exist. */
import { expect, test } from '@jest/globals';
import { peerUrl } from '#model/dns/addresses.ts';
import { readLogState } from '#storage/wal/state.ts';
import { runAlone } from '../../../agent/restore/runAlone.ts';
import { resolveEtcd } from '../../../infra/local/etcd/resolve.ts';
import { eventually } from '../../cluster/support/cluster.ts';
import { currentReleases, started } from '../../etcdVersions.ts';
import { newFolder } from '../../folders.ts';
import { ownAddress } from '../../loopback.ts';
import { memberName, startEtcd } from '../etcdServer.ts';

const versions = started('3.4.15', ...currentReleases);

test.concurrent.each(versions)('etcd %s fails with the reason, and not at its timeout', async (version) => {
  const address = ownAddress(1 + versions.indexOf(version));
  const voters = `--initial-cluster=${memberName}=${peerUrl(address)},lost=${peerUrl(ownAddress(9))}`;
  const { dataDir, kill, stop } = await startEtcd(version, address, newFolder(), [voters]);
  await eventually('the log', async () => readLogState(dataDir)?.commit === 2).finally(kill);
  const running = runAlone(await resolveEtcd(version), { name: memberName, version, dataDir }, 120_000, async () => {});
  await expect(running.finally(stop)).rejects.toThrow('elects no leader');
});
