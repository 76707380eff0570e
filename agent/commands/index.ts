/** Receives commands, runs each of them once, and delivers its outcome. */

import { join } from 'node:path';
import { Fault } from '#model/reports/faults.ts';
import { shortenText } from '#model/reports/shortTexts.ts';
import type { TaskTokens } from '../clients/aws/taskToken.ts';
import type { Tuning } from '../duties/runtime/services/tuning.ts';
import { readAuthState } from '../duties/runtime/view/authState.ts';
import { describeError, fallBackTo } from '../host/errors.ts';
import type { Log } from '../host/log.ts';
import { markersOnRoot } from '../host/markers.ts';
import { onlyReads } from '../protocol/commands.ts';
import type { CommandEnvelope, CommandName, CommandOutcome, CommandReply, Commands, Description } from '../protocol.ts';
import {
  awaitNewVoter,
  holdOldCluster,
  releaseOldCluster,
  removeAdoptionMember,
  switchOldNames,
  takeLeadership,
} from './adoption.ts';
import type { AdoptionParts } from './adoptionContext.ts';
import { type AwaitHealthyContext, awaitHealthy } from './awaitHealthy.ts';
import { awaitMemberGone, awaitNewMember } from './awaitMembership.ts';
import { awaitTiming } from './awaitTiming.ts';
import { backUp } from './backUp.ts';
import { awaitClusterVersion, prepareDowngrade, takeRaftSnapshot } from './clusterVersion.ts';
import type { CommandContext } from './commandContext.ts';
import { describe } from './describe.ts';
import type { Drills } from './drill/index.ts';
import { parseEnvelope } from './envelope.ts';
import { installRelease } from './installRelease.ts';
import { openLedger, type StoredCommand, undelivered } from './ledger.ts';
import { findLostQuorum } from './lostQuorum.ts';
import { measureOldValues } from './measureOldValues.ts';
import { measureRoundTrips } from './measureRoundTrips.ts';
import { observeOldMembers } from './observeOldMembers.ts';
import { outlastAws } from './outlastAws.ts';
import { pauseInstance } from './pauseInstance.ts';
import { putKeys } from './putKeys.ts';
import { reconfigureMember } from './reconfigureMember.ts';
import { reviveMember } from './reviveMember.ts';
import { storeMemberData } from './storeMemberData.ts';
import { survey } from './survey.ts';
import { surveyOldCluster } from './surveyOldCluster.ts';
import { upgradeMember } from './upgradeMember.ts';
import { countV2Requests, listChangedV2Keys } from './v2Clients.ts';
import { checkV2Store, deleteV2Keys } from './v2Store.ts';

export interface CommandsOptions {
  /** Folder of the agent's own state. */
  readonly state: string;
  readonly tokens: TaskTokens;
  readonly log: Log;
  readonly current: () => Promise<Description>;
  readonly health: Omit<AwaitHealthyContext, 'log' | 'receivedAtMs'>;
  readonly upgrade: Omit<CommandContext, 'receivedAtMs' | 'isSuperseded' | 'isAbandoned' | 'fencingToken'>;
  readonly adoption: AdoptionParts;
  readonly tuning: Pick<Tuning, 'current' | 'isPending'>;
  readonly drills: Drills;
}

export interface CommandReceiver {
  /** Accepts a payload. Without a task token, the reply contains the outcome if the command ends within 8 s. */
  receive(payload: string): Promise<CommandReply>;
  /** Resumes the commands that an earlier agent did not finish. */
  resume(): void;
}

type Verbs = {
  readonly [Name in CommandName]: (input: Commands[Name]['input']) => Promise<Commands[Name]['result']>;
};

const defaultHeartbeatSeconds = 10;
/** A survey of an etcd that hangs takes 6 s: each call has a timeout of 1.5 s. */
const answerWithinMs = 8_000;
/** A cause can quote a key. It shares a reply of 24,000 characters with the description of the member. */
const mostCauseBytes = 4_000;

/** The steps of a hop or a reconfiguration. They are repeated as a whole after a passing error of AWS. */
const rollingSteps: readonly CommandName[] = [
  'installRelease',
  'reviveMember',
  'backUp',
  'deleteV2Keys',
  'checkV2Store',
  'prepareDowngrade',
  'upgradeMember',
  'reconfigureMember',
  'awaitClusterVersion',
  'takeRaftSnapshot',
];

