/** Finds access that was taken back, and that a client can still use. Pure. */
import type { Problem } from '#model/reports/problems.ts';
import { summarizeNames } from '#model/reports/shortTexts.ts';
import { whyRevocationIsIgnored } from '#model/security/revocations.ts';
import { nothingTakenBack, type TakenBack } from '#model/security/transport.ts';
import type { Description } from '../../../../agent/protocol.ts';
import type { StatusFacts } from '../facts.ts';

type Facts = Pick<StatusFacts, 'group' | 'access' | 'takenBack'>;

const heading = 'access-still-open';
const served = {
  withdrawals: 'watches that began with access that is now taken back',
  revocations: 'the open connections of revoked certificates',
} as const;

/** @param others the other problems of the cluster */
export function findOpenAccess(facts: Facts, others: readonly Problem[]): readonly Problem[] {
  const { takenBack } = facts;
  if (takenBack === undefined) return [];
  const isExplained = others.some((one) => ['auth-waits', 'users-not-applied'].includes(one.heading));
  const ignoring = takenBack.revokedCount === 0 ? [] : listIgnoringReasons(facts);
  const secure = listRunning(facts.group).filter(({ tls }) => tls !== null);
  // The agents of 1.4 neither end watches nor report a restart, so nothing is due unless they are being updated.
  const ending = secure.filter(
    ({ tls, agentVersion }) => tls?.takenBack !== undefined || !agentVersion.endsWith(takenBack.deployedAgent),
  );
  return [
    ...(isExplained ? [] : describeUnapplied(facts, ending)),
    ...describeUnrestarted(ending, 'withdrawals', takenBack),
    ...describeUnrestarted(secure, 'revocations', takenBack),
    ...ignoring.map((reason) => `revoked certificates still give access: ${reason}`),
  ].map((text) => ({ text, heading }));
}

/** Returns why the members that answer would serve the holder of a revoked key. */
export function listIgnoringReasons({ group, takenBack }: Facts): readonly string[] {
  const hasSeparateHttpPort = takenBack?.hasSeparateHttpPort === true;
  const reasons = listRunning(group).flatMap(({ etcd: { version }, transport, admitsOldPeers }) => {
    if (admitsOldPeers) return 'the adoption is not complete, so members accept every certificate on their peer port';
    return (version && whyRevocationIsIgnored({ version, transport, hasSeparateHttpPort })) ?? [];
  });
  return [...new Set(reasons)];
}

function listRunning({ instances }: Facts['group']): readonly Description[] {
  return instances.flatMap(({ agent }) => (agent === null || agent.etcd.pid === null ? [] : [agent]));
}

/** Covers the seconds between a deployment and the check of the leader's agent. */
function describeUnapplied({ access, takenBack }: Facts, agents: readonly Description[]): readonly string[] {
  const hasAuth = access?.auth ?? agents.some(({ auth }) => auth?.enabled);
  if (!hasAuth || !takenBack?.exceedsSettings || agents.length === 0) return [];
  return ['clients can still have more access than the settings give: the agents have not applied users and auth yet'];
}

function describeUnrestarted(agents: readonly Description[], kind: keyof TakenBack, due: TakenBack): readonly string[] {
  const behind = agents.filter(({ tls }) => (tls?.takenBack ?? nothingTakenBack)[kind] < due[kind]);
  if (behind.length === 0) return [];
  const names = summarizeNames(behind.map(({ instanceId }) => instanceId));
  return [`until they restart, these members still serve ${served[kind]}: ${names}`];
}
