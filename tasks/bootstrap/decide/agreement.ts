/** Checks whether the members' reports describe one cluster. Pure. */

export interface FormedMemberReport {
  readonly member: string;
  readonly clusterId: string;
  readonly etcdVersion: string;
  readonly isLeader: boolean;
  /** Names in its member list, sorted. */
  readonly members: readonly string[];
}

export type Agreement =
  | {
      readonly verdict: 'agreed';
      readonly clusterId: string;
      readonly etcdVersion: string;
      readonly members: readonly string[];
      readonly leader: string | null;
    }
  | { readonly verdict: 'disagreed'; readonly reasons: readonly string[] };

/**
 * Compares the cluster ids, versions and member lists of the reports. The lists must contain exactly the reporting
 * members.
 * @param isOptional whether a list may have or lack this name
 * @param mayBeUpgrading whether the versions may differ
 */
export function judgeAgreement(
  reports: readonly FormedMemberReport[],
  isOptional: (name: string) => boolean = () => false,
  mayBeUpgrading = false,
): Agreement {
  const joinRequired = (list: readonly string[]): string =>
    list
      .filter((name) => !isOptional(name))
      .sort()
      .join();
  const names = reports.map(({ member }) => member).sort();
  const reasons = [
    ...listDifferences('cluster id', reports, ({ clusterId }) => clusterId),
    ...(mayBeUpgrading ? [] : listDifferences('etcd version', reports, ({ etcdVersion }) => etcdVersion)),
    ...reports
      .filter(({ members }) => joinRequired(members) !== joinRequired(names))
      .map(
        ({ member, members }) =>
          `the member list of ${member} is ${members.join(', ') || 'empty'}, but the members are ${names.join(', ')}`,
      ),
  ];
  const [first] = reports;
  if (first === undefined) return { verdict: 'disagreed', reasons: ['no member reported'] };
  if (reasons.length > 0) return { verdict: 'disagreed', reasons };
  const { clusterId, etcdVersion } = first;
  // Leadership may move between two reports, so several members or none may report to be the leader.
  const leader = reports.find(({ isLeader }) => isLeader)?.member ?? null;
  return { verdict: 'agreed', clusterId, etcdVersion, members: names, leader };
}

function listDifferences(
  what: string,
  reports: readonly FormedMemberReport[],
  value: (report: FormedMemberReport) => string,
): string[] {
  const distinct = new Set(reports.map(value));
  if (distinct.size <= 1) return [];
  return [
    `the members report different ${what}s: ${reports.map((report) => `${report.member} ${value(report)}`).join(', ')}`,
  ];
}
