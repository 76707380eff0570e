/** The alarms for the memory, the volumes and the network of the instances. */
import { mebibyte } from '#model/data/volumeSpace.ts';
import type { Row } from './alarmRow.ts';
import { agentMetric } from './metrics.ts';
import { fillWhileAgentsReport } from './missingData.ts';

/**
 * Returns the threshold for a latency above the beginning of a bucket in etcd's histogram. The metric is the bucket's
 * end, which is twice that.
 */
const endOfBucketFrom = (ms: number): number => 2 * ms;

export function instanceAlarmRows(cluster: string): readonly Row[] {
  return [
    {
      id: 'MemoryLow',
      problem: 'an instance has used 90 % of its memory for 3 minutes',
      metric: agentMetric(cluster, 'MemoryUsed', 'Maximum'),
      threshold: 90,
      periods: 3,
    },
    {
      id: 'DataVolumeLow',
      problem: 'a data volume has had less free space than its member needs for 5 minutes',
      metric: agentMetric(cluster, 'DataVolumeSpare', 'Minimum'),
      is: 'below',
      threshold: 0,
      periods: 5,
    },
    {
      id: 'RootVolumeLow',
      // Early, because SSM Agent fails on a full volume (aws/amazon-ssm-agent issues 90 and 225), and `status` with it.
      problem: 'a root volume has had less than 512 MiB free for 5 minutes',
      metric: agentMetric(cluster, 'RootVolumeFree', 'Minimum'),
      is: 'below',
      threshold: 512 * mebibyte,
      periods: 5,
    },
    {
      id: 'DiskSlow',
      problem: "fsync of a member's disk has taken more than 128 ms (p99) for 5 minutes",
      metric: agentMetric(cluster, 'FsyncTime', 'Maximum'),
      threshold: endOfBucketFrom(128),
      periods: 5,
    },
    {
      id: 'CommitSlow',
      problem: "a commit of a member's database has taken more than 256 ms (p99) for 10 minutes",
      metric: agentMetric(cluster, 'CommitTime', 'Maximum'),
      threshold: endOfBucketFrom(256),
      periods: 10,
    },
    {
      id: 'PeersSlow',
      // Regions may be 200 ms apart.
      problem: 'the round trip between two members has taken more than 409 ms (p99) for 10 minutes',
      metric: fillWhileAgentsReport(cluster, agentMetric(cluster, 'PeerRoundTripTime', 'Maximum'), 0),
      threshold: endOfBucketFrom(409),
      periods: 10,
    },
  ];
}
