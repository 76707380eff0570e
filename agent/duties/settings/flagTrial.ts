/** Chooses the operator's flags for each start of etcd, tries new ones, and records the result (model/process/flagTrial.ts). */
import { classifyExit, findExitReason } from '#model/process/exits.ts';
import { type Flags, sameFlags } from '#model/process/flags.ts';
import {
  chooseSafeFlags,
  decideFlagStep,
  type FlagFacts,
  type FlagRefusal,
  type FlagStep,
  type FlagsRecord,
  holdsTrial,
  listFlagProblems,
  mayBeTried,
  triesWantedFlags,
} from '#model/process/flagTrial.ts';
import { stepTimeoutMs } from '#model/rules/deadlines.ts';
import { answersReads } from '#model/rules/health.ts';
import { dataSize } from '#storage/dataDir.ts';
import { keptNote } from '../../host/keptNote.ts';
import { markersOnRoot, type NotedFlags } from '../../host/markers.ts';
import type { AgentBasics } from '../runtime/basics.ts';
import type { FlagTrial } from '../runtime/services/tuning.ts';

/** For an empty database. */
const startWithinMs = 60_000;
/** A trial has no result if etcd is killed or the instance reboots, which the flags can cause. */
const mostTrials = 3;

export function createFlagTrial({ identity, layout, record, reports, log, clock }: AgentBasics): FlagTrial {
  const member = identity.instanceId;
  const first: NotedFlags = { wanted: [], recorded: null, trying: null, refusal: null, trials: 0 };
  const note = keptNote(markersOnRoot(layout.state).flags, first, log);
  const change = (changes: Partial<NotedFlags>) => note.set({ ...note.value, ...changes });
  let isTrialRestart = false;
  let wantedSinceMs = clock.monotonicMs();
  let health = { pid: null as number | null, healthy: false, sinceMs: clock.monotonicMs() };

  function buildFacts(version: string): FlagFacts {
    return { ...note.value, recorded: note.value.recorded ?? { proven: [] }, member, version };
  }

  function know(wanted: Flags, recorded: FlagsRecord | null): void {
    const { trying, refusal, ...before } = note.value;
    const proven = recorded?.proven ?? [];
    const isNew = !sameFlags(wanted, before.wanted);
    if (isNew) wantedSinceMs = clock.monotonicMs();
    // A refusal ends when the settings change, or when another member has proved other flags or the same ones.
    const isOfProven = refusal !== null && sameFlags(refusal.flags, proven);
    const isOver = !sameFlags(proven, before.recorded?.proven ?? []) || (isNew && !isOfProven);
    change({
      wanted,
      recorded,
      trying: trying === null || sameFlags(trying, proven) ? null : trying,
      ...(isOver && { refusal: null }),
      ...(isNew && { trials: 0 }),
    });
  }

  function refuse(flags: Flags, version: string, why: string): void {
    const refusal: FlagRefusal = { flags, member, version, why };
    log('flags refused', { flags, why }, 'error');
    change({ refusal, trying: null });
  }

  async function recordStep({ state, event }: Extract<FlagStep, { state: unknown }>, facts: FlagFacts): Promise<void> {
    if (!(await record.replaceFlags(note.value.recorded, state))) return;
    know(facts.wanted, await record.read('flags'));
    if (event === undefined) return;
    await record.audit({
      what: `the flags of etcd were ${event} on ${member}`,
      why: state.refused?.why ?? 'it is healthy with them',
      before: { flags: facts.recorded.proven },
      after: { flags: facts.wanted },
    });
  }

  /** Whether the last exit was blamed on unproven flags, and etcd has not been healthy without them yet. */
  let isSuspicion = false;

  /** Only a trial needs the size of the data. On a stalled volume, reading it can block the agent. */
  function measureStartLimitMs({ trying }: FlagFacts): number {
    return stepTimeoutMs(startWithinMs, trying === null ? 0 : dataSize(layout.dataDir));
  }

  return {
    know,
    due(version) {
      const facts = buildFacts(version);
      return triesWantedFlags(facts) || holdsTrial(facts) ? facts.wanted : chooseSafeFlags(facts);
    },
    start(version, isFirstMember) {
      const { wanted, recorded } = note.value;
      const trials = version === note.value.version ? note.value.trials : 0;
      if (trials >= mostTrials && holdsTrial(buildFacts(version)))
        refuse(wanted, version, `etcd was interrupted in each of ${mostTrials} starts with them`);
      const facts = buildFacts(version);
      // The first members have no proven flags, and no clients that a failed start could harm.
      const tries = isTrialRestart ? holdsTrial(facts) : isFirstMember && recorded === null && mayBeTried(facts);
      isTrialRestart = false;
      change({ version, trying: tries ? wanted : null, trials: trials + Number(tries) });
      return tries ? wanted : chooseSafeFlags(facts);
    },
    isTrying: () => triesWantedFlags(note.value),
    async whileTrying(restart) {
      isTrialRestart = true;
      await restart().finally(() => {
        isTrialRestart = false;
      });
    },
    explainsExit(lastOutput) {
      const { version, trying } = note.value;
      if (version === undefined) return false;
      const isNamed = classifyExit(lastOutput) === 'flag';
      const flags = trying ?? (isNamed ? chooseSafeFlags(buildFacts(version)) : []);
      // etcd also fails without the new flags.
      if (isSuspicion && flags.length === 0) change({ refusal: null });
      isSuspicion = trying !== null && !isNamed;
      if (trying === null && flags.length === 0) return false;
      refuse(flags, version, findExitReason(lastOutput) ?? 'etcd ended without a message');
      return true;
    },
    async review({ pid, status, member: own }, restart) {
      const nowMs = clock.monotonicMs();
      const healthy = answersReads(status);
      if (health.pid !== pid || health.healthy !== healthy) health = { pid, healthy, sinceMs: nowMs };
      if (healthy) isSuspicion = false;
      const version = status.serverVersion ?? note.value.version;
      if (version === undefined) return;
      const facts = buildFacts(version);
      reports.set('flags', listFlagProblems(facts));
      const withinMs = measureStartLimitMs(facts);
      const step = decideFlagStep({
        ...facts,
        healthy,
        forMs: nowMs - health.sinceMs,
        startWithinMs: withinMs,
        leads: own?.isLeader === true,
        members: status.members,
        wantedForMs: nowMs - wantedSinceMs,
      });
      if (step.action === 'return') {
        const error = status.readAndWrite.ok ? 'it has no leader' : status.readAndWrite.error;
        // Without a trial of its own, the member is one of the first, and may have waited for the others.
        if (holdsTrial(facts) && sameFlags(facts.trying ?? [], facts.wanted))
          refuse(facts.wanted, version, `etcd was not healthy within ${Math.round(withinMs / 1000)} s: ${error}`);
        return restart();
      }
      if (step.action !== 'none') await recordStep(step, facts);
    },
  };
}
