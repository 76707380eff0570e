/**
 * Watches a member that answers no reads and writes. Records the end of its log: if two of five members are left, the
 * cluster must be recovered from the longer log. Reports a quorum that is permanently lost according to EC2. A member
 * whose region was given up has lost its cluster for good, and is stopped.
 */

import type { LogEndRecord } from '#model/record/recoveryRecord.ts';
import { findPermanentQuorumLoss } from '#model/rules/recovery.ts';
import { readLogState } from '#storage/wal/state.ts';
import type { AgentContext } from '../runtime/context.ts';
import type { Observation } from '../runtime/view/observe.ts';
import { stopIfGivenUp } from './stopGivenUp.ts';

/** The returned function is called with each observation of this member. An election ends before the second one. */
export function createQuorumLost(context: AgentContext): (observation: Observation) => Promise<void> {
  const { identity, record, notes, others: findOthers, reports } = context;
  let failedObservations = 0;
  /** Read once: without a quorum, no entry is added that was acknowledged. */
  let end: OwnLog | null = null;
  return async ({ status, member }) => {
    failedObservations = status.readAndWrite.ok ? 0 : failedObservations + 1;
    const voters = member?.members.filter(({ isLearner }) => !isLearner).map(({ name }) => name) ?? [];
    if (status.readAndWrite.ok && voters.includes(identity.instanceId)) notes.noteVoters(voters);
    const mayHaveQuorum = failedObservations < 2;
    if (mayHaveQuorum) {
      end = null;
      reports.set('quorum', []);
    }
    if ((await stopIfGivenUp(context)) || mayHaveQuorum) return;
    end ??= readEndOfLog(context);
    // An instance that waits to join has no data to recover.
    if (end === null) return;
    // Written each time: readers ignore a note that is not renewed, since it may belong to an earlier loss.
    const listed = voters.length > 0 ? await nameVoters(voters, context) : (status.members ?? notes.voters());
    await record.writeLog({ ...end, voters: listed ?? [] });
    const { others, silentRegions } = await findOthers(listed ?? []);
    const problem = findPermanentQuorumLoss(listed, others, silentRegions);
    reports.set('quorum', problem === null ? [] : [problem]);
  };
}

/**
 * Before etcd 3.4, a new member is a voter from its addition, but has no name until it starts. The record has its instance.
 * The names are noted, since this member lists none after a restart without a quorum.
 */
async function nameVoters(voters: readonly string[], { record, notes }: AgentContext): Promise<readonly string[]> {
  if (!voters.includes('')) return voters;
  const added = (await record.read('membership'))?.newMember?.instanceId;
  if (added === undefined || voters.includes(added)) return voters;
  const named = voters.with(voters.indexOf(''), added);
  notes.noteVoters(named);
  return named;
}

type OwnLog = Pick<LogEndRecord, 'clusterId' | 'lastTerm' | 'lastIndex'>;

function readEndOfLog({ layout }: AgentContext): OwnLog | null {
  const state = readLogState(layout.dataDir, false);
  if (state === null) return null;
  const { clusterId, lastTerm, lastIndex } = state;
  return { clusterId, lastTerm, lastIndex };
}
