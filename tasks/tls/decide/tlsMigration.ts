/** Plans MigrateToTls from the members' transports, and finds the reasons against it. Pure. */

import type { TransportRecord } from '#model/record/record.ts';
import type { TransportMode } from '#model/record/start.ts';
import type { Wording } from '#model/reports/findings.ts';
import { toStart } from '#model/reports/wayOut.ts';
import { nextTransport } from '#model/security/transport.ts';
import { firstWithTls, servesTls } from '#model/versions/minors.ts';
import { isSupported } from '#model/versions/versions.ts';
import { type ClusterFacts, type MemberSurvey, sortForRestart } from '../../cluster/decide/clusterFacts.ts';
import { linkProblems, operationProblems, type Problems } from '../../cluster/decide/clusterProblems.ts';
import type { CheckedTlsMigration, MigrationPlan } from '../tasks.ts';

/**
 * Returns the transports in their order. All members change before the next one, so members and clients can always
 * connect.
 */
export function listTransportsBetween(from: TransportMode, to: TransportMode): readonly TransportMode[] {
  const next = nextTransport(from, to);
  return next === null ? [] : [next, ...listTransportsBetween(next, to)];
}

/**
 * Returns the transport of all members. It is `both` if they differ, from which every other transport can be reached.
 */
export function findServedTransport(surveys: readonly MemberSurvey[]): TransportMode {
  const [first = 'plain', ...others] = new Set(
    surveys.flatMap(({ survey }) => (survey === null ? [] : [survey.security.transport])),
  );
  return others.length === 0 ? first : 'both';
}

/**
 * Returns the next transport for every member, or null at the target. If members differ, as after a halted or reversed
 * migration, all of them change to `both` first.
 */
export function chooseNextTransport(surveys: readonly MemberSurvey[], to: TransportMode): TransportMode | null {
  const served = findServedTransport(surveys);
  const differ = surveys.some(({ survey }) => survey?.security.transport !== served);
  return differ ? 'both' : nextTransport(served, to);
}

/** Returns a problem if the etcd release of a member does not support TLS. */
function listReleaseProblems({ instanceId, survey }: MemberSurvey): readonly Wording[] {
  const version = survey?.description.etcd.version ?? null;
  if (version === null || !isSupported(version) || servesTls(version)) return [];
  const ways = [toStart(`upgrade to ${firstWithTls} or later first`, 'RollingUpgrade', {}, { to: 'X.Y.Z' })];
  return [{ text: `${instanceId} runs etcd ${version}, which does not support TLS`, member: instanceId, ways }];
}

/** @param to null: the transport stays */
export function migrationProblems(facts: ClusterFacts, to: TransportMode | null = null): Problems {
  const { lasting, passing } = operationProblems(facts, 'reconfigured');
  const hasUsers = facts.surveys.some(({ survey }) => survey?.authEnabled);
  return {
    lasting: [
      ...lasting,
      ...facts.surveys.flatMap(listReleaseProblems),
      ...(to === 'plain' && hasUsers
        ? [
            'authentication is enabled, and agents authenticate with TLS: disable it first (the setting auth, or etcdctl auth disable)',
          ]
        : []),
    ],
    passing: [...passing, ...linkProblems(facts.surveys)],
  };
}

export function buildMigrationPlan(
  { surveys }: Pick<ClusterFacts, 'surveys'>,
  { to }: Pick<CheckedTlsMigration, 'to'>,
  cluster: string,
): MigrationPlan {
  const from = findServedTransport(surveys);
  const first = chooseNextTransport(surveys, to);
  const transports = first === null ? [] : [first, ...listTransportsBetween(first, to)];
  const served = new Map(surveys.map(({ instanceId, survey }) => [instanceId, survey?.security.transport ?? 'plain']));
  const order = sortForRestart(surveys).map(({ member, leads }) => ({
    member,
    leads,
    transport: served.get(member) ?? 'plain',
  }));
  return { cluster, from, to, transports, order, steps: transports.map((transport) => stepTexts[transport]) };
}

const stepTexts: Readonly<Record<TransportMode, string>> = {
  plain: 'Restart every member, one by one, to serve only plain HTTP.',
  both: 'Restart every member, one by one, to serve TLS in addition to plain HTTP. Peers use plain HTTP.',
  tls: 'Restart every member, one by one, to serve only TLS to clients and peers. Members then reject clients without a certificate of the cluster.',
};

export interface MigrationBegun {
  readonly cluster: string;
  readonly execution: string;
  readonly token: number;
  /** ISO 8601 */
  readonly now: string;
  readonly from: TransportMode;
  readonly to: TransportMode;
}

/** Returns the record of a new or resumed migration. */
export function buildBegunMigration(
  before: TransportRecord | null,
  { cluster, execution, token, now, from, to }: MigrationBegun,
): TransportRecord {
  // Clients keep the previous transport until all members serve the next one.
  const settled = before?.settled ?? from;
  const resumes = before !== null && before.endedAt === undefined && before.moving === to;
  return { cluster, item: 'transport', token, execution, settled, moving: to, beganAt: resumes ? before.beganAt : now };
}

/** @param abandoned the members stay as they are, and their transports may differ */
export function buildEndedMigration(record: TransportRecord, endedAt: string, abandoned: boolean): TransportRecord {
  const { moving, ...rest } = record;
  if (abandoned) return { ...record, endedAt };
  return { ...rest, settled: moving ?? record.settled, endedAt };
}
