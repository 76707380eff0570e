/** Limits of EBS for the data volume (EC2 API reference: EbsBlockDevice; EBS user guide: volume types). Pure. */
import type { Knows } from './settingFields.ts';

export interface DataVolume {
  readonly volumeType: 'gp3' | 'io1' | 'io2';
  readonly dataVolumeGiB: number;
  readonly volumeIops?: number | undefined;
  /** MiB/s */
  readonly volumeThroughput?: number | undefined;
}

const limits = {
  gp3: { leastIops: 3_000, mostIops: 80_000, iopsPerGiB: 500, leastGiB: 1 },
  io1: { leastIops: 100, mostIops: 64_000, iopsPerGiB: 50, leastGiB: 4 },
  io2: { leastIops: 100, mostIops: 256_000, iopsPerGiB: 1_000, leastGiB: 4 },
} as const;
const throughput = { least: 125, most: 2_000, perIops: 0.25 } as const;

/** Yields which setting is invalid and what is allowed, as the checks of contradictions.ts do. */
export function* findVolumeProblems(volume: DataVolume, knows: Knows): Generator<string> {
  if (!knows('volumeType', 'dataVolumeGiB', 'volumeIops')) return;
  const { volumeType, dataVolumeGiB, volumeIops, volumeThroughput } = volume;
  const { leastIops, mostIops, iopsPerGiB, leastGiB } = limits[volumeType];
  const most = Math.max(leastIops, Math.min(mostIops, iopsPerGiB * dataVolumeGiB));
  if (dataVolumeGiB < leastGiB)
    yield `dataVolumeGiB is ${dataVolumeGiB}, but volumeType is ${volumeType}; allowed: ${leastGiB} GiB or more`;
  else if (volumeIops === undefined ? volumeType !== 'gp3' : volumeIops < leastIops || volumeIops > most)
    yield `volumeIops is ${volumeIops ?? 'missing'}; allowed with volumeType ${volumeType} and dataVolumeGiB ${dataVolumeGiB}: ${leastIops} to ${most}`;
  if (volumeThroughput === undefined) return;
  const iops = Math.max(volumeIops ?? leastIops, leastIops);
  const mostThroughput = Math.min(throughput.most, Math.floor(iops * throughput.perIops));
  if (volumeType !== 'gp3')
    yield `volumeThroughput is ${volumeThroughput}, but volumeType is ${volumeType}; allowed: none, or volumeType gp3`;
  else if (volumeThroughput < throughput.least || volumeThroughput > mostThroughput)
    yield `volumeThroughput is ${volumeThroughput}; allowed with volumeIops ${iops}: ${throughput.least} to ${mostThroughput}`;
}
