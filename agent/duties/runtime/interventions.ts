/**
 * The gate of all restarts, moves of the leadership and replacements: applies the operator's pause and the brakes
 * (model/rules/interventions.ts), and remembers what was done and what was held back.
 */
import { describePause } from '#model/record/pause.ts';
import { shortenText } from '#model/reports/shortTexts.ts';
import {
  type DoneIntervention,
  findBrakeEndMs,
  fromStored,
  getInterventionRule,
  type Intervention,
  isShared,
  type Move,
  selectRecent,
} from '#model/rules/interventions.ts';
import { hasChecks, type StopPurpose, type StopRequest, whyNotStop } from '#model/rules/stopping.ts';
import { describeError } from '../../host/errors.ts';
import { keptNote } from '../../host/keptNote.ts';
import { markersOnRoot } from '../../host/markers.ts';
import type { InterventionReport } from '../../protocol.ts';
import type { OperatorPause, PauseAccess } from './operatorPause.ts';

export interface Interventions {
  /**
   * Returns why a pause or the brake holds an intervention back; null if neither does. `status` then reports it as
   * withheld, so it is called only for one that is due.
   * @param timesMs of the earlier ones, if the caller has read them
   */
  readObstacle(intervention: Intervention, timesMs?: readonly number[]): Promise<string | null>;
  /**
   * The last check before a stop: the quorum, the pause and the brake. A stop that passes is counted, and the supervisor
   * accepts it once.
   * @returns why the member must not stop; null if it may
   */
  clearStop(request: StopRequest): Promise<string | null>;
  /**
   * For the supervisor, right before it stops etcd.
   * @throws Error if the purpose has checks, and `clearStop` has not just passed them
   */
  admitStop(purpose: StopPurpose): void;
  /** Never throws. */
  countMove(move: Move, why: string): Promise<void>;
  report(): InterventionReport;
}

/** Why an intervention has to wait. */
interface Hold {
  readonly reason: string;
  readonly untilMs: number;
  /** false: its brake holds it. */
  readonly isPaused: boolean;
}

/** A guarantee must not wait for DynamoDB. What was last read then decides. */
const readWithinMs = 1_500;
/** A stop follows its check within the turn, apart from a change of the peer URL. */
const clearedForMs = 60_000;
const mostWhyBytes = 200;
const mostReported = 5;

