/** The differences between etcd's minors, one row each. Surprising facts have a source. */
import { compareVersions, type Minor, minorRange, parseMinor } from './versions.ts';

export interface MinorFacts {
  /** Newest patch that this release knows. `npm run releases` moves it. */
  readonly latestPatch: string;
  /** Path prefix of the v3 JSON gateway; null without a v3 API (2.x). */
  readonly gatewayPrefix: '/v3alpha' | '/v3beta' | '/v3' | null;
  /** The API with the clients' data. */
  readonly dataApi: 'v2' | 'v3';
  /** Whether the flag `--strict-reconfig-check` exists (from 2.3 on, default false until 3.1). */
  readonly strictReconfigCheck: boolean;
  /** Whether the flag `--enable-v2` exists (default on up to 3.3, off from 3.4 on; removed in 3.6). */
  readonly enableV2: boolean;
  /** Whether the v2 API is on by default. */
  readonly v2ByDefault: boolean;
  /** Whether the flag `--logger` exists (from 3.4 on). */
  readonly logger: boolean;
  /** Whether arm64 is supported (etcd's supported-platforms page: tier 1 from 3.4 on). */
  readonly arm64: boolean;
  /** Whether learners exist (3.4: CHANGELOG-3.4). */
  readonly learners: boolean;
  /**
   * Whether a member can advertise a name. 2.0 replaces it with an address when it starts, and exits if the name has no
   * record (etcdmain/config.go: resolveUrls).
   */
  readonly keepsAdvertisedName: boolean;
  /** TLS features, measured with real binaries: docs/old-etcd.md, "TLS by etcd minor". */
  readonly tls: TlsFacts;
}

export interface TlsFacts {
  /** How client certificates are required: by the CA file alone (2.0), or by separate flags. */
  readonly clientCertificates: 'ca-file' | 'client-cert-auth';
  /** Minimum protocol version. 2.x has TLS 1.0 in its source and no flag to change it. */
  readonly oldest: '1.0' | '1.2';
  /**
   * Whether replaced certificates are used from the next connection on (3.2: CHANGELOG-3.2), or only after a restart.
   */
  readonly reloads: boolean;
  /** Whether one port can serve TLS and HTTP (cmux, from 3.0 on). 2.x fails because the address is in use. */
  readonly onePort: boolean;
  /** Whether the peer port can reject client certificates: `--peer-cert-allowed-cn` (3.3: CHANGELOG-3.3). */
  readonly peerCommonName: boolean;
  /**
   * Whether the v3 API and its gateway work over TLS. For 3.0 that depends on its build, which must offer HTTP/2. The
   * official releases use Go 1.6, which offers it by default. Newer Go does not (etcd issue 6455) unless etcd enables
   * it, as 3.1 does (pull request 6463).
   */
  readonly v3Api: 'yes' | 'overHttp2Offered' | 'none';
}

const oldTls = { oldest: '1.0', reloads: false, onePort: false, peerCommonName: false, v3Api: 'none' } as const;
const tls20 = { ...oldTls, clientCertificates: 'ca-file' } as const;
const tls21 = { ...oldTls, clientCertificates: 'client-cert-auth' } as const;
const tls30 = { ...tls21, oldest: '1.2', onePort: true, v3Api: 'overHttp2Offered' } as const;
const tls31 = { ...tls30, v3Api: 'yes' } as const;
const tls32 = { ...tls31, reloads: true } as const;
const tls33 = { ...tls32, peerCommonName: true } as const;

const v2 = {
  v2ByDefault: true,
  gatewayPrefix: null,
  dataApi: 'v2',
  enableV2: false,
  logger: false,
  arm64: false,
  learners: false,
  keepsAdvertisedName: true,
  tls: tls21,
} as const;
const v3 = { dataApi: 'v3', strictReconfigCheck: true, keepsAdvertisedName: true } as const;
const upTo33 = { ...v3, v2ByDefault: true, enableV2: true, logger: false, arm64: false, learners: false } as const;
const from34 = {
  ...v3,
  v2ByDefault: false,
  gatewayPrefix: '/v3',
  logger: true,
  arm64: true,
  learners: true,
  tls: tls33,
} as const;

const table: Readonly<Record<Minor, MinorFacts>> = {
  '2.0': { ...v2, latestPatch: '2.0.13', strictReconfigCheck: false, keepsAdvertisedName: false, tls: tls20 },
  '2.1': { ...v2, latestPatch: '2.1.3', strictReconfigCheck: false },
  '2.2': { ...v2, latestPatch: '2.2.5', strictReconfigCheck: false },
  '2.3': { ...v2, latestPatch: '2.3.8', strictReconfigCheck: true },
  '3.0': { ...upTo33, latestPatch: '3.0.17', gatewayPrefix: '/v3alpha', enableV2: false, tls: tls30 },
  '3.1': { ...upTo33, latestPatch: '3.1.20', gatewayPrefix: '/v3alpha', enableV2: false, tls: tls31 },
  '3.2': { ...upTo33, latestPatch: '3.2.32', gatewayPrefix: '/v3alpha', tls: tls32 },
  '3.3': { ...upTo33, latestPatch: '3.3.27', gatewayPrefix: '/v3beta', tls: tls33 },
  '3.4': { ...from34, latestPatch: '3.4.45', enableV2: true },
  '3.5': { ...from34, latestPatch: '3.5.37', enableV2: true },
  '3.6': { ...from34, latestPatch: '3.6.18', enableV2: false },
  '3.7': { ...from34, latestPatch: '3.7.5', enableV2: false },
};

/**
 * Returns the row of a version's minor.
 * @throws RangeError if the minor is unknown
 */
export function getMinorFacts(version: string): MinorFacts {
  const minor = parseMinor(version);
  if (minor === null) throw new RangeError(`etcd ${version} is not a version from ${minorRange}`);
  return table[minor];
}

/** Returns the newest known release of a minor, as X.Y.Z. */
export function latestPatch(minor: Minor): string {
  return table[minor].latestPatch;
}

/**
 * Returns whether a version works with TLS. 2.0.0 panics at the first connection (measured: its keepalive listener
 * expects TCP connections); 2.0.5 and all later tested versions work.
 */
export function servesTls(version: string): boolean {
  return compareVersions(version, firstWithTls) >= 0;
}

/** Returns whether a member serves the v2 API only with `--enable-v2`. */
export function needsV2Flag(version: string): boolean {
  const { enableV2, v2ByDefault } = getMinorFacts(version);
  return enableV2 && !v2ByDefault;
}

/** @param v2Api whether the member has `--enable-v2` */
export function servesV2Api(version: string, v2Api = false): boolean {
  return needsV2Flag(version) ? v2Api : getMinorFacts(version).v2ByDefault;
}

export const firstWithTls = '2.0.5';

/** `/v3alpha`, `/v3beta`, `/v3`, or null for 2.x, which has no v3 API. */
export function gatewayPrefix(version: string): MinorFacts['gatewayPrefix'] {
  return getMinorFacts(version).gatewayPrefix;
}

/**
 * Returns the API that a member currently serves for reads and writes. A 3.0 among 2.3 members has its v3 API off until
 * the cluster version is 3.0 (its gateway returns 503).
 * @param clusterVersion null if the member has not reported it
 */
export function getDataApi(version: string, clusterVersion: string | null): MinorFacts['dataApi'] {
  return clusterVersion?.startsWith('2.') ? 'v2' : getMinorFacts(version).dataApi;
}
