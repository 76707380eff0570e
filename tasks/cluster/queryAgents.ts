/** Queries the agents of several members at the same time. */

import type { Wording } from '#model/reports/findings.ts';
import { describeError } from '../../agent/host/errors.ts';
import { epochClock, pollUntil } from '../../agent/host/poll.ts';
import type { Commands } from '../../agent/protocol.ts';
import type { ClusterInstance } from '../aws/instances.ts';
import { answerTimeoutMs, sendToAgent } from '../aws/runCommand.ts';
import { SilentRegion } from '../aws/silentRegion.ts';
import type { MemberSurvey } from './decide/clusterFacts.ts';
import type { Problems } from './decide/clusterProblems.ts';
import type { MemberReport } from './decide/memberReports.ts';

/**
 * How long a task repeats a query while it finds transient problems, such as an election. An operator waits for the
 * answer.
 */
const retryForMs = 20_000;
/** The same between two steps of an operation, which would otherwise halt until an operator resumes it. */
const betweenStepsMs = 35_000;
/** The history shows nothing while a task runs, and has to name the reason for a wait within a minute. */
const reportWithinMs = 55_000;
/** Each query is a Run Command for each member, so the pause grows by this much each time. */
const pauseStepMs = 1_000;

/** Returns one report for each member, also for a member whose agent does not answer. */
export async function describeMembers(
  instanceIds: readonly string[],
  execution: string,
  timeoutMs?: number,
): Promise<readonly MemberReport[]> {
  const answers = await queryEach(instanceIds, execution, 'describe', timeoutMs);
  return answers.map(({ instanceId, result, problem, isRegionSilent }) => ({
    instanceId,
    description: result,
    problem,
    ...(isRegionSilent && { isRegionSilent }),
  }));
}

/** As describeMembers, for the instances that EC2 reports as running. */
export function describeRunning(
  instances: readonly ClusterInstance[],
  execution: string,
): Promise<readonly MemberReport[]> {
  const running = instances.filter(({ state }) => state === 'running');
  return describeMembers(
    running.map(({ instanceId }) => instanceId),
    execution,
  );
}

/** Returns the etcd release and the settings that each member runs, as its agent reports them. */
export async function surveyMembers(
  instanceIds: readonly string[],
  execution: string,
  timeoutMs?: number,
): Promise<readonly MemberSurvey[]> {
  const answers = await queryEach(instanceIds, execution, 'survey', timeoutMs);
  return answers.map(({ result, ...answer }) => ({ ...answer, survey: result }));
}

interface Attempt<Result> {
  readonly answer: Result;
  readonly passing: readonly Wording[];
}

/**
 * Repeats a query until it finds no transient problems (`passing`), or until the time is up. Returns its last answer.
 * @param forMs default: 20 s
 */
export async function retryTransientProblems<Result>(
  query: () => Promise<Attempt<Result>>,
  forMs = retryForMs,
): Promise<Result> {
  const everyMs = (pauses: number, leftMs: number) => Math.min((pauses + 1) * pauseStepMs, leftMs);
  const patience = { everyMs, withinMs: forMs, clock: epochClock, isInclusive: true };
  return (await pollUntil(patience, query, ({ passing }) => passing.length === 0)).answer;
}

/** As retryTransientProblems for `betweenStepsMs`. Late queries get a shorter timeout, of about 20 s at least. */
export function retryBetweenMembers<Result>(query: (timeoutMs: number) => Promise<Attempt<Result>>): Promise<Result> {
  const reportAtMs = Date.now() + reportWithinMs;
  return retryTransientProblems(() => query(Math.min(answerTimeoutMs, reportAtMs - Date.now())), betweenStepsMs);
}

/**
 * Reads facts until they show no transient problems, or until the time is up. Lasting problems are returned
 * immediately.
 */
export function readSettledFacts<Facts>(
  read: () => Promise<Facts>,
  findProblems: (facts: Facts) => Problems,
): Promise<{ readonly facts: Facts; readonly problems: Problems }> {
  return retryTransientProblems(async () => {
    const facts = await read();
    const problems = findProblems(facts);
    return { answer: { facts, problems }, passing: problems.lasting.length > 0 ? [] : problems.passing };
  });
}

interface Answer<Result> {
  /** Null if the agent did not answer. */
  readonly result: Result | null;
  /** Why it did not answer. */
  readonly problem: string;
  readonly isRegionSilent?: true;
}

type Question = 'describe' | 'survey' | 'countV2Requests' | 'surveyOldCluster';

/** Returns one answer for each instance, also if its agent does not answer. */
export function queryEach<Name extends Question>(
  instanceIds: readonly string[],
  execution: string,
  command: Name,
  timeoutMs?: number,
) {
  return Promise.all(
    instanceIds.map(async (instanceId) => {
      const askedAtMs = Date.now();
      const answer = await queryAgent(instanceId, execution, command, {} as Commands[Name]['input'], timeoutMs);
      return { instanceId, ...answer, askedAtMs, answeredAtMs: Date.now() };
    }),
  );
}

/** Returns the agent's answer, or why there is none. */
export async function queryAgent<Name extends keyof typeof timeoutProblems>(
  instanceId: string,
  execution: string,
  command: Name,
  input: Commands[Name]['input'],
  timeoutMs?: number,
): Promise<Answer<Commands[Name]['result']>> {
  // The id contains the time: for a repeated id, the agent would return the result of the first query.
  const id = `${execution.split(':').at(-1)}/${command}/${instanceId}/${Date.now()}`;
  try {
    const { outcome } = (await sendToAgent(instanceId, { command, id, input }, timeoutMs)).entry;
    if (outcome.status === 'succeeded') return { result: outcome.result as Commands[Name]['result'], problem: '' };
    return { result: null, problem: outcome.status === 'failed' ? outcome.cause : timeoutProblems[command] };
  } catch (error) {
    return {
      result: null,
      problem: describeError(error),
      ...(error instanceof SilentRegion && { isRegionSilent: true }),
    };
  }
}

const timeoutProblems = {
  describe: 'it did not report its state in time',
  survey: 'it did not answer in time',
  countV2Requests: 'it did not answer in time',
  listChangedV2Keys: 'it did not answer in time',
  surveyOldCluster: 'the old members did not answer in time',
  measureOldValues: 'an old member did not answer in time',
} as const;
