/**
 * Compares the members' data regularly, records which members differ, and reports them. The leader's agent
 * does that.
 */

import { isDeepStrictEqual } from 'node:util';
import { hashFileFromBytes } from '#model/data/hashRequests.ts';
import {
  comparisonIntervalMs,
  confirmations,
  type DataFinding,
  listDiffering,
  type RecordedData,
  updateRecordedData,
  whyNotComparable,
} from '#model/data/memberData.ts';
import type { AgreedData } from '#model/formats/archive.ts';
import type { Problem } from '#model/reports/problems.ts';
import { type KnownMember, nameMember } from '#model/rules/knownMembers.ts';
import { logChanges } from '../../host/log.ts';
import type { DifferingData } from '../../protocol.ts';
import { noteComparison } from '../archive/doubts.ts';
import type { AgentContext } from '../runtime/context.ts';
import type { ClusterState } from '../runtime/view/clusterView.ts';
import { type CompareData, compareData } from './compareData.ts';
import type { DataComparison } from './comparisonPlan.ts';
import { type CompareLarge, compareUnlessJustDone, isConclusive } from './shareComparison.ts';

export interface DataWatch {
  /**
   * Runs one round, every few seconds. It compares the data once the pause since the last comparison is over.
   * @param databaseBytes in use on this member
   */
  round(leads: boolean, databaseBytes?: number): Promise<void>;
  /** For the agent's description; null if this agent has not compared the data. */
  readonly state: DifferingData | null;
  /** The data that the members had at the last comparison, if a majority agreed; otherwise null. */
  readonly agreed: AgreedData | null;
}

/** Pause after this member became the leader, unless an earlier leader's agent has found a difference. */
const firstAfterMs = 15_000;
/**
 * A member serves no requests while it computes its hash. If that takes a second or more, it uses at most a thirtieth
 * of the time.
 */
const pausePerHash = 30;
const noticedMs = 1_000;
/** After this time without a comparison, a problem is reported. */
const blindAfterMs = 3_600_000;
const heading = 'members-hold-different-data';
const nothing: RecordedData = { findings: [], agreedVoters: [] };

