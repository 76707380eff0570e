/** Compares restored data with the cluster that must hold it, and with the function that restores it. Pure. */
import { hasSpace } from '#model/data/fragmentation.ts';
import {
  type DataSize,
  mebibyte,
  type RecoveryLimits,
  sizeText,
  spaceToRestore,
  spaceToRun,
  volumeBytes,
  whyVolumeIsTooSmall,
} from '#model/data/volumeSpace.ts';
import type { Finding } from '#model/reports/findings.ts';
import { toIgnore } from './refusalWays.ts';

/** The sizes that a plan shows. */
export interface DataSpace {
  readonly databaseBytes: number;
  readonly quotaBytes: number;
  readonly volumeNeededBytes: number;
  /** Of a new instance, without what its file system takes. */
  readonly volumeBytes: number;
  /** Only if the function has restored the data: an estimate, and what it has. */
  readonly functionMemoryNeededBytes?: number;
  readonly functionMemoryBytes?: number;
}

export function calculateSpace(size: DataSize, { quotaMiB, dataVolumeGiB }: RecoveryLimits): DataSpace {
  return {
    databaseBytes: size.databaseBytes,
    quotaBytes: quotaMiB * mebibyte,
    volumeNeededBytes: spaceToRestore(size),
    volumeBytes: volumeBytes(dataVolumeGiB),
  };
}

/** Returns the sentence of a plan. */
export function describeSpace({ databaseBytes, quotaBytes, volumeNeededBytes, volumeBytes }: DataSpace): string {
  return `The database takes ${sizeText(databaseBytes)} of a quota of ${sizeText(quotaBytes)}. A new member needs ${sizeText(volumeNeededBytes)} of a data volume with ${sizeText(volumeBytes)}.`;
}

/** Returns why the quota is too small; null if it has space. */
function describeQuotaShortage({ databaseBytes: bytes }: DataSize, quotaMiB: number): string | null {
  if (hasSpace({ bytes, quotaBytes: quotaMiB * mebibyte })) return null;
  return `the database has ${sizeText(bytes)}, and quotaMiB is ${quotaMiB}: raise that to ${Math.ceil((1.5 * bytes) / mebibyte)} or more, and deploy`;
}

/**
 * Returns why the members must not be replaced for this data; null if nothing is known against it.
 * @param checked the limits that count. The quota need not: agents start etcd with a higher one if the database needs
 * it
 */
export function findFitRefusal(
  size: DataSize,
  limits: RecoveryLimits,
  checked: readonly SpaceLimit[],
  ignore?: readonly string[],
): Finding | null {
  const isAboveQuota = size.databaseBytes > limits.quotaMiB * mebibyte;
  const shortages = [
    checked.includes('quota') && isAboveQuota ? describeQuotaShortage(size, limits.quotaMiB) : null,
    checked.includes('volume') ? whyVolumeIsTooSmall(size, limits.dataVolumeGiB) : null,
  ].filter((text) => text !== null);
  return shortages.length === 0
    ? null
    : { text: shortages.join('; '), ways: [toIgnore('restore it anyway', ignore, 'space')] };
}

export type SpaceLimit = 'quota' | 'volume';

export function listFitWarnings(size: DataSize, { quotaMiB, dataVolumeGiB }: RecoveryLimits): readonly string[] {
  const quota = describeQuotaShortage(size, quotaMiB);
  const volume = whyVolumeIsTooSmall(size, dataVolumeGiB);
  return [
    ...(quota === null ? [] : [`${quota}. Until then, the members run with a higher quota than the setting`]),
    ...(volume === null ? [] : [`${volume}. Otherwise the revisions may not be raised, and members may not join`]),
  ];
}

/**
 * Returns the size of the largest snapshot file that fits into a storage. etcdutl copies the file, and begins a log.
 */
export function calculateLargestFileBytes(storageBytes: number): number {
  return Math.max(0, Math.floor((storageBytes - spaceToRun(0)) / 2));
}

export const storageRemedy = 'raise recoveryStorageMiB, up to 10240';
