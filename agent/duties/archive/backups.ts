/** Backs up the cluster once a day, and before the members of a deleted cluster stop. */
import {
  type BackupRecord,
  backupIsDue,
  backupIsUrgent,
  backupProblems,
  failedTestProblems,
  lastBackupStep,
} from '#etcd/data/backups.ts';
import { answersReads } from '#etcd/rules/health.ts';
import { stepTimeoutMs } from '#etcd/versions/upgradeStep.ts';
import { clientAt } from '../../clients/etcd/currentClient.ts';
import { dataSize } from '../../host/etcdFiles.ts';
import type { AgentBasics } from '../basics.ts';
import type { Observation } from '../view/observe.ts';
import { readPauseReason } from '../view/operationLock.ts';
import { makeArchivedBackup } from './makeBackup.ts';

export interface Backups {
  /**
   * Makes a backup if one is due and this member is responsible.
   * @param foreign ids of the members that this cluster did not start, if this member leads
   */
  round(foreign?: readonly string[]): Promise<void>;
  /**
   * Makes the last backup before the cluster's members leave, or waits for the member that makes it. Reports a failure.
   */
  makeLastBackup(): Promise<void>;
  /** Time of the last backup in the record, ISO 8601; null if there is none, or it is unknown. */
  readonly lastAt: string | null;
  /** Archive whose log continues the last backup in the record; null if there is none, or it is unknown. */
  readonly archive: string | null;
  /**
   * Time of the newest state that a restore test has restored, ISO 8601; null if there is none, or this member does not
   * lead.
   */
  readonly restoreTestedAt: string | null;
}

/**
 * Longest backup of an empty database. After that, another member may begin, also if the first one is still working.
 */
const backupMs = 30_000;
const retryAfterMs = 10 * 60_000;
/** The deletion of an empty cluster continues after this, with or without a backup. */
const lastBackupMs = 60_000;
const pollMs = 1_000;
const callTimeoutMs = 3_000;

