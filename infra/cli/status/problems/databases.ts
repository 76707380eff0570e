/** Judges the sizes of the databases across the members. Pure. */
import { describeOversize, isFilledByData, isNearQuota, judgeOversize } from '#model/data/oversize.ts';
import type { DatabaseSize } from '#model/reports/metrics.ts';
import type { Problem } from '#model/reports/problems.ts';
import type { Description } from '../../../../agent/protocol.ts';
import { type StatusFacts, toWarning, type Warning } from '../facts.ts';

/** A member that does not serve can lack data. */
function listCurrentDatabases(agents: readonly Description[]): readonly DatabaseSize[] {
  return agents.flatMap(({ answersReads, database }) => (answersReads && database) || []);
}

/** Describes each member that is near its quota, although another member contradicts its size. */
function describeOversized(agents: readonly Description[]): readonly string[] {
  return agents.flatMap((agent) => {
    const { instanceId, database } = agent;
    const others = listCurrentDatabases(agents.filter((one) => one !== agent));
    const oversize = database && isNearQuota(database) ? judgeOversize(database, others) : null;
    return oversize === null ? [] : describeOversize(instanceId, oversize);
  });
}

/** All members have the same data, so a database near its quota is reported once. */
export function ofDatabases(agents: readonly Description[]): Problem[] {
  const near = agents.flatMap(({ instanceId, database }) =>
    database && isNearQuota(database)
      ? `${Math.round((100 * database.bytes) / database.quotaBytes)} % on ${instanceId}`
      : [],
  );
  if (near.length === 0) return [];
  const text = [`the database is near its quota: ${near.join(', ')}`, ...describeOversized(agents)].join('; ');
  return [{ text, heading: 'database-near-quota' }];
}

/** Describes the alarm NOSPACE, if the leader's agent does not. */
export function describeFullDatabase(agents: readonly Description[]): string {
  const refusal = 'writes are refused: NOSPACE. A database has reached its quota';
  const oversized = describeOversized(agents);
  if (oversized.length > 0) return `${refusal}: ${oversized.join('; ')}`;
  const databases = listCurrentDatabases(agents);
  // One member's size can be that of a stalled snapshot.
  const isOfData = databases.length > 1 && isFilledByData(databases);
  return isOfData ? `${refusal}: delete keys and compact, or raise quotaMiB` : refusal;
}

export function warnOfOversize({ group }: StatusFacts): readonly Warning[] {
  return group.instances.flatMap(({ instanceId, agent }) =>
    agent?.sizeWarning === undefined
      ? []
      : toWarning('member-too-large', { text: agent.sizeWarning, member: instanceId }),
  );
}
