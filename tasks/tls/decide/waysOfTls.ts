/** The ways out of a halted MigrateToTls or RotateCertificateAuthority, by the rules of their plans. Pure. */

import type { TransportMode } from '#model/record/start.ts';
import type { WayOut } from '#model/reports/wayOut.ts';
import { buildAbandonment, type HaltFacts, omitFields, remarkOnUnreadInput } from '../../advice/decide/wayOut.ts';
import { foreignNames, listVoters } from '../../cluster/decide/memberReports.ts';

const transportTexts: Readonly<Record<TransportMode, string>> = {
  plain: 'plain HTTP',
  both: 'HTTP and TLS',
  tls: 'TLS only',
};

export function listWaysOfTlsMigration(facts: HaltFacts): readonly WayOut[] {
  const machine = 'MigrateToTls';
  if (needsNewMember(facts)) return [abandonForNewMember(machine)];
  const { haltedInput = {}, transport, reports } = facts;
  const abandon = buildAbandonment(machine);
  const to = (haltedInput.to as TransportMode | undefined) ?? transport?.moving;
  if (to === undefined || haltedInput.action === 'abandon') return [abandon];

  const input = { ...omitFields(haltedInput, 'action'), to };
  const resume: WayOut = { kind: 'resume', machine, input, goal: `continue to ${transportTexts[to]}` };
  const before = transport?.moving === undefined ? to : transport.settled;
  // The agents authenticate with TLS.
  const needsTls = reports.some(({ description }) => description?.auth?.enabled);
  if (before === to || (before === 'plain' && needsTls)) return [resume, abandon];
  const back: WayOut = { kind: 'back', machine, input: { to: before }, goal: `return to ${transportTexts[before]}` };
  return [resume, back, abandon];
}

export function listWaysOfAuthorityRotation(facts: HaltFacts): readonly WayOut[] {
  const machine = 'RotateCertificateAuthority';
  if (needsNewMember(facts)) return [abandonForNewMember(machine)];
  const { haltedInput = {}, trustedGenerations } = facts;
  const abandon = buildAbandonment(machine);
  if (haltedInput.action === 'abandon') return [abandon];

  // "now" has accepted to lock out the clients of that day, and not those of today.
  const input = omitFields(haltedInput, 'action', 'sign', 'drop');
  const wasForced = haltedInput.sign === 'now' || haltedInput.drop === 'now';
  const wait = wasForced && { remark: 'Unlike the halted execution, that waits for the certificates of clients' };
  const goal = 'return to the previous CA';
  const back: WayOut = { kind: 'back', machine, input: { action: 'rollBack', ...input }, goal };
  if (haltedInput.action === 'rollBack') return [{ ...back, ...wait }, abandon];

  const resume: WayOut = {
    kind: 'resume',
    machine,
    input,
    goal: 'continue to the new CA',
    ...wait,
    ...remarkOnUnreadInput(facts),
  };
  if (trustedGenerations === undefined) return [resume, { ...back, goal: `${goal}, if it is still trusted` }, abandon];
  return new Set(trustedGenerations).size > 1 ? [resume, back, abandon] : [resume, abandon];
}

/** Returns whether an instance or its data was lost. The steps need all members, but the lock lets none join. */
function needsNewMember({ lock: { instances = [] }, reports }: HaltFacts): boolean {
  const present = [...reports.map(({ instanceId }) => instanceId), ...foreignNames(reports)];
  return (
    [...instances, ...listVoters(reports)].some((name) => !present.includes(name)) ||
    reports.some(({ description }) => description?.phase === 'joining' || description?.phase === 'awaitingJoin')
  );
}

function abandonForNewMember(machine: WayOut['machine']): WayOut {
  return {
    ...buildAbandonment(machine),
    goal: 'admit a new member, which cannot join during this operation',
    remark: 'Wait until it has joined, and begin again',
  };
}