export function createBackups(parts: AgentBasics & { readonly observe: () => Promise<Observation> }): Backups {
  const { identity, layout, record, observe, reports, log, clock } = parts;
  const nowMs = clock.preciseMs;
  let lastAt: string | null = null;
  let archiveOfLast: string | null = null;
  let restoreTestedAt: string | null = null;
  /** After a failed backup, this member waits until this time, so that another member can make the next one. */
  let retryAtMs = 0;

  /** Returns whether this member's data is known to differ from the majority. Such data never becomes a backup. */
  async function differs(): Promise<boolean> {
    const [data, { member }] = await Promise.all([record.readData(), observe()]);
    return data?.findings.some(({ memberId }) => memberId === member?.id) === true;
  }

  /** Only the leader reports on backups and restore tests. */
  async function report(
    leads: boolean,
    facts: Omit<Parameters<typeof backupProblems>[0], 'testedAtMs'>,
  ): Promise<void> {
    const test = leads ? await record.readRestoreTest() : null;
    restoreTestedAt = test?.state ?? null;
    const testedAtMs = restoreTestedAt === null ? null : Date.parse(restoreTestedAt);
    reports.set('backup', leads ? [...failedTestProblems(test), ...backupProblems({ ...facts, testedAtMs })] : []);
  }

  async function round(foreign: readonly string[] = []): Promise<void> {
    const [known, request, archived, bootstrap, settings, observation] = await Promise.all([
      record.readBackup(),
      record.readBackupRequest(),
      record.readArchive(),
      record.readBootstrap(),
      record.readSettings(),
      observe(),
    ]);
    lastAt = known?.last?.at ?? null;
    archiveOfLast = known?.last?.archive ?? null;
    const { member, seen } = observation;
    // After a recovery, the record has the archive of the earlier cluster until the new leader begins one.
    const archive = archived?.clusterId === member?.clusterId ? archived : null;
    const createdAtMs = bootstrap?.createdAt === undefined ? null : Date.parse(bootstrap.createdAt);
    const facts = { record: known, nowMs: nowMs(), createdAtMs };
    await report(member?.isLeader === true, facts);
    const isDue = (isOdd: boolean) =>
      backupIsDue({
        ...facts,
        archive,
        requestedAt: request?.at,
        clusterVersion: seen.clusterVersion,
        copyRegion: settings?.copyRegion ?? 'none',
        member: {
          // A full database needs a backup more than others.
          healthy: answersReads(seen) && !seen.alarms.includes('CORRUPT'),
          isLeader: member?.isLeader === true,
          isLearner: seen.learner,
          differs: isOdd,
        },
        voters: member?.members.filter(({ id, isLearner }) => !isLearner && !foreign.includes(id)).length ?? 0,
      });
    if (!isDue(false) || nowMs() < retryAtMs) return;
    // After a split no member is known to be right, and the last backup may be.
    if (!isDue((await differs()) || (await record.readData())?.split !== undefined)) return;
    const isUrgent = backupIsUrgent(known?.last, archive, request?.at);
    if (isUrgent || (await readPauseReason('backUp', record)) === null) await backUp(known);
  }

  /**
   * Only the member whose write to the record succeeds makes the backup.
   * @returns whether this member did
   */
  async function backUp(known: BackupRecord | null): Promise<boolean> {
    const last = known?.last && { last: known.last };
    const startedMs = nowMs();
    const busyUntilMs = startedMs + stepTimeoutMs(backupMs, dataSize(layout.dataDir));
    if (!(await record.replaceBackup(known, { ...last, busyUntilMs }))) return false;
    const mine = { token: (known?.token ?? 0) + 1 } as BackupRecord;
    try {
      // Timers reject fractions of a millisecond.
      const made = await makeArchivedBackup(parts, Math.ceil(busyUntilMs - nowMs()), nowMs);
      const isLast = await record.replaceBackup(mine, { last: made, busyUntilMs: 0 });
      if (isLast) [lastAt, archiveOfLast] = [made.at, made.archive];
      return true;
    } catch (error) {
      retryAtMs = nowMs() + retryAfterMs;
      await record.replaceBackup(mine, { ...last, busyUntilMs: 0 }).catch(() => false);
      throw error;
    }
  }

  /** @returns whether this member may leave */
  async function stepOfLast(sinceMs: number): Promise<boolean> {
    const [known, { seen }] = await Promise.all([record.readBackup(), observe()]);
    const isCurrent = answersReads(seen);
    const member = {
      isCurrent,
      isLearner: seen.learner,
      differs: await differs(),
      revision: await clientAt(identity.address, callTimeoutMs).then(
        ({ client }) => client.revision(),
        () => undefined,
      ),
    };
    const step = lastBackupStep({ record: known, nowMs: nowMs(), sinceMs, member });
    return step === 'leave' || (step === 'make' && (await backUp(known)));
  }

  return {
    round,
    async makeLastBackup() {
      // No client knows this cluster, and its backup would keep the bucket.
      const isNew = await record.readBootstrap().then(
        (bootstrap) => bootstrap !== null && bootstrap.createdAt === undefined,
        () => false,
      );
      if (isNew) return;
      const sinceMs = nowMs();
      const untilMs = sinceMs + stepTimeoutMs(lastBackupMs, dataSize(layout.dataDir));
      let failure = 'the time is over';
      while (nowMs() < untilMs) {
        const mayLeave = await stepOfLast(sinceMs).catch((error: Error) => {
          failure = error.message;
          log('no last backup yet', { error: failure }, 'warn');
          return false;
        });
        if (mayLeave) return;
        await clock.sleep(pollMs);
      }
      // The record outlives the instance and its log.
      const what = `${identity.instanceId} leaves without a last backup of the cluster`;
      await record.audit({ what, why: failure }).catch(() => {});
    },
    get lastAt() {
      return lastAt;
    },
    get archive() {
      return archiveOfLast;
    },
    get restoreTestedAt() {
      return restoreTestedAt;
    },
  };
}
