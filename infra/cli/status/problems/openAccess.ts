/** Finds access that was taken back, and that a client can still use. Pure. */
import type { Problem } from '#model/reports/problems.ts';
import { summarizeNames } from '#model/reports/shortTexts.ts';
import { quoteText } from '#model/reports/usersText.ts';
import { whyRevocationIsIgnored } from '#model/security/revocations.ts';
import { nothingTakenBack, type TakenBack } from '#model/security/takenBack.ts';
import type { Description } from '../../../../agent/protocol.ts';
import type { StatusFacts } from '../facts.ts';

type Facts = Pick<StatusFacts, 'at' | 'group' | 'access' | 'takenBack'>;

const heading = 'access-still-open';
const served = {
  withdrawals: 'watches that began with access that is now revoked',
  revocations: 'the open connections of revoked certificates',
} as const;

/** @param others the other problems of the cluster */
export function findOpenAccess(facts: Facts, others: readonly Problem[]): readonly Problem[] {
  const { takenBack } = facts;
  if (takenBack === undefined) return [];
  const isExplained = others.some((one) => ['auth-waits', 'users-not-applied'].includes(one.heading));
  const secure = listRunning(facts.group).filter(({ tls }) => tls !== null);
  return [
    ...(takenBack.revokedCount === 0 ? [] : describeAccepting(facts, takenBack.revocations)),
    ...(isExplained ? [] : describeUnapplied(facts, secure)),
    ...describeWaiting(facts, secure),
    ...describeUnrestarted(secure, 'withdrawals', takenBack),
    ...describeUnrestarted(secure, 'revocations', takenBack),
  ].map((text) => ({ text, heading }));
}

/** Returns why the members that answer would serve the holder of a revoked key. */
export function listIgnoringReasons(facts: Facts): readonly string[] {
  return [...new Set(listRunning(facts.group).flatMap((agent) => whyIgnoresList(agent, facts) ?? []))];
}

/**
 * Returns the members that answer, and that accept a new connection of a revoked key.
 * @param revocations the number of the item `revoked#` that has the key, or a later one
 */
export function listAccepting(facts: Facts, revocations: number): readonly Description[] {
  return listRunning(facts.group).filter(
    (agent) => countListed(agent) < revocations || whyIgnoresList(agent, facts) !== null,
  );
}

/** Returns how many revocations a member is known to enforce. An agent of 2.0 reports those before etcd's start. */
export function countListed({ tls }: Description): number {
  return tls?.listedRevocations ?? tls?.takenBack.revocations ?? 0;
}

function whyIgnoresList(agent: Description, facts: Facts): string | null {
  const {
    etcd: { version },
    transport,
    admitsOldPeers,
  } = agent;
  if (admitsOldPeers) return 'the adoption is not complete, so members accept every certificate on their peer port';
  // A member keeps that port until it has restarted without the setting.
  const hasSeparateHttpPort = facts.takenBack?.hasSeparateHttpPort === true || agent.hasSeparateHttpPort === true;
  return version === null ? null : whyRevocationIsIgnored({ version, transport, hasSeparateHttpPort });
}

function listRunning({ instances }: Facts['group']): readonly Description[] {
  return instances.flatMap(({ agent }) => (agent === null || agent.etcd.pid === null ? [] : [agent]));
}

const listNames = (agents: readonly Description[]): string => summarizeNames(agents.map((one) => one.instanceId));

function describeAccepting(facts: Facts, revocations: number): readonly string[] {
  const byReason = Map.groupBy(listAccepting(facts, revocations), (agent) => whyIgnoresList(agent, facts));
  return [...byReason].map(([reason, agents]) =>
    reason === null
      ? `these members still accept new connections of revoked certificates: ${listNames(agents)}`
      : `revoked certificates still give access on ${listNames(agents)}: ${reason}`,
  );
}

/** Covers the seconds between a deployment and the check of the leader's agent. */
function describeUnapplied({ access, takenBack }: Facts, agents: readonly Description[]): readonly string[] {
  const hasAuth = access?.auth ?? agents.some(({ auth }) => auth?.enabled);
  if (!hasAuth || !takenBack?.exceedsSettings || agents.length === 0) return [];
  return ['clients can still have more access than the settings give: the agents have not applied users and auth yet'];
}

function describeWaiting({ at, takenBack }: Facts, agents: readonly Description[]): readonly string[] {
  if (takenBack?.waiting === undefined || agents.length === 0) return [];
  const { users, untilMs } = takenBack.waiting;
  const among = users.length === 0 ? '' : `, among them those of ${users.map(quoteText).join(', ')}`;
  const open = `open watches can still have rights that were withdrawn by hand${among}`;
  if (untilMs <= Date.parse(at)) return [open];
  return [`${open}. After a series of withdrawals, the next restarts wait until ${new Date(untilMs).toISOString()}`];
}

function describeUnrestarted(agents: readonly Description[], kind: keyof TakenBack, due: TakenBack): readonly string[] {
  const behind = agents.filter(({ tls }) => (tls?.takenBack ?? nothingTakenBack)[kind] < due[kind]);
  if (behind.length === 0) return [];
  return [`until they restart, these members still serve ${served[kind]}: ${listNames(behind)}`];
}