export function createDataWatch(
  context: AgentContext,
  compare: CompareData = compareData,
  compareByFiles: CompareLarge = compareUnlessJustDone,
): DataWatch {
  const { record, readClusterView, reports, log, clock } = context;
  let differing: DataWatch['state'] = null;
  let agreed: AgreedData | null = null;
  let nextAtMs: number | null = null;
  let comparedAtMs = 0;
  /** The settings at the last comparison, if it has left no doubt. A large database then waits longer. */
  let settingsWhileCalm: ClusterState['settings'] | null = null;
  /**
   * How long the last comparison of files has taken. It misses damage to what it has already read, so the next one ends
   * within an interval of its beginning.
   */
  let filesMs = 0;
  const logChange = logChanges(log);

  function stop(): void {
    differing = null;
    agreed = null;
    settingsWhileCalm = null;
    nextAtMs = null;
    filesMs = 0;
    reports.set('data', []);
  }

  async function round(databaseBytes: number): Promise<void> {
    const nowMs = clock.monotonicMs();
    if (nextAtMs !== null && nowMs < nextAtMs) return;
    if (
      settingsWhileCalm !== null &&
      nowMs < comparedAtMs + comparisonIntervalMs(settingsWhileCalm, databaseBytes) - filesMs
    )
      return;
    const { state } = await readClusterView();
    if (state === null) return;
    const everyMs = state.settings.compareDataSeconds * 1000;
    if (nextAtMs === null) return takeOver(state, everyMs, nowMs);
    const mayContinue = settingsWhileCalm === null && databaseBytes >= hashFileFromBytes;
    if (!(mayContinue && (await continueInterval(state)))) await compareAndRecord(state, databaseBytes, nowMs);
  }

  /**
   * Counts the interval from the last comparison of any agent, if that has left no doubt. Otherwise each new leader
   * would read the whole database again. Returns whether it does.
   */
  async function continueInterval(state: ClusterState): Promise<boolean> {
    const [last, found] = await Promise.all([record.read('comparison'), record.read('data')]);
    if (last?.result === undefined || listDiffering(last.result).length > 0 || !isConclusive(last.result, state))
      return false;
    if (found !== null && (found.findings.length > 0 || found.split !== undefined)) return false;
    settingsWhileCalm = state.settings;
    comparedAtMs = clock.monotonicMs() - Math.max(0, clock.preciseMs() - last.beganMs);
    filesMs = last.busyUntilMs - last.beganMs;
    report(nothing, null, state.members, comparedAtMs);
    return true;
  }

  /** Reports what the previous leader has found, and schedules the first comparison. */
  async function takeOver({ members }: ClusterState, everyMs: number, nowMs: number): Promise<void> {
    const found = (await record.read('data')) ?? nothing;
    // Confirmations must be apart, and the previous leader may have compared a moment ago.
    nextAtMs = nowMs + (found.findings.length > 0 ? everyMs : Math.min(everyMs, firstAfterMs));
    comparedAtMs = nowMs;
    report(found, null, members, nowMs);
  }

  /** Compares, and schedules the next comparison. */
  async function compareNow(state: ClusterState, databaseBytes: number): Promise<DataComparison> {
    const byFiles = databaseBytes >= hashFileFromBytes;
    const everyMs = state.settings.compareDataSeconds * 1000;
    const beganMs = clock.monotonicMs();
    const comparison = await (byFiles ? compareByFiles(context, state, databaseBytes) : compare(state, context));
    const { slowestMs, result } = comparison;
    filesMs = byFiles && result.verdict === 'majority' && result.odd.length === 0 ? clock.monotonicMs() - beganMs : 0;
    // With files, a member that differs is the only one to stall, and it has no clients.
    const stallsOnlyOdd = byFiles && result.verdict === 'majority' && result.odd.length > 0;
    const afterHashMs = slowestMs < noticedMs || stallsOnlyOdd ? 0 : pausePerHash * slowestMs;
    // Attempts that fail must not read the disk without a pause.
    const afterFailureMs = byFiles && result.verdict === 'unknown' ? clock.monotonicMs() - beganMs : 0;
    nextAtMs = clock.monotonicMs() + Math.max(everyMs - 2 * filesMs, afterHashMs, afterFailureMs);
    return comparison;
  }

  async function compareAndRecord(state: ClusterState, databaseBytes: number, nowMs: number): Promise<void> {
    const { members, version } = state;
    const comparison = await noteComparison(context, members, () => compareNow(state, databaseBytes));
    const { result, slowestMs, agreed: found } = comparison;
    agreed = found;
    // A planned pause is no time without a result.
    if (nowMs - comparedAtMs >= blindAfterMs && settingsWhileCalm !== null) comparedAtMs = nowMs;
    if (result.verdict !== 'unknown' || whyNotComparable([version]) !== null) comparedAtMs = nowMs;
    const { findings: known, agreedVoters, split } = (await record.read('data')) ?? nothing;
    const before = { findings: known, agreedVoters, ...(split && { split }) };
    const after = updateRecordedData(before, result, members);
    const { findings } = after;
    settingsWhileCalm =
      result.verdict === 'majority' && findings.length === 0 && after.split === undefined ? state.settings : null;
    if (!isDeepStrictEqual(after, before)) await record.writeData(after);
    const fields = { ...result, findings, slowestMs: Math.round(slowestMs) };
    logChange(
      JSON.stringify([result.verdict, findings]),
      'data compared',
      fields,
      findings.length > 0 ? 'error' : 'info',
    );
    report(after, result.verdict === 'unknown' ? result.reason : null, members, nowMs);
  }

  /** @param blind why the data cannot be compared now; null if it can */
  function report(
    { findings, split }: RecordedData,
    blind: string | null,
    members: readonly KnownMember[],
    nowMs: number,
  ): void {
    const disagreeing = members.filter(({ id }) => split?.between.includes(id)).map(nameMember);
    differing = { odd: findings.map(({ name }) => name), split: disagreeing };
    const problems = findings.map((finding) => describeOddMember(finding, members));
    if (split !== undefined) problems.push(describeSplit(disagreeing, split.revision));
    if (blind !== null && nowMs - comparedAtMs >= blindAfterMs)
      problems.push({ text: `the members' data has not been compared for over an hour: ${blind}`, heading });
    reports.set('data', problems);
  }

  return {
    round: async (leads, databaseBytes = 0) => (leads ? round(databaseBytes) : stop()),
    get state() {
      return differing;
    },
    get agreed() {
      return agreed;
    },
  };
}

function describeOddMember({ memberId, name, revision, times }: DataFinding, members: readonly KnownMember[]): Problem {
  const byAgent =
    times < confirmations
      ? `its agent replaces it if ${confirmations} comparisons in a row find this`
      : 'its agent uploads its data and replaces it';
  const isForeign = members.some(({ id, foreign }) => id === memberId && foreign);
  const next = isForeign ? 'this cluster did not start it: replace it yourself' : byAgent;
  return {
    text: `the data of ${name} differs from that of the majority at revision ${revision}: clients are not sent to it, and ${next}`,
    heading,
  };
}

function describeSplit(names: readonly string[], revision: number): Problem {
  return {
    text: `${names.join(' and ')} hold different data at revision ${revision}, and no majority of the voters agrees: nothing is replaced; decide which data to keep`,
    heading,
  };
}
