/** Backups of a real etcd: the last one of a deleted cluster, and the daily one after a failure. */
import { mkdirSync } from 'node:fs';
import { afterAll, beforeAll, expect, jest, test } from '@jest/globals';
import type { BackupRecord } from '#model/data/backups.ts';
import { latestPatch } from '#model/versions/minors.ts';
import { createEtcdClient } from '../../../../agent/clients/etcd/etcdClient.ts';
import { createBackups } from '../../../../agent/duties/archive/backups.ts';
import type { Backups } from '../../../../agent/duties/runtime/services/backups.ts';
import { layoutBelow } from '../../../../agent/host/layout.ts';
import { write } from '../../../../infra/local/rehearse/kv.ts';
import { eventually } from '../../../cluster/support/cluster.ts';
import { newFolder } from '../../../folders.ts';
import { ownAddress } from '../../../loopback.ts';
import { partly } from '../../../partly.ts';
import { type EtcdServer, startEtcd } from '../../etcdServer.ts';
import { contextWith } from '../context.ts';

const version = latestPatch('3.5');
const folder = newFolder();
let server: EtcdServer;
beforeAll(async () => {
  server = await startEtcd(version, ownAddress(1));
  await eventually('a write', () => write(server.address, version, 'key', 'x', 1_000).then(() => true));
});
afterAll(async () => {
  await server?.stop();
});

/** @param upload called with the number of the attempt */
async function deletion(
  address: string,
  before: object | null,
  upload: (attempt: number) => void,
  bootstrap: object = { createdAt: '2026-01-01T00:00:00Z' },
  work = (backups: Backups) => backups.makeLastBackup(),
) {
  const layout = { ...layoutBelow(folder), dataDir: server.dataDir };
  mkdirSync(layout.dataVolume, { recursive: true });
  let backup = before as BackupRecord | null;
  let [attempts, skippedMs] = [0, 0];
  const audit = jest.fn(async () => {});
  const record = {
    audit,
    backup: async () => backup,
    'backup-request': async () => null,
    archive: async () => null,
    settings: async () => null,
    agreements: async () => null,
    data: async () => null,
    lock: async () => null,
    bootstrap: async () => ({ clusterToken: 'token', ...bootstrap }),
    async replaceBackup(from: BackupRecord | null, to: object) {
      if (from?.token !== backup?.token) return false;
      backup = partly<BackupRecord>({ ...to, token: (from?.token ?? 0) + 1 });
      return true;
    },
  };
  const isUp = address === server.address;
  const backups = createBackups(
    contextWith({
      identity: { instanceId: 'i-1', address, cluster: 'etcd' },
      layout,
      record,
      async uploadData(key: string, content: AsyncIterable<Buffer>) {
        upload(++attempts);
        let bytes = 0;
        for await (const chunk of content) bytes += chunk.length;
        return { bytes, sha256: key };
      },
      observe: async () => ({
        status: { leaderId: isUp ? 'a' : null, readAndWrite: { ok: isUp }, learner: false, alarms: [] },
      }),
      clock: {
        preciseMs: () => Date.now() + skippedMs + Math.random(),
        sleep: async (ms: number) => (skippedMs += 10 * ms),
      },
    }),
  );
  await work(backups);
  return { attempts, backup, audit };
}

test('it is made again after S3 refused it', async () => {
  const { attempts, backup, audit } = await deletion(server.address, null, (attempt) => {
    if (attempt === 1) throw new Error('SlowDown');
  });
  // The data twice, then its description.
  expect(attempts).toBe(3);
  expect(backup?.last).toMatchObject({
    member: 'i-1',
    revision: await createEtcdClient({ address: server.address, version, timeoutMs: 5_000 }).revision(),
    key: expect.stringMatching(/^base\/token\/without-log\/.*-i-1\.tar\.gz$/),
  });
  expect(audit).not.toHaveBeenCalled();
});

test('a member whose etcd is down leaves the backup to the others', async () => {
  const { attempts, backup } = await deletion(ownAddress(2), null, () => {});
  expect({ attempts, backup }).toEqual({ attempts: 0, backup: null });
});

test('a last backup that keeps failing is reported with its cause', async () => {
  const refused = deletion(server.address, null, () => {
    throw new Error('AccessDenied');
  });
  await expect(refused).rejects.toThrow('AccessDenied');
});

test('after a failure, a member leaves the daily backup to the others for ten minutes', async () => {
  const refuse = () => {
    throw new Error('SlowDown');
  };
  const { attempts } = await deletion(server.address, null, refuse, undefined, async (backups) => {
    await expect(backups.round()).rejects.toThrow('SlowDown');
    await backups.round();
  });
  expect(attempts).toBe(1);
});
