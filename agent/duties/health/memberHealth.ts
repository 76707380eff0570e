/** Collects the evidence for the diagnosis of this member (model/rules/diagnosis.ts). */

import { classifyExit } from '#model/process/exits.ts';
import type { Heading } from '#model/reports/codes.ts';
import type { Problem } from '#model/reports/problems.ts';
import { type Condition, type Diagnosis, diagnose, type Evidence } from '#model/rules/diagnosis.ts';
import type { SheddingFacts } from '#model/rules/shedding.ts';
import { fallBackTo } from '../../host/errors.ts';
import { keptNote } from '../../host/keptNote.ts';
import { markersOnRoot, type Shedding } from '../../host/markers.ts';
import { readRewrittenFiles } from '../../host/vitalSigns.ts';
import type { AgentContext } from '../runtime/context.ts';
import type { Observation } from '../runtime/view/observe.ts';
import type { CutOffWatch } from './cutOffWatch.ts';
import type { DiskWatch } from './diskWatch.ts';
import { type Examination, startExamination } from './examination.ts';
import type { NetworkWatch } from './networkWatch.ts';

export interface MemberHealth {
  /** Makes a health check. Must be called every few seconds. */
  check(): Promise<Observation>;
  /** Must be called every second. */
  examine(): void;
  /** @param observation default: that of the last check */
  diagnosis(observation?: Observation): Diagnosis;
  sheddingFacts(): SheddingFacts;
  /** Must be called before a restart of a hung or slow member. */
  noteRestart(diagnosis: Diagnosis): void;
}

export interface HealthSources {
  readonly disks: Pick<DiskWatch, 'slowFsyncMs'>;
  readonly network: Pick<NetworkWatch, 'state'>;
  readonly cutOff: Pick<CutOffWatch, 'leftBehind' | 'lastShedding'>;
  /** What this member has reported within the last seconds; null if it does not answer. */
  readonly ownSample: () => object | null;
}

const damages: readonly Heading[] = ['data-volume-failed', 'disk-outdated', 'log-damaged'];

export function createMemberHealth(context: AgentContext, sources: HealthSources): MemberHealth {
  const { identity, layout, supervisor, observe, reports, clock, log } = context;
  const markers = markersOnRoot(layout.state);
  const answeredPid = keptNote(markers.answeredPid, null, log);
  const lastRestart = keptNote(markers.sickRestart, null, log);
  let lastCheck: Observation | null = null;
  let databaseBytes: number | null = null;
  let examination: Examination | null = null;
  /** The files of an earlier transfer, which are no sign of work. */
  let leftovers: string | null = null;
  let isListingLeftovers = false;
  let unchanged: { readonly condition: Condition; readonly sinceMs: number } = { condition: 'unknown', sinceMs: 0 };

  const hasAnswered = (): boolean => supervisor.pid !== null && answeredPid.value === supervisor.pid;

  function isDamaged(): boolean {
    if (supervisor.crashLooping && classifyExit(supervisor.supervision.lastExit ?? '') === 'corrupt') return true;
    return reports.all().some(({ heading }) => damages.includes(heading));
  }

  function findShedAs(): Diagnosis | null {
    if (sources.cutOff.lastShedding() !== null) return { condition: 'cutOff' };
    // If the noted process still runs, its agent ended before the restart, or could not stop it.
    return lastRestart.value?.pid === supervisor.pid ? null : (lastRestart.value?.diagnosis ?? null);
  }

  function collectEvidence(observation = lastCheck): Evidence {
    const status = observation?.pid === supervisor.pid ? observation.status : null;
    const { roundTripMs, slowForMs } = sources.network.state();
    return {
      serves: status?.readAndWrite.ok === true,
      timesOut: status?.readAndWrite.ok === false && status.readAndWrite.isTimeout === true,
      isLearner: status?.learner === true,
      hasAnswered: hasAnswered(),
      answersOpenConnection: sources.ownSample() !== null,
      isDamaged: isDamaged(),
      leftBehind: sources.cutOff.leftBehind(),
      shedAs: findShedAs(),
      slowFsyncMs: sources.disks.slowFsyncMs(),
      slowRoundTripMs: slowForMs > 0 ? roundTripMs : null,
      databaseBytes,
      findings: examination?.findings(supervisor.pid) ?? null,
    };
  }

  /** One read at a time, since it keeps a thread while the volume hangs. */
  async function listLeftovers(): Promise<void> {
    if (isListingLeftovers) return;
    isListingLeftovers = true;
    leftovers = await readRewrittenFiles(layout.dataDir).catch(fallBackTo(null));
    isListingLeftovers = false;
  }

  function sampleIfFailing(): void {
    const { pid, version } = supervisor;
    if (pid === null || version === null || lastCheck?.pid !== pid || lastCheck.status.readAndWrite.ok) {
      examination = null;
      return;
    }
    if (examination?.findings(pid) == null) examination = startExamination(context, pid, leftovers);
    // More patience changes nothing about a rejection.
    const mayAnswer = hasAnswered() && lastCheck.status.readAndWrite.isTimeout === true;
    examination.sample(mayAnswer ? { version, clusterVersion: lastCheck.status.clusterVersion } : null);
  }

  return {
    async check() {
      lastCheck = await observe();
      databaseBytes = lastCheck.database?.bytes ?? databaseBytes;
      if (lastCheck.status.serverVersion !== null) answeredPid.set(lastCheck.pid);
      if (lastCheck.status.readAndWrite.ok) {
        examination = null;
        void listLeftovers();
      }
      return lastCheck;
    },
    examine() {
      if (sources.ownSample() !== null) answeredPid.set(supervisor.pid);
      sampleIfFailing();
      const evidence = collectEvidence();
      const diagnosis = diagnose(evidence);
      const { condition } = diagnosis;
      // A member that receives a snapshot has not caught up either, but its network works again.
      const shedding = condition === 'cutOff' ? sources.cutOff.lastShedding() : null;
      reports.set('shedding', shedding === null ? [] : [describeShedding(identity.instanceId, shedding)]);
      if (condition === unchanged.condition) return;
      unchanged = { condition, sinceMs: clock.monotonicMs() };
      log('diagnosis', { ...diagnosis, findings: evidence.findings });
      if (condition === 'serving' && lastRestart.value !== null)
        lastRestart.set({ ...lastRestart.value, diagnosis: null });
    },
    diagnosis: (observation) => diagnose(collectEvidence(observation)),
    sheddingFacts() {
      const evidence = collectEvidence();
      const diagnosis = diagnose(evidence);
      const unchangedMs = diagnosis.condition === unchanged.condition ? clock.monotonicMs() - unchanged.sinceMs : 0;
      const sinceRestartMs = Math.abs(clock.awsMs() - (lastRestart.value?.atMs ?? 0));
      return { ...evidence, diagnosis, unchangedMs, sinceRestartMs };
    },
    noteRestart({ isProgressing: _, isLoaded: __, ...diagnosis }) {
      lastRestart.set({ pid: supervisor.pid, diagnosis, atMs: clock.awsMs() });
    },
  };
}

function describeShedding(instanceId: string, { at }: Shedding): Problem {
  return {
    text: `${instanceId} is partitioned: the other members commit without it. Its agent restarted etcd at ${at} to move the clients to them, and etcd answers no request until it has a leader. Check the network between the members`,
    heading: 'member-cut-off',
    member: instanceId,
    since: at,
  };
}