/** @param state folder of the agent's own state; null: nothing is persisted */
export function createInterventions(
  { identity, record, pause, clock, log }: PauseAccess & { readonly pause: OperatorPause },
  state: string | null,
): Interventions {
  const note = keptNote(state === null ? null : markersOnRoot(state).interventions, [], log);
  const listOwn = (): readonly DoneIntervention[] => note.value.map(fromStored);
  let ofOthers: readonly DoneIntervention[] = [];
  const clearedAtMs = new Map<StopPurpose, number>();
  const withheld = new Map<Intervention, Hold & { readonly atMs: number }>();

  function readBriefly<Value>(read: Promise<Value>): Promise<Value | null> {
    return new Promise((resolve) => {
      const timer = setTimeout(resolve, readWithinMs, null);
      read.then(resolve, () => resolve(null)).finally(() => clearTimeout(timer));
    });
  }

  async function readHoldByPause(intervention: Intervention): Promise<Hold | null> {
    const { inPause } = getInterventionRule(intervention);
    if (inPause === 'runs') return null;
    await readBriefly(pause.refresh());
    const [paused] = pause.listInForce();
    if (paused === undefined) return null;
    const lock = inPause === 'runsForOperation' ? await readBriefly(record.read('lock')) : null;
    if (lock?.holder !== undefined && lock.allowsRestarts) return null;
    return { reason: describePause(paused), untilMs: Date.parse(paused.until), isPaused: true };
  }

  async function readDone(intervention: Intervention): Promise<readonly DoneIntervention[]> {
    if (getInterventionRule(intervention).brake?.of !== 'cluster') return listOwn();
    const shared = await readBriefly(record.read('moves'));
    ofOthers = shared?.moves.filter(({ instanceId }) => instanceId !== identity.instanceId) ?? ofOthers;
    return [...listOwn(), ...ofOthers];
  }

  async function readHoldByBrake(intervention: Intervention, timesMs?: readonly number[]): Promise<Hold | null> {
    const done = timesMs?.map((atMs) => ({ intervention, atMs })) ?? (await readDone(intervention));
    const untilMs = findBrakeEndMs(intervention, done, clock.awsMs());
    if (untilMs === null) return null;
    const reason = `the last one was too recent: its back-off lasts until ${new Date(untilMs).toISOString()}`;
    return { reason, untilMs, isPaused: false };
  }

  function forgetEnded(): void {
    for (const [intervention, { untilMs, isPaused }] of withheld)
      if (clock.awsMs() >= untilMs || (isPaused && pause.listInForce().length === 0)) withheld.delete(intervention);
  }

  async function readObstacle(intervention: Intervention, timesMs?: readonly number[]): Promise<string | null> {
    const hold = (await readHoldByPause(intervention)) ?? (await readHoldByBrake(intervention, timesMs));
    if (hold === null) return null;
    forgetEnded();
    const before = withheld.get(intervention);
    if (before === undefined) log('intervention withheld', { intervention, reason: hold.reason }, 'warn');
    withheld.set(intervention, { ...hold, atMs: before?.atMs ?? clock.awsMs() });
    return hold.reason;
  }

  function count(intervention: Intervention, why?: string): DoneIntervention {
    const atMs = clock.awsMs();
    const done = {
      intervention,
      instanceId: identity.instanceId,
      atMs,
      ...(why !== undefined && { why: shortenText(why, mostWhyBytes) }),
    };
    note.set(selectRecent([...listOwn(), done], atMs));
    withheld.delete(intervention);
    return done;
  }

  async function share({ why: _, ...move }: DoneIntervention): Promise<void> {
    const before = await record.read('moves');
    const moves = selectRecent([...(before?.moves ?? []), move], move.atMs);
    if (!(await record.replaceMoves(before, { moves }))) throw new Error('another agent has counted one meanwhile');
  }

  return {
    readObstacle,
    async clearStop({ purpose, facts, why }) {
      const obstacle = whyNotStop(purpose, facts) ?? (await readObstacle(purpose));
      if (obstacle !== null) return obstacle;
      count(purpose, why);
      clearedAtMs.set(purpose, clock.monotonicMs());
      return null;
    },
    admitStop(purpose) {
      const isCleared = clock.monotonicMs() - (clearedAtMs.get(purpose) ?? Number.NEGATIVE_INFINITY) < clearedForMs;
      clearedAtMs.delete(purpose);
      if (isCleared) return;
      if (hasChecks(purpose) || getInterventionRule(purpose).inPause !== 'runs')
        throw new Error(`etcd was not stopped: the stop for "${purpose}" has not just passed its checks`);
      count(purpose);
    },
    async countMove(move, why) {
      const done = count(move, why);
      if (isShared(move))
        await share(done).catch((error: Error) =>
          log('move not counted for others', { error: describeError(error) }, 'warn'),
        );
    },
    report() {
      forgetEnded();
      const describe = (intervention: Intervention, atMs: number) => ({
        does: getInterventionRule(intervention).does,
        at: new Date(atMs).toISOString(),
      });
      return {
        pauses: pause.listInForce(),
        withheld: [...withheld].map(([intervention, { atMs, untilMs, isPaused }]) => ({
          ...describe(intervention, atMs),
          ...(!isPaused && { brakedUntil: new Date(untilMs).toISOString() }),
        })),
        recent: selectRecent(listOwn(), clock.awsMs())
          .slice(-mostReported)
          .map(({ intervention, atMs, why }) => ({ ...describe(intervention, atMs), ...(why && { why }) })),
      };
    },
  };
}
