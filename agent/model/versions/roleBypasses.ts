/** The releases of etcd in which a client can get more than its roles allow. Pure. */
import { getMinorFacts } from './minors.ts';
import { compareVersions, isOlderMinor } from './versions.ts';

export interface RoleBypass {
  /** What a client can do, for a message. */
  readonly fault: string;
  /** X.Y.Z of the next release without it. */
  readonly fixedIn: string;
}

/** `fixes` has the first sound release of each minor that got one, in ascending order. Later minors never had the fault. */
const bypasses = [
  // CHANGELOG-3.4 to 3.6: nested transactions (CVE-2026-33343), and then PrevKv and leases of their puts.
  { fault: 'transactions can bypass roles', fixes: ['3.4.44', '3.5.30', '3.6.11'] },
  // CHANGELOG-3.5 to 3.7: GHSA-xg4h-6gfc-h4m8. 3.4 has the same code in v3rpc/watch.go, and no fix.
  { fault: 'a watch can read keys after a permitted one', fixes: ['3.5.33', '3.6.14', '3.7.1'] },
  // A Range whose `range_end` is present and empty: auth checks one key, and the store reads all from there on
  // (`mkGteRange`; github.com/etcd-io/etcd/compare/v3.6.17...v3.6.18). 3.0 to 3.4.45 have such code, and no fix.
  { fault: 'a range request can read keys after a permitted one', fixes: ['3.5.37', '3.6.18', '3.7.5'] },
] as const;

/** @param version X.Y.Z */
export function listRoleBypasses(version: string): readonly RoleBypass[] {
  if (getMinorFacts(version).dataApi === 'v2') return [];
  return bypasses.flatMap(({ fault, fixes }) => {
    const fixedIn = fixes.find((fix) => !isOlderMinor(fix, version));
    return fixedIn !== undefined && compareVersions(version, fixedIn) < 0 ? [{ fault, fixedIn }] : [];
  });
}
