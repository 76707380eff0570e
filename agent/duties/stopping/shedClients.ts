/** Restarts an etcd that cannot serve, so that its clients move to the other members (model/rules/shedding.ts). */

import { describeMissingEntries } from '#model/data/progress.ts';
import { describeDiagnosis } from '#model/reports/diagnosisText.ts';
import type { Diagnosis } from '#model/rules/diagnosis.ts';
import { decideShedding, getLongestAbsenceMs, type SheddingPurpose } from '#model/rules/shedding.ts';
import { type StopFacts, whyNotStop } from '#model/rules/stopping.ts';
import { readLogState } from '#storage/wal/state.ts';
import { hangsAfterMs } from '../../host/dataVolume.ts';
import { describeError } from '../../host/errors.ts';
import { markersOnRoot } from '../../host/markers.ts';
import type { Draining } from '../dns/drain.ts';
import type { CutOffWatch } from '../health/cutOffWatch.ts';
import type { MemberHealth } from '../health/memberHealth.ts';
import type { AgentContext } from '../runtime/context.ts';
import { toStopFacts } from './stopFacts.ts';

/** A stop can last as long as a volume hangs. By now the member answers no read, which prevents other stops. */
const keepTurnMs = 5_000;
/** Each attempt queries all members, which may be overloaded. */
const attemptAgainMs = 2_000;
const watchQuorumEveryMs = 1_000;
/** A view waits up to 3 s for a member that is down. */
const viewWithinMs = 5_000;

/** Returns one round, to be called every second. That returns why a restart waits; null if it is done, or none is due. */
export function createShedding(
  context: AgentContext,
  health: MemberHealth,
  cutOff: CutOffWatch,
  { drain }: Pick<Draining, 'drain'>,
): () => Promise<string | null> {
  const { identity, layout, record, supervisor, notes, turns, interventions, volume, readClusterView, clock, log } =
    context;

  async function readFacts(): Promise<StopFacts> {
    return { ...toStopFacts(await readClusterView('members'), identity.instanceId), diagnosis: health.diagnosis() };
  }

  function whyFrozen(): string | null {
    return markersOnRoot(layout.state).drill.read()?.freeze?.hasEnded === false ? 'a drill has frozen etcd' : null;
  }

  const readObstacle = async (purpose: SheddingPurpose): Promise<string | null> =>
    whyFrozen() ?? whyNotStop(purpose, await readFacts());

  const clearStop = (purpose: SheddingPurpose, facts: StopFacts, diagnosis: Diagnosis): Promise<string | null> =>
    interventions.clearStop({ purpose, facts, why: describeDiagnosis(identity.instanceId, diagnosis) });

  /** Clients would return at once while the names still point here. Any doubt about the quorum ends the wait. */
  async function awaitNamesMoved(): Promise<void> {
    const untilMs = clock.monotonicMs() + getLongestAbsenceMs(health.sheddingFacts());
    let isOver = clock.monotonicMs() >= untilMs;
    async function wait(ms: number): Promise<void> {
      await clock.sleep(ms);
      if (isOver) throw new Error('etcd starts again');
    }
    async function followNames(): Promise<void> {
      const { state } = await readClusterView();
      if (state === null || isOver) return;
      await drain(state, { wait, untilMs });
      isOver = true;
    }
    if (!isOver) followNames().catch((error: Error) => log('names not followed', { reason: describeError(error) }));
    while (!isOver) {
      await clock.sleep(watchQuorumEveryMs);
      const late = clock.sleep(viewWithinMs).then(() => 'no view of the cluster');
      const doubt = await Promise.race([readObstacle('slow'), late]);
      isOver ||= doubt !== null || clock.monotonicMs() >= untilMs;
    }
  }

  async function restart(purpose: SheddingPurpose, diagnosis: Diagnosis): Promise<void> {
    const why = describeDiagnosis(identity.instanceId, diagnosis);
    log('shedding clients', { why }, 'warn');
    void record
      .audit({ what: `etcd on ${identity.instanceId} was restarted to end its client connections`, why })
      .catch((error: Error) => log('restart not in the audit trail', { error: describeError(error) }, 'error'));
    await supervisor.restart(purpose, async (command) => {
      // A new process has free descriptors.
      if (purpose === 'slow' && diagnosis.cause !== 'fileDescriptors') await awaitNamesMoved();
      // The start guard reads the volume, which would block the agent until that counts as hanging.
      if (purpose === 'stalledDisk') await Promise.race([volume.probe(), clock.sleep(hangsAfterMs + 1_000)]);
      return command;
    });
  }

  /** Takes no turn: the member does not vote, and cannot query the others. */
  async function shedCutOff(): Promise<string | null> {
    if (volume.fault() !== null) return 'the data volume has a fault';
    const others = await cutOff.confirm();
    if (others === null) return null;
    // Killed during a write, the member would seem to have lost entries.
    const end = readLogState(layout.dataDir, false);
    if (end === null || describeMissingEntries(end, notes.progress()) !== null) return 'the WAL is not written yet';
    const obstacle = await clearStop('cutOff', { ownId: null, members: null }, { condition: 'cutOff' });
    if (obstacle !== null) return obstacle;
    cutOff.noteShed(others);
    await restart('cutOff', { condition: 'cutOff' });
    return null;
  }

  async function shedInTurn(purpose: SheddingPurpose): Promise<string | null> {
    let restarted = Promise.resolve();
    const taken = await turns.take<string | null>('shed clients', async (turn) => {
      // The member must fail once more after the others have answered: until then, it may have waited for them.
      const [stopFacts] = await Promise.all([readFacts(), health.check()]);
      const facts = health.sheddingFacts();
      if (decideShedding(facts) !== purpose) return { changed: false, result: null };
      turn.check();
      const obstacle = whyFrozen() ?? (await clearStop(purpose, stopFacts, facts.diagnosis));
      if (obstacle !== null) return { changed: false, result: obstacle };
      health.noteRestart(facts.diagnosis);
      restarted = restart(purpose, facts.diagnosis);
      await Promise.race([restarted, clock.sleep(keepTurnMs)]);
      return { changed: false, result: null };
    });
    await restarted;
    return taken.busy ?? taken.result;
  }

  return async () => {
    const purpose = decideShedding(health.sheddingFacts());
    if (purpose === null) return null;
    if (purpose === 'cutOff') return shedCutOff();
    const obstacle =
      (await readObstacle(purpose)) ??
      (await interventions.readObstacle(purpose)) ??
      (await shedInTurn(purpose).catch(describeError));
    if (obstacle !== null) await clock.sleep(attemptAgainMs);
    return obstacle;
  };
}
