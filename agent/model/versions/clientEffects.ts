/** Changes of etcd that break some clients while the cluster is healthy. A plan warns of them, and never refuses. Pure. */
import { compareVersions } from './versions.ts';

export interface ClientEffect {
  /** The releases that have it: from the first one on, and before the second one. */
  readonly ranges: readonly (readonly [from: string, before?: string])[];
  readonly needsAuth?: true;
  readonly effect: string;
  readonly source: string;
}

/** The guide to 3.5 also says that /v3beta is removed, but 3.5 to 3.7 still serve it (server/embed/serve.go). */
export const clientEffects: readonly ClientEffect[] = [
  {
    ranges: [['3.2.0']],
    effect: 'LeaseTimeToLive returns a TTL of -1 for an unknown lease, and no error',
    source: 'etcd Documentation upgrade_3_2',
  },
  {
    ranges: [['3.4.0']],
    effect: 'the HTTP gateway no longer serves /v3alpha, so its clients must use /v3',
    source: 'etcd CHANGELOG-3.4; Patroni issue 3279',
  },
  {
    ranges: [['3.5.0']],
    effect: 'several metrics etcd_debugging_mvcc_* are gone, so dashboards must use etcd_mvcc_*',
    source: 'etcd Documentation upgrade_3_5',
  },
  {
    ranges: [['3.4.38', '3.5.0'], ['3.5.24', '3.6.0'], ['3.6.6']],
    effect: 'a watch with a negative start revision is cancelled',
    source: 'etcd pull request 20707',
  },
  {
    ranges: [['3.4.26', '3.5.0'], ['3.5.9']],
    needsAuth: true,
    effect: "with auth on, LeaseTimeToLive lists a lease's keys only for a user that may read them all",
    source: 'etcd pull request 15815',
  },
  {
    ranges: [['3.4.42', '3.5.0'], ['3.5.28', '3.6.0'], ['3.6.9']],
    needsAuth: true,
    effect:
      "with auth on, LeaseKeepAlive needs write access to the lease's keys, LeaseLeases read access to the keys of all leases, and LeaseTimeToLive a user",
    source: 'etcd CVE-2026-33413',
  },
  {
    ranges: [['3.4.42', '3.5.0'], ['3.5.28', '3.6.0'], ['3.6.9']],
    needsAuth: true,
    effect: 'with auth on, a nested transaction needs access to its keys',
    source: 'etcd CVE-2026-33343',
  },
  {
    ranges: [['3.4.42', '3.5.0'], ['3.5.28', '3.6.0'], ['3.6.9']],
    needsAuth: true,
    effect: 'with auth on, MemberList and LeaseKeepAlive need a user, which breaks Patroni before 4.1.1',
    source: 'Patroni issues 3573 and 3580',
  },
  {
    ranges: [
      ['3.4.42', '3.4.43'],
      ['3.5.28', '3.5.29'],
      ['3.6.9', '3.6.10'],
    ],
    needsAuth: true,
    effect: 'with auth on, only the role root may list the members and the alarms',
    source: 'etcd issues 21516 and 21538',
  },
  {
    ranges: [
      ['3.5.28', '3.5.32'],
      ['3.6.0', '3.6.12'],
    ],
    needsAuth: true,
    effect: 'with auth on, only the role root may call Status, which Kubernetes and health checks use',
    source: 'etcd issues 21466 and 21663',
  },
  {
    ranges: [['3.6.0']],
    effect: 'errors of the HTTP gateway lack the field "error", which Patroni before 4.1.1 reads',
    source: 'Patroni issue 3525',
  },
  {
    ranges: [['3.6.0']],
    effect: 'errors in a stream of the HTTP gateway have the field "code" instead of "grpc_code" and "http_code"',
    source: 'measured with 3.5.37 and 3.6.18',
  },
  {
    ranges: [['3.6.0']],
    effect: 'a range with an undefined sort order is rejected, and so is JSON that has a field twice',
    source: 'etcd commit 15568f4c00; measured with 3.5.37 and 3.6.18',
  },
  {
    ranges: [['3.6.0']],
    effect: 'the v2 API is gone, and the peer port serves no clients',
    source: 'etcd Documentation upgrade_3_6; CHANGELOG-3.6',
  },
  {
    ranges: [['3.7.0']],
    effect: 'a range with keys_only returns the lease 0 for every key, unless it sorts by value',
    source: 'etcd issue 22209',
  },
];

/**
 * Returns a warning for each effect that the clients do not have yet.
 * @param releases those on the way, in their order
 * @param mayHaveAuth false only if auth is known to be off
 */
export function warnOfClientEffects(
  running: string,
  releases: readonly string[],
  mayHaveAuth: boolean,
): readonly string[] {
  return clientEffects.flatMap(({ ranges, needsAuth, effect, source }) => {
    const isAffected = (release: string) =>
      ranges.some(
        ([from, before]) =>
          compareVersions(release, from) >= 0 && (before === undefined || compareVersions(release, before) < 0),
      );
    const first = releases.find(isAffected);
    if (first === undefined || isAffected(running) || (needsAuth && !mayHaveAuth)) return [];
    return `check your clients for etcd ${first}: ${effect} (${source})`;
  });
}
