/** The ways to restore a state, each through the tasks of its state machine. */

import { rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { peerUrl } from '#model/dns/addresses.ts';
import type { DormantRecord } from '#model/record/dormant.ts';
import type { RestorePoint } from '#model/record/recoveryRecord.ts';
import { loadAttempts } from '#model/rules/recovery.ts';
import { describeShortfalls } from '#model/rules/restoredCluster.ts';
import { getDatabasePath, readBucketValues } from '#storage/bbolt/database.ts';
import { decode } from '#storage/protobuf/wire.ts';
import { readLeases } from '#storage/schema/leases.ts';
import { readUsers } from '#storage/schema/users.ts';
import { getMethod } from '../../../../agent/clients/etcd/etcdMethods.ts';
import { runAlone } from '../../../../agent/restore/runAlone.ts';
import { openStored, restoreStored } from '../../../../agent/restore/storedData.ts';
import { resolveEtcd } from '../../../../infra/local/etcd/resolve.ts';
import { getObject, openObject } from '../../../../tasks/aws/objects.ts';
import { handler as clone } from '../../../../tasks/recovery/clones/restoreClone.ts';
import { handler as check } from '../../../../tasks/recovery/cluster/checkRecovered.ts';
import { beginRecovery } from '../../../../tasks/recovery/cluster/members.ts';
import { handler as choose } from '../../../../tasks/recovery/cluster/storeRecoveredData.ts';
import { readKeys } from '../../../../tasks/recovery/keys/keys.ts';
import { handler as plan } from '../../../../tasks/recovery/planning/planRecovery.ts';
import { stubVariable } from '../../../environment.ts';
import { partly } from '../../../partly.ts';
import { execution, held, item, lock, record } from '../../localCluster.ts';
import { type Contents, describeKeys } from './clients.ts';

export interface Restored extends Contents {
  readonly warnings: readonly string[];
}

/** The bucket `key` has each change under its revision of 17 bytes, and a deletion has one byte more. */
function readDatabase(file: string): Contents {
  const newest = new Map<unknown, Record<string, unknown>>();
  for (const { key: revision, value } of readBucketValues(file, 'key')) {
    const kv = decode(getMethod('/kv/range').response.kvs?.of ?? {}, value);
    if (revision.length > 17) newest.delete(kv.key);
    else newest.set(kv.key, kv);
  }
  const leases = readLeases(file).map(({ id }) => String(id));
  return { keys: describeKeys([...newest.values()]), users: [...readUsers(file).keys()].sort(), leases: leases.sort() };
}

/** Loads the chosen data as a new member does. If etcd rejects it, records that as agents do, and returns null. */
export async function startNewMember(): Promise<Restored | null> {
  const dormant = (await item('dormant')) as DormantRecord;
  const version = dormant.data.etcdVersion;
  const member = { name: 'new', version, dataDir: join(tmpdir(), 'new-member') };
  try {
    const content = await openStored(dormant.data, (key) => openObject(key));
    await restoreStored(content, { ...member, clusterId: 'c1', peerUrl: peerUrl('127.0.0.1') });
    await runAlone(await resolveEtcd(version), member, 600_000, async () => {});
    return { ...readDatabase(getDatabasePath(member.dataDir)), warnings: describeShortfalls(dormant) };
  } catch (error) {
    if ((error as Error).name !== 'NotLoaded') throw error;
    await record({ dormant: { ...dormant, notLoaded: loadAttempts } });
    return null;
  } finally {
    rmSync(member.dataDir, { recursive: true, force: true });
  }
}

/** One backup is damaged at most, so the second choice has to load. */
async function startWithChoice(chooseAgain: () => Promise<unknown>): Promise<Restored> {
  const restored = (await startNewMember()) ?? (await chooseAgain().then(startNewMember));
  if (restored === null) throw new Error('the new member has rejected the data twice');
  return restored;
}

export const ways = {
  async keys(to) {
    const { object, warnings = [] } = await readKeys({ execution, request: { prefix: '', to, put: false } });
    return { keys: describeKeys(JSON.parse(String(await getObject(object))).kvs), warnings };
  },

  async snapshot(to) {
    const { object, warnings = [] } = await readKeys({ execution, request: { snapshot: true, to, put: false } });
    const file = join(tmpdir(), 'snapshot.db');
    writeFileSync(file, await getObject(object));
    return { ...readDatabase(file), warnings };
  },

  async recovery(to) {
    const request = { action: 'recover', to, confirm: to && 'etcd', stopped: [], dryRun: false } as const;
    const planned = await plan({ execution, request });
    await record({ lock });
    await beginRecovery({ ...held, plan: planned });
    await choose(held);
    return startWithChoice(() => check({ ...held, report: partly({}) }).then(() => choose(held)));
  },

  /** It takes no revision. */
  async clone(to) {
    stubVariable('RESTORE_FROM', JSON.stringify(to === null ? {} : { to }));
    await clone({ execution });
    return startWithChoice(() => clone({ execution }));
  },
} satisfies Record<string, (to: RestorePoint | null) => Promise<Restored>>;
