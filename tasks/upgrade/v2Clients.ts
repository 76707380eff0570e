/** Watches the clients of the v2 API before an upgrade turns it off (workflows/parts/watchV2Clients.ts). */

import { setTimeout as sleep } from 'node:timers/promises';
import type { UpgradeRecord } from '#model/record/record.ts';
import { Fault } from '#model/reports/faults.ts';
import { findV2Use, listRestarted, type V2CountsByMember, type V2Use, v2WatchSeconds } from '#model/reports/v2Use.ts';
import { readGroups } from '../aws/group.ts';
import { stayingIds } from '../cluster/decide/groupInstances.ts';
import { readPlannedGroups } from '../cluster/lostInstances.ts';
import { queryAgent, queryEach, retryTransientProblems } from '../cluster/queryAgents.ts';
import { renewLease } from '../lock/lease.ts';
import { readOwnRecord, writeOwnRecord } from '../lock/operationRecord.ts';
import type { Handler } from '../operations.ts';
import { describeUnknownV2Use, describeV2Use } from './decide/v2Clients.ts';
import type { V2Watch } from './tasks.ts';

/** The queries of one task together stay within its timeout. */
const queryTimeoutMs = 20_000;
const mostAttempts = 3;

/**
 * Watches the v2 API for the plan of an upgrade, which holds no lock. The minute fits into the plan's task. A plan that
 * has waited long for healthy members can exceed its timeout, and its state then repeats it.
 * @throws Fault as readAndCompare
 */
export async function refuseV2Clients(members: readonly string[], execution: string): Promise<void> {
  const first = await readAndCompare(members, execution);
  await sleep(v2WatchSeconds * 1_000);
  await readAndCompare(members, execution, { ...first, attempts: mostAttempts });
}

/**
 * Makes one reading for a hop. It records the last one, so that the hop also notices a client between its members.
 * @throws Fault as readAndCompare; `InstanceLost`
 */
export const watchV2Clients: Handler<'watchV2Clients'> = async (input) => {
  await renewLease(input);
  const members = stayingIds(await readPlannedGroups(input));
  const watch = await readAndCompare(members, input.execution, input.stateInput.v2Watch);
  if (!watch.isOver) return watch;
  const { current, ...record } = await readOwnRecord('upgrade', input.token);
  if (current !== undefined) await writeOwnRecord({ ...record, current: { ...current, v2Counts: watch.counts } });
  return watch;
};

/** @throws Fault `V2ApiInUse`; `MemberNotHealthy` if it is unknown whether the API is in use */
async function readAndCompare(members: readonly string[], execution: string, before?: V2Watch): Promise<V2Watch> {
  const { counts, unknown } = await retryTransientProblems(async () => {
    const reading = await readCounts(members, execution);
    return { answer: reading, passing: reading.unknown };
  });
  if (before !== undefined) await refuseUse(before.counts, counts, execution, 'within a minute');
  if (unknown.length > 0) throw new Fault('MemberNotHealthy', describeUnknownV2Use(unknown));
  if (Object.keys(counts).length === 0)
    throw new Fault('MemberNotHealthy', describeUnknownV2Use(['etcd is down on the members that serve it']));
  if (before === undefined)
    return {
      summary: 'The upgrade watches for a minute whether clients use the v2 API.',
      isOver: false,
      counts,
      attempts: 1,
    };
  const restarted = listRestarted(before.counts, counts);
  if (restarted.length === 0)
    return { ...before, summary: 'No client has used the v2 API for a minute.', isOver: true, counts };
  const reason = `etcd or its agent has restarted on ${restarted.join(', ')}`;
  if (before.attempts >= mostAttempts) throw new Fault('MemberNotHealthy', describeUnknownV2Use([reason]));
  const summary = `The upgrade watches the v2 API for another minute, because ${reason}.`;
  return { summary, isOver: false, counts, attempts: before.attempts + 1 };
}

/**
 * Checks before a member that no client has used the v2 API since the hop watched it. A member that does not answer
 * is left to the checks of health.
 * @throws Fault `V2ApiInUse`
 */
export async function refuseLateV2Clients({ current }: UpgradeRecord, execution: string): Promise<void> {
  if (current?.v2Counts === undefined) return;
  const members = stayingIds(await readGroups()).filter((member) => current.v2Counts?.[member] !== undefined);
  const { counts } = await readCounts(members, execution);
  await refuseUse(current.v2Counts, counts, execution, 'since the upgrade began to turn it off');
}

interface Reading {
  readonly counts: V2CountsByMember;
  /** One sentence for each member that has not reported its counters. */
  readonly unknown: readonly string[];
}

async function readCounts(members: readonly string[], execution: string): Promise<Reading> {
  const answers = await queryEach(members, execution, 'countV2Requests', queryTimeoutMs);
  const serving = answers.flatMap(({ instanceId, result }) =>
    result?.counts ? [[instanceId, result.counts] as const] : [],
  );
  return {
    counts: Object.fromEntries(serving),
    unknown: answers
      .filter(({ result }) => result === null)
      .map(({ instanceId, problem }) => `${instanceId} has not reported its counters (${problem})`),
  };
}

/** @param period completes "clients have used the v2 API" */
async function refuseUse(
  before: V2CountsByMember,
  after: V2CountsByMember,
  execution: string,
  period: string,
): Promise<void> {
  const uses = findV2Use(before, after);
  const [first] = uses;
  if (first === undefined) return;
  const changed = await readChangedKeys(first, before, after, execution);
  throw new Fault('V2ApiInUse', describeV2Use(uses, changed, period), { member: first.member });
}

/** Returns null if the keys are unknown. Every member has the same v2 store, so one is enough. */
async function readChangedKeys(
  { member }: V2Use,
  before: V2CountsByMember,
  after: V2CountsByMember,
  execution: string,
): Promise<readonly string[] | null> {
  const afterIndex = before[member]?.storeIndex ?? null;
  const lastIndex = after[member]?.storeIndex ?? null;
  if (afterIndex === null || lastIndex === null) return null;
  if (lastIndex === afterIndex) return [];
  const { result } = await queryAgent(
    member,
    execution,
    'listChangedV2Keys',
    { afterIndex, lastIndex },
    queryTimeoutMs,
  );
  return result?.keys.length ? result.keys : null;
}
