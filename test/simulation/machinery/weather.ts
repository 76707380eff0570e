/** The current faults. */
import type { Life } from './life.ts';

export type Service = 'ec2' | 'autoscaling' | 'dynamodb';

export interface ServiceWeather {
  error: number;
  throttle: number;
  /** No response, and the request had no effect. */
  drop: number;
  /** The request took effect, but its response is lost. */
  lose: number;
  /** The response is stale by at most `staleMs`. */
  stale: number;
  /** A list lacks one of its entries. */
  partial: number;
}

export const sicknesses = [
  'stalledDisk',
  'crawlingDisk',
  'stopped',
  'deadlock',
  'hashing',
  'delay',
  'packetLoss',
  'noDescriptors',
] as const;
/** `overload` follows a client, so only control/clients.ts causes it. */
export type Sickness = (typeof sicknesses)[number] | 'overload';

export interface Weather {
  readonly services: Readonly<Record<Service, ServiceWeather>>;
  /** Instance ids that do not reach AWS. */
  readonly cutFromAws: Set<string>;
  /** Sides of a network partition by address; all others are on side 0. */
  readonly sides: Map<string, number>;
  /** Returns the link of the local AWS from one address to the peer port of another; undefined if either has no links. */
  peerLink: (from: string, to: string) => { readonly delayMs: number; readonly cut: boolean } | undefined;
  /** Returns whether the deployed security groups let one address connect to a TCP port of another address. */
  admits: (from: string, to: string, port: number) => boolean;
  /** A live instance that EC2 and Auto Scaling both deny, for less time than a confirmation takes. */
  denied: string | null;
  mayDenyAtMs: number;
  /** How far an instance's clock is ahead in milliseconds, by instance id. */
  readonly clockAheadMs: Map<string, number>;
  /** Folders of the volumes that have no space left. */
  readonly fullVolumes: Set<string>;
  /** Free bytes of the volumes that have little space left, by folder. */
  readonly nearlyFullVolumes: Map<string, number>;
  /** What all databases have left of their quota; null: they are nearly empty. */
  nearQuota: { freeBytes: number } | null;
  /** The folders on which a volume is mounted. */
  readonly mounts: Map<string, 'works' | 'fails'>;
  /** Ids of the instances whose data volume is slow. */
  readonly slowDisks: Set<string>;
  /** By address. sickness.ts sets them. */
  readonly sickMembers: Map<string, Sickness>;
  /** Ids of the instances on which etcd fails at each start, whatever its data. `ID with X.Y.Z`: only that release. */
  readonly failingStarts: Set<string>;
  /** Reads that the members reject or do not answer, while they serve their other clients. */
  readonly failingReads: Set<{ readonly path: RegExp; readonly how: 'denied' | 'late' }>;
  /** The next agent that changes the membership crashes at this point. */
  crash: 'beforeChange' | 'afterChange' | 'afterAnswer' | null;
  crashLife: (life: Life) => void;
  /** The size that each database seems to have (largeDatabase.ts); 0: its real one. */
  databaseMiB: number;
  /** How long the hash of such a file takes; 0: as its size suggests. */
  fileHashMs: number;
  /** Factor for the time that a new member needs to catch up. */
  slowness: number;
}

export const staleMs = 8_000;
/** Duration of an fsync on a slow disk. */
export const slowSyncMs = 512;
/** On one that lets health checks time out. */
export const crawlingSyncMs = 2_048;
/** How long a read or a write waits at a member that its clients overload: longer than every health check. */
export const overloadMs = 6_000;
/** In each direction of a slow network, and Linux's shortest timeout before a lost packet is sent again. */
export const delayMs = 200;

export function clear(): ServiceWeather {
  return { error: 0, throttle: 0, drop: 0, lose: 0, stale: 0, partial: 0 };
}

export function createWeather(): Weather {
  return {
    services: { ec2: clear(), autoscaling: clear(), dynamodb: clear() },
    cutFromAws: new Set(),
    sides: new Map(),
    peerLink: () => undefined,
    admits: () => true,
    denied: null,
    mayDenyAtMs: 0,
    clockAheadMs: new Map(),
    fullVolumes: new Set(),
    nearlyFullVolumes: new Map(),
    nearQuota: null,
    mounts: new Map(),
    slowDisks: new Set(),
    sickMembers: new Map(),
    failingStarts: new Set(),
    failingReads: new Set(),
    crash: null,
    crashLife: () => {},
    databaseMiB: 0,
    fileHashMs: 0,
    slowness: 1,
  };
}

export function clearUp(weather: Weather): void {
  for (const service of Object.values(weather.services)) Object.assign(service, clear());
  weather.cutFromAws.clear();
  weather.sides.clear();
  weather.crash = null;
  weather.denied = null;
  weather.slowness = 1;
}