export function createCommands(options: CommandsOptions): CommandReceiver {
  const { state, tokens, log } = options;
  const ledger = openLedger(join(state, 'ledger'), log);
  const fencing = createFencing(state);
  const running = new Map<string, Promise<CommandOutcome>>();
  const failed = (error: unknown) => toOutcome(error, options.upgrade.identity.instanceId);

  /** @param isResumed whether an earlier agent has received it */
  function run(stored: StoredCommand, isResumed = false): Promise<CommandOutcome> {
    const { envelope, entry } = stored;
    const known = running.get(entry.id);
    if (known !== undefined) return known;
    const taskTokens = () => ledger.find(entry.id)?.taskTokens ?? [];
    const over = new Set<string>();
    // The execution can have been stopped while no agent ran.
    let isUnconfirmed = isResumed;
    const isAbandoned = () => isUnconfirmed || (over.size > 0 && taskTokens().every((token) => over.has(token)));
    async function sendHeartbeats(): Promise<void> {
      await Promise.all(taskTokens().map(async (token) => (await tokens.heartbeat(token)) || over.add(token)));
      isUnconfirmed = false;
      if (envelope.fencingToken === undefined || isAbandoned()) return;
      // This command is what brings the quorum back.
      if (envelope.command === 'reviveMember') return;
      // The command itself continues as after a stop, since it may have to restore the old release.
      const fault = await findLostQuorum(envelope.fencingToken, options.upgrade).catch(fallBackTo(null));
      if (fault !== null) await Promise.all(taskTokens().map((token) => tokens.finish(token, failed(fault))));
    }
    const beat = setInterval(sendHeartbeats, (envelope.heartbeatSeconds ?? defaultHeartbeatSeconds) * 1000);
    if (isResumed) void sendHeartbeats();
    const outcome = execute(envelope, performance.now() - (isResumed ? sinceMs(stored) : 0), isAbandoned)
      .then((result): CommandOutcome => ({ status: 'succeeded', result }), failed)
      .then((ended) => {
        clearInterval(beat);
        log('command ended', { id: entry.id, ...(ended.status === 'failed' ? ended : { status: ended.status }) });
        deliver(unlessLost(() => ledger.finish(entry.id, ended)) ?? ledger.find(entry.id) ?? stored, ended);
        return ended;
      })
      .finally(() => running.delete(entry.id));
    running.set(entry.id, outcome);
    return outcome;
  }

  function deliver(stored: StoredCommand, outcome: CommandOutcome): void {
    for (const token of undelivered(stored))
      void tokens.finish(token, outcome).then(() => unlessLost(() => ledger.deliver(stored.entry.id, token)));
  }

  /** Continues if the ledger cannot be read: an agent that exited here would exit again after each restart. */
  function unlessLost<T>(note: () => T): T | null {
    try {
      return note();
    } catch (error) {
      log('not noted in the ledger', { error: describeError(error) }, 'error');
      return null;
    }
  }

  async function execute(
    envelope: CommandEnvelope,
    receivedAtMs: number,
    isAbandoned: () => boolean,
  ): Promise<unknown> {
    const { command, input, fencingToken = 0 } = envelope;
    const isSuperseded = () => fencing.newest() > fencingToken;
    const upgrade: CommandContext = { ...options.upgrade, receivedAtMs, fencingToken, isSuperseded, isAbandoned };
    const adoption = { ...upgrade, ...options.adoption };
    const verbs: Verbs = {
      describe: (asked) => describe(asked, options.current, () => readAuthState(options.upgrade), ledger),
      pause: (asked) => pauseInstance(asked, upgrade),
      awaitHealthy: (asked) => awaitHealthy(asked, { ...options.health, log, receivedAtMs }),
      awaitNewMember: (asked) => awaitNewMember(asked, { ...options.health, log, receivedAtMs }),
      awaitMemberGone: (asked) => awaitMemberGone(asked, { ...options.health, log, receivedAtMs }),
      survey: () => survey(upgrade),
      installRelease: (asked) => installRelease(asked, upgrade),
      reviveMember: (asked) => reviveMember(asked, upgrade),
      upgradeMember: (asked) => upgradeMember(asked, upgrade),
      reconfigureMember: (asked) => reconfigureMember(asked, upgrade),
      prepareDowngrade: (asked) => prepareDowngrade(asked, upgrade),
      awaitClusterVersion: (asked) => awaitClusterVersion(asked, upgrade),
      backUp: (asked) => backUp(asked, upgrade),
      countV2Requests: () => countV2Requests(upgrade),
      listChangedV2Keys: (asked) => listChangedV2Keys(asked, upgrade),
      checkV2Store: () => checkV2Store(upgrade),
      deleteV2Keys: () => deleteV2Keys(upgrade),
      takeRaftSnapshot: (asked) => takeRaftSnapshot(asked, upgrade),
      storeMemberData: (asked) => storeMemberData(asked, upgrade),
      putKeys: (asked) => putKeys(asked, upgrade),
      surveyOldCluster: () => surveyOldCluster(adoption),
      measureOldValues: (asked) => measureOldValues(asked, adoption),
      holdOldCluster: (asked) => holdOldCluster(asked, adoption),
      awaitNewVoter: (asked) => awaitNewVoter(asked, adoption),
      takeLeadership: (asked) => takeLeadership(asked, adoption),
      switchOldNames: (asked) => switchOldNames(asked, adoption),
      observeOldMembers: (asked) => observeOldMembers(asked, adoption),
      removeAdoptionMember: (asked) => removeAdoptionMember(asked, adoption),
      releaseOldCluster: (asked) => releaseOldCluster(asked, adoption),
      measureRoundTrips: (asked) => measureRoundTrips(asked, upgrade),
      awaitTiming: (asked) =>
        awaitTiming(asked, { ...upgrade, withDataMs: options.health.withDataMs, tuning: options.tuning }),
      watchDrill: (asked) => options.drills.watch(asked, upgrade),
      confirmQuorum: () => options.drills.confirmQuorum(upgrade),
      killEtcd: () => options.drills.killEtcd(upgrade),
      freezeMember: (asked) => options.drills.freeze(asked, upgrade),
      describeDrill: async () => options.drills.describe(fencingToken),
    };
    // The envelope was validated, so the input belongs to its command.
    const work = () => (verbs[command] as (asked: unknown) => Promise<unknown>)(input);
    return rollingSteps.includes(command) ? outlastAws(upgrade, work) : work();
  }

  async function accept(envelope: CommandEnvelope): Promise<CommandReply> {
    fencing.check(envelope);
    const before = ledger.find(envelope.id);
    const stored = ledger.receive(envelope);
    log('command received', { id: envelope.id, command: envelope.command, again: before !== null });
    const { outcome } = stored.entry;
    if (outcome.status !== 'running') {
      deliver(stored, outcome);
      return { accepted: true, id: envelope.id, entry: stored.entry };
    }
    const ended = run(stored);
    if (envelope.taskToken === undefined)
      await Promise.race([ended, new Promise((resolve) => setTimeout(resolve, answerWithinMs).unref())]);
    return { accepted: true, id: envelope.id, entry: ledger.find(envelope.id)?.entry ?? stored.entry };
  }

  return {
    async receive(payload) {
      try {
        return await accept(parseEnvelope(payload));
      } catch (error) {
        const { fault, cause } = failed(error);
        log('command refused', { fault, cause }, 'warn');
        return { accepted: false, fault, cause };
      }
    },
    resume() {
      for (const stored of ledger.unfinished()) {
        const { id, outcome } = stored.entry;
        log('command resumed', { id, outcome: outcome.status });
        if (outcome.status === 'running') void run(stored, true);
        else deliver(stored, outcome);
      }
    },
  };
}

