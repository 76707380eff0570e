/** Reads and accepts the differences in the record's item `auth`. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { Acceptance, AuthRecord, Difference } from '#model/users/authRecord.ts';
import { listDifferences, listSuspended, summarizeDifferences } from '#model/users/differences.ts';
import { createAuthReader } from '../../../agent/host/authParts.ts';
import { audit, markAuthAccepted, readItem } from '../../../tasks/aws/record.ts';
import { callerArn } from '../clientCertificate/ask.ts';
import { say } from '../shared/invocation.ts';

export interface UsersReport {
  /** `unchecked`: the agents have to compare the users again before there is a list. */
  readonly state: 'notNoted' | 'unchecked' | 'checked';
  /** The token of the item, so it changes with every change of the users. */
  readonly number: number;
  readonly differences: readonly Difference[];
}

/** The leader's agent looks every 5 s, and another agent may have to take over first. */
const mostPolls = 60;
const pollMs = 1_000;

const readAuth = createAuthReader(readItem);

export async function readReport(): Promise<UsersReport> {
  return reportOf(await readAuth());
}

function reportOf(item: AuthRecord | null): UsersReport {
  const number = item?.token ?? 0;
  // The operator manages auth that is on by hand, and decides here only about suspended rights.
  if (item === null || !(item.hasBeenOn || listSuspended(item.noted).length > 0))
    return { state: 'notNoted', number, differences: [] };
  if (item.distrust !== undefined) return { state: 'unchecked', number, differences: [] };
  return { state: 'checked', number, differences: listDifferences(item.noted) };
}

/**
 * Accepts a list, and waits until the agents have compared it with etcd. Returns the report after that.
 * @throws Error if the list is not the current one, or no agent answers
 */
export async function acceptReport(
  number: number,
  reason: string | null,
  acceptance: Acceptance,
): Promise<UsersReport> {
  const item = await readAuth();
  const report = reportOf(item);
  if (item === null || report.differences.length === 0) return report;
  const outdated = new Error(
    `the list ${number} is not the current one, so nothing was accepted. List the users again`,
  );
  if (number !== report.number) throw outdated;
  const who = await callerArn({});
  const entry = {
    who,
    why: reason || 'requested by an operator',
    before: summarizeDifferences(report.differences),
  };
  if (!(await markAuthAccepted(number, acceptance))) throw outdated;
  const note = (what: string, id: string) => audit({ at: new Date().toISOString(), what, ...entry }, `${id}-${number}`);
  await note("requested the acceptance of differences of etcd's users", 'users-requested');
  say('Waiting for the agents to confirm that the users have not changed.');
  for (let poll = 0; poll < mostPolls; poll++) {
    await sleep(pollMs);
    const now = await readAuth();
    if (now?.accepted || now?.distrust !== undefined || now?.noted?.toGrant !== undefined) continue;
    const after = reportOf(now);
    if (after.differences.length > 0) say('The users have changed since that list, so nothing was accepted.');
    else await note("accepted differences of etcd's users", 'users');
    return after.state === 'notNoted' ? { ...after, state: 'checked' } : after;
  }
  throw new Error('no agent has confirmed the list yet. It counts once one does: see status');
}
