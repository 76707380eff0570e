/** Limits of EBS for the data volume (EC2 API reference: EbsBlockDevice; EBS user guide: volume types). Pure. */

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

/** Returns which setting is invalid and what is allowed, or null. */
export function volumeProblem({ volumeType, dataVolumeGiB, volumeIops, volumeThroughput }: DataVolume): string | null {
  const { leastIops, mostIops, iopsPerGiB, leastGiB } = limits[volumeType];
  const volume = `a volume of type ${volumeType} with ${dataVolumeGiB} GiB`;
  if (dataVolumeGiB < leastGiB)
    return `dataVolumeGiB is ${dataVolumeGiB}, but volumeType is ${volumeType}; allowed: ${leastGiB} GiB or more`;
  const most = Math.max(leastIops, Math.min(mostIops, iopsPerGiB * dataVolumeGiB));
  if (volumeIops === undefined ? volumeType !== 'gp3' : volumeIops < leastIops || volumeIops > most)
    return `volumeIops is ${volumeIops ?? 'missing'}; allowed for ${volume}: ${leastIops} to ${most}`;
  if (volumeThroughput === undefined) return null;
  if (volumeType !== 'gp3')
    return `volumeThroughput is ${volumeThroughput}, but volumeType is ${volumeType}; allowed: none, or volumeType gp3`;
  const iops = volumeIops ?? leastIops;
  const mostThroughput = Math.min(throughput.most, Math.floor(iops * throughput.perIops));
  return volumeThroughput >= throughput.least && volumeThroughput <= mostThroughput
    ? null
    : `volumeThroughput is ${volumeThroughput}; allowed with ${iops} IOPS: ${throughput.least} to ${mostThroughput}`;
}