/**
 * Returns the age of a command by the system clock, since an earlier agent's monotonic time is lost. Returns 0 if the
 * clock was set back.
 */
function sinceMs({ entry }: StoredCommand): number {
  return Math.max(0, Date.now() - Date.parse(entry.receivedAt));
}

/** Rejects stale fencing tokens. Tokens only increase, so an operation that lost the lock cannot change anything. */
function createFencing(state: string) {
  const marker = markersOnRoot(state).fencingToken;
  const written = () => Number(marker.read()) || 0;
  /** The token of a command that only reads, if the disk had no space for it. */
  let unwritten = 0;
  const newest = () => Math.max(written(), unwritten);
  return {
    newest,
    check(envelope: CommandEnvelope): void {
      const { fencingToken } = envelope;
      if (fencingToken === undefined) return;
      if (fencingToken < newest()) {
        throw new Fault(
          'StaleToken',
          `its fencing token ${fencingToken} is stale (newest: ${newest()}), because another operation has taken the lock`,
        );
      }
      try {
        if (fencingToken > written()) marker.write(String(fencingToken));
      } catch (error) {
        if (!onlyReads(envelope.command)) throw error;
        unwritten = fencingToken;
      }
    },
  };
}

function toOutcome(error: unknown, member: string): Extract<CommandOutcome, { status: 'failed' }> {
  const fault =
    error instanceof Fault
      ? error
      : new Fault('CommandFailed', `the agent of ${member} failed: ${describeError(error)}`);
  const cause = shortenText(fault.message, mostCauseBytes);
  return { status: 'failed', fault: fault.name, cause, facts: { member, ...fault.facts } };
}
