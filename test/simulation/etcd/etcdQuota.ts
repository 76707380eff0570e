/**
 * The quota of the simulated etcd. Keys and their history count against it. A compaction frees pages for later writes,
 * and only a defragmentation shrinks the file. A put that does not fit raises NOSPACE, and all puts are refused until
 * that is disarmed (etcd documentation: Maintenance, "Space quota").
 */
import { mebibyte } from '#model/data/volumeSpace.ts';
import type { Weather } from '../machinery/weather.ts';
import type { EtcdApi } from './etcdApi.ts';
import type { EtcdDisk } from './etcdDisk.ts';
import { Refused } from './etcdRequests.ts';
import { listPuts, measureRevision, type V3Store } from './etcdV3Store.ts';

export interface LimitedApi extends EtcdApi {
  hasAlarm(): boolean;
}

/** Sizes are reported in whole MiB, so that the plans in a transcript do not depend on the time of its few writes. */
const formatSize = (emptyBytes: unknown, bytes: number): string =>
  String(Number(emptyBytes) + bytes - (bytes % mebibyte));

export function withQuota(
  api: EtcdApi,
  store: V3Store,
  disks: ReadonlyMap<string, EtcdDisk>,
  weather: Weather,
): LimitedApi {
  let alarms: readonly { readonly memberID: string; readonly alarm: string }[] = [];

  /** An etcd that runs alone with restored data has a higher quota. */
  const getNearQuota = ({ node }: EtcdDisk): Weather['nearQuota'] => (node.isPrivate ? null : weather.nearQuota);

  function growFiles(): void {
    for (const disk of disks.values()) disk.fileBytes = Math.max(disk.fileBytes, store.usedBytes);
  }

  /** @throws Refused */
  function admit(disk: EtcdDisk, { key, value = '' }: Record<string, unknown>): void {
    const bytes = measureRevision(Buffer.byteLength(`${key}`, 'base64'), `${value}`);
    const nearQuota = getNearQuota(disk);
    if (bytes > (nearQuota?.freeBytes ?? disk.quotaBytes - disk.fileBytes))
      alarms = [{ memberID: BigInt(`0x${disk.node.data?.memberId ?? 0}`).toString(), alarm: 'NOSPACE' }];
    if (alarms.length > 0) throw new Refused('etcdserver: mvcc: database space exceeded');
    if (nearQuota !== null) nearQuota.freeBytes -= bytes;
  }

  /** @param status that of an empty database */
  function addSpace(disk: EtcdDisk, status: { readonly dbSize?: string; readonly dbSizeInUse?: string }): object {
    const nearQuota = getNearQuota(disk);
    const ofWeather = nearQuota === null ? weather.databaseMiB * mebibyte : disk.quotaBytes - nearQuota.freeBytes;
    const dbSize = ofWeather > 0 ? String(ofWeather) : formatSize(status.dbSize, disk.fileBytes);
    // The other fields exist from 3.4 on.
    if (status.dbSizeInUse === undefined) return { ...status, dbSize };
    const dbSizeInUse = ofWeather > 0 ? dbSize : formatSize(status.dbSizeInUse, store.usedBytes);
    const errors = alarms.map(({ memberID, alarm }) => `memberID:${memberID} alarm:${alarm} `);
    return { ...status, dbSize, dbSizeInUse, ...(errors.length > 0 && { errors }) };
  }

  return {
    ...api,
    hasAlarm: () => alarms.length > 0,
    async call(disk, path, body) {
      if (path === '/kv/put') admit(disk, body);
      if (path === '/kv/txn') for (const put of listPuts(body)) admit(disk, put);
      const answer = await api.call(disk, path, body);
      if (path === '/maintenance/defragment') disk.fileBytes = store.usedBytes;
      growFiles();
      if (path === '/maintenance/alarm' && body.action === 'DEACTIVATE') alarms = [];
      if (path === '/maintenance/alarm') return { ...answer, alarms };
      return path === '/maintenance/status' ? addSpace(disk, answer) : answer;
    },
  };
}
