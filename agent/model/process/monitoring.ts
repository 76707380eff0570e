/** The flags with which etcd serves metrics and sends traces. Pure. */
import { compareVersions } from '../versions/versions.ts';

/** Serves `/metrics` and `/health` over plain HTTP. etcd's documentation uses 2381, which is `besidePort` here. */
export const metricsPort = 9379;

export interface Monitoring {
  /** Whether the members listen on `metricsPort`. */
  readonly metrics?: boolean;
  /** The setting `tracing`. */
  readonly tracing?: { readonly address: string; readonly samplesPerMillion: number } | undefined;
}

/** The settings, and the member to which they apply. */
export interface MemberMonitoring extends Monitoring {
  readonly cluster: string;
  readonly instanceId: string;
  readonly address: string;
}

export const monitoringFlag = /^--(listen-metrics-urls=|(experimental-)?(enable-)?distributed-tracing)/;

/** Earlier 3.5 releases may lack the flag for the sampling rate, and etcd exits on an unknown flag. */
const tracesFrom = '3.5.31';

/** Returns the flag for the metrics port, which exists from 3.3 on (CHANGELOG-3.3). */
export function buildMetricsArguments(version: string, address: string): string[] {
  return compareVersions(version, '3.3.0') >= 0 ? [`--listen-metrics-urls=http://${address}:${metricsPort}`] : [];
}

/** Returns the flags that this release has. */
export function monitoringArguments(version: string, member: MemberMonitoring): string[] {
  const { metrics, tracing, address, cluster, instanceId } = member;
  const from = (first: string) => compareVersions(version, first) >= 0;
  const flags = metrics ? buildMetricsArguments(version, address) : [];
  if (tracing === undefined || !from(tracesFrom)) return flags;
  const prefix = from('3.6.0') ? '--' : '--experimental-';
  return [
    ...flags,
    `${prefix}enable-distributed-tracing=true`,
    `${prefix}distributed-tracing-address=${tracing.address}`,
    `${prefix}distributed-tracing-service-name=etcd-${cluster}`,
    `${prefix}distributed-tracing-instance-id=${instanceId}`,
    `${prefix}distributed-tracing-sampling-rate=${tracing.samplesPerMillion}`,
  ];
}
