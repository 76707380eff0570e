/** Finds the periods of which a restore accepts every second. */
import { gunzipSync } from 'node:zlib';
import pMap from 'p-map';
import { buildTimeline, joinTimelines, type UntimedStretch } from '#model/data/timeline.ts';
import { type ArchivedBackupKey, decodeParts, type LogPartKey } from '#model/formats/archive.ts';
import { healthKeys } from '../../../agent/clients/etcd/etcdClient.ts';
import { parseBackupKeys, parsePartKeys } from '../../../tasks/recovery/decide/archivedState.ts';
import { getDataPrefix } from '../../../tasks/recovery/decide/backupChoice.ts';
import {
  beginSurvey,
  type RestorablePeriod,
  readUntimedStretches,
  splitPeriods,
  type UncertainPart,
} from '../../../tasks/recovery/decide/restorablePeriods.ts';
import { adviseOnDenial } from '../shared/denial.ts';

export interface Restorable {
  readonly periods: readonly RestorablePeriod[];
  /** Number of stretches between them in which clients wrote at unknown times. */
  readonly untimed: number;
  /** Why parts of the log could not be read. Their times are left out. */
  readonly unread: readonly string[];
}

/** Parts that are in memory at the same time. Each has up to 8 MiB. */
const atOnce = 32;

/**
 * Returns the periods that can be restored.
 * @param backupKeys of all objects below `base/`
 * @param logKeys those below `log/`, in their order and in any number of pieces
 * @param get returns an object. It is called only for parts whose keys do not tell enough, such as those of 1.0.
 */
export async function findRestorablePeriods(
  backupKeys: readonly string[],
  logKeys: AsyncIterable<readonly string[]> | Iterable<readonly string[]>,
  get: (key: string) => Promise<Buffer>,
): Promise<Restorable> {
  const backups = listBackupsWithData(backupKeys);
  const survey = beginSurvey(backups);
  for await (const keys of logKeys) for (const part of parsePartKeys(keys)) survey.add(part);
  const { periods, uncertain: uncertainParts } = survey.end();
  const read = async ({ key, first }: LogPartKey) =>
    joinTimelines(decodeParts(gunzipSync(await get(key))).map((part) => buildTimeline(part, first, healthKeys)));
  const unread: string[] = [];
  const readStretches = (uncertain: UncertainPart) =>
    readUntimedStretches(uncertain, read).catch((error: Error) => {
      const why = [error.message, adviseOnDenial(error)].filter(Boolean).join('. ');
      unread.push(`${uncertain.parts[uncertain.position]?.key}: ${why}`);
      return [uncertain];
    });
  const stretches: UntimedStretch[] = (await pMap(uncertainParts, readStretches, { concurrency: atOnce })).flat();
  return { periods: splitPeriods(periods, stretches, backups), untimed: stretches.length - unread.length, unread };
}

function listBackupsWithData(keys: readonly string[]): readonly ArchivedBackupKey[] {
  // The member's name follows the time.
  const prefixes = new Set(keys.map((key) => /^(.*\/[^/Z]*Z-)[^/]*\.tar\.gz$/.exec(key)?.[1]));
  return parseBackupKeys(keys).filter((backup) => prefixes.has(getDataPrefix(backup)));
}
