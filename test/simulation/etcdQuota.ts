/**
 * The quota of the simulated etcd. It only counts while the weather keeps the databases near it: a put that does not fit
 * raises NOSPACE, and all puts are refused until that is disarmed (etcd documentation: Maintenance, "Space quota").
 */
import type { EtcdApi } from './etcdApi.ts';
import type { EtcdDisk } from './etcdDisk.ts';
import { Refused } from './etcdRequests.ts';
import type { Weather } from './weather.ts';

/** The default of `quotaMiB`, which all scenarios have. */
const quotaBytes = 2_048 * 1024 ** 2;
const bytesPerPut = 48;

export interface LimitedApi extends EtcdApi {
  hasAlarm(): boolean;
}

export function withQuota(api: EtcdApi, weather: Weather): LimitedApi {
  let alarms: readonly object[] = [];

  /** @throws Refused */
  function admit({ node }: EtcdDisk, { key, value = '' }: Record<string, unknown>, database: Weather['nearQuota']) {
    const bytes = Buffer.byteLength(`${key}`, 'base64') + Buffer.byteLength(`${value}`, 'base64') + bytesPerPut;
    if (database !== null && bytes > database.freeBytes)
      alarms = [{ memberID: BigInt(`0x${node.data?.memberId ?? 0}`).toString(), alarm: 'NOSPACE' }];
    if (alarms.length > 0) throw new Refused('etcdserver: mvcc: database space exceeded');
    if (database !== null) database.freeBytes -= bytes;
  }

  return {
    ...api,
    hasAlarm: () => alarms.length > 0,
    async call(disk, path, body) {
      // An etcd that runs alone with restored data has a higher quota.
      const database = disk.node.isPrivate ? null : weather.nearQuota;
      if (path === '/kv/put') admit(disk, body, database);
      const answer = await api.call(disk, path, body);
      if (path === '/maintenance/alarm' && body.action === 'DEACTIVATE') alarms = [];
      if (path === '/maintenance/alarm') return { ...answer, alarms };
      const bytes = database === null ? weather.databaseMiB * 1024 ** 2 : quotaBytes - database.freeBytes;
      if (path !== '/maintenance/status' || bytes === 0) return answer;
      const dbSize = String(bytes);
      return { ...answer, dbSize, ...('dbSizeInUse' in answer && { dbSizeInUse: dbSize }) };
    },
  };
}
