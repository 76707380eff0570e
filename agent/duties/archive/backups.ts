/** Backs up the cluster once a day, and before the members of a deleted cluster stop. */
import { listGapProblems } from '#model/data/archiveGaps.ts';
import { whyBackupIsUseless } from '#model/data/backupClaim.ts';
import {
  type BackupNeed,
  type BackupRecord,
  decideLastBackupStep,
  isBackupDue,
  isBackupNeeded,
  isBackupUrgent,
  listBackupProblems,
  listFailedTestProblems,
} from '#model/data/backups.ts';
import { stepTimeoutMs } from '#model/rules/deadlines.ts';
import { answersReads } from '#model/rules/health.ts';
import { dataSize } from '#storage/dataDir.ts';
import { LogDamage } from '#storage/wal/damage.ts';
import { connectToRunningEtcd } from '../../clients/etcd/currentClient.ts';
import { countOpenSnapshots } from '../../clients/etcd/etcdSnapshot.ts';
import { describeError, fallBackTo, logIfProgrammingError } from '../../host/errors.ts';
import { attempts } from '../../host/poll.ts';
import type { AgentBasics } from '../runtime/basics.ts';
import type { Backups } from '../runtime/services/backups.ts';
import type { Observation } from '../runtime/view/observe.ts';
import { readPauseReason } from '../runtime/view/operationLock.ts';
import { BackupGaveWay, type ClaimedBackupOptions, createBackupClaim } from './backupClaim.ts';
import { createDamageWatch } from './damagedLog.ts';
import { readOwnDoubt } from './doubts.ts';
import { type Packing, uploadCopy } from './makeBackup.ts';
import { paceBackup } from './paceBackup.ts';

/** The time for the backup of an empty database. */
const emptyBackupMs = 30_000;
/** Added to the expected time of a backup that makes progress. */
const overtimeMs = 3_600_000;
/** The pause doubles with each failure in a row. */
const retryAfterMs = { first: 60_000, longest: 600_000 };
/** For an empty cluster. A member that still waits for the last backup then reports why, and checks its quorum again. */
const lastBackupMs = 60_000;
const pollMs = 1_000;
const callTimeoutMs = 3_000;

export function createBackups(parts: AgentBasics & { readonly observe: () => Promise<Observation> }): Backups {
  const { identity, layout, record, observe, reports, log, clock } = parts;
  const nowMs = clock.preciseMs;
  let lastAt: string | null = null;
  let restoreTestedAt: string | null = null;
  /** After a failed backup, this member waits until this time, so that another member can make the next one. */
  let retryAtMs = 0;
  let failures = 0;
  let isRunning = false;
  let hasGivenWay = false;
  /** Records a complete backup of this member; null if the record has them all. */
  let recordBackup: (() => Promise<void>) | null = null;
  /** Since when this member waits for the last backup; null if it does not leave. */
  let leavingSinceMs: number | null = null;
  /** Since when the cluster needs the backup after the one of `lastAt`; null if it needs none now. */
  let neededSinceMs: number | null = null;
  const watchDamage = createDamageWatch(parts);

  /** Returns whether this member's data is known to differ from the majority. Such data never becomes a backup. */
  async function differsFromMajority(): Promise<boolean> {
    const [data, { member }] = await Promise.all([record.read('data'), observe()]);
    return data?.findings.some(({ memberId }) => memberId === member?.id) === true;
  }

  /** After a split no member is known to be right, and the last backup may be. */
  async function isInDoubt(): Promise<boolean> {
    return (await record.read('data'))?.split !== undefined || (await readOwnDoubt(parts)) !== null;
  }

  /** Only the leader reports on backups and restore tests. */
  async function reportOnBackups(leads: boolean, facts: BackupNeed): Promise<void> {
    const test = leads ? await record.read('restore-test') : null;
    restoreTestedAt = test?.state ?? null;
    const testedAtMs = restoreTestedAt === null ? null : Date.parse(restoreTestedAt);
    reports.set(
      'backup',
      leads
        ? [
            ...listFailedTestProblems(test),
            ...listBackupProblems({ ...facts, testedAtMs }),
            ...listGapProblems(facts.archive, facts.nowMs),
          ]
        : [],
    );
  }

  async function readNeed({ member, status: { clusterVersion } }: Observation): Promise<BackupNeed> {
    const [recorded, request, archived, bootstrap, settings] = await Promise.all([
      record.read('backup'),
      record.read('backup-request'),
      record.read('archive'),
      record.read('bootstrap'),
      record.read('settings'),
    ]);
    return {
      record: recorded,
      nowMs: nowMs(),
      createdAtMs: bootstrap?.createdAt === undefined ? null : Date.parse(bootstrap.createdAt),
      // After a recovery, the record has the archive of the earlier cluster until the new leader begins one.
      archive: archived?.clusterId === member?.clusterId ? archived : null,
      requestedAt: request?.at,
      clusterVersion,
      copyRegion: settings?.copyRegion ?? 'none',
    };
  }

  async function round(foreign: readonly string[] = []): Promise<void> {
    await recordBackup?.();
    const observation = await observe();
    const need = await readNeed(observation);
    if (lastAt !== (need.record?.last?.at ?? null)) neededSinceMs = null;
    lastAt = need.record?.last?.at ?? null;
    await reportOnBackups(observation.member?.isLeader === true, need);
    await backUpIfDue(need, observation, foreign);
  }

  /** Returns for how long the cluster has needed a backup; null if it needs none, or that waits for an operation. */
  async function measureNeed(need: BackupNeed): Promise<number | null> {
    const isUrgent = isBackupUrgent(need.record?.last, need.archive, need.requestedAt);
    const isNeeded = isBackupNeeded(need) && (isUrgent || (await readPauseReason('backUp', record)) === null);
    neededSinceMs = isNeeded ? (neededSinceMs ?? need.nowMs) : null;
    return neededSinceMs === null ? null : need.nowMs - neededSinceMs;
  }

  async function backUpIfDue(need: BackupNeed, observation: Observation, foreign: readonly string[]): Promise<void> {
    const { member, status } = observation;
    const memberId = member?.id ?? null;
    const hasDamagedLog = await watchDamage(memberId);
    const neededForMs = await measureNeed(need);
    if (neededForMs === null || nowMs() < retryAtMs) return;
    const own = {
      // A full database needs a backup more than others.
      healthy: answersReads(status) && !status.alarms.includes('CORRUPT'),
      isLeader: member?.isLeader === true,
      isLearner: status.learner,
      differs: (await differsFromMajority()) || (await isInDoubt()),
      hasDamagedLog,
    };
    const voters = member?.members.filter(({ id, isLearner }) => !isLearner && !foreign.includes(id)).length ?? 0;
    if (!isBackupDue({ ...need, neededForMs, member: own, voters })) return;
    await backUp(need.record, planDueBackup(need, observation)).catch(async (error: Error) => {
      if (error instanceof LogDamage && (await watchDamage(memberId)) && voters === 1) await copyDamaged();
      throw error;
    });
  }

  const getExpectedMs = (): number => stepTimeoutMs(emptyBackupMs, dataSize(layout.dataDir));

  /** A routine backup leaves most of the CPU and the disk to etcd. Any other runs at full speed. */
  function planDueBackup(need: BackupNeed, observation: Observation): ClaimedBackupOptions {
    const at = new Date(nowMs()).toISOString();
    const isUrgent = need.archive === null || isBackupUrgent(need.record?.last, need.archive, need.requestedAt);
    // A full database is defragmented only after the backup.
    const isRoutine = !isUrgent && !observation.status.alarms.includes('NOSPACE');
    async function readWhyUseless(): Promise<string | null> {
      const current = await readNeed(observation);
      const hasArchiveEnded = current.archive?.id !== need.archive?.id;
      const isNeeded = isBackupNeeded(current);
      return whyBackupIsUseless({ ...current, at, isRoutine, hasArchiveEnded, hasGivenWay, isNeeded });
    }
    const paced: Packing = {
      blocksAtOnce: 1,
      through: (blocks) => paceBackup(blocks, parts, () => leavingSinceMs !== null),
    };
    return { timeoutMs: getExpectedMs() + overtimeMs, readWhyUseless, ...(isRoutine && paced) };
  }

  /** Saves the data of a member for which no other can make a backup. Its database does not depend on its log. */
  async function copyDamaged(): Promise<void> {
    const { key } = await uploadCopy(parts, 'damaged');
    const what = `the data of ${identity.instanceId} is copied to ${key}`;
    await record
      .audit({ what, why: 'its WAL is damaged, and no other member has made a backup' })
      .catch(logIfProgrammingError);
  }

  /**
   * Claims the backup in the record, and makes it. Only the member whose claim succeeds does.
   * @returns whether this member has made the backup
   */
  async function backUp(recorded: BackupRecord | null, options: ClaimedBackupOptions): Promise<boolean> {
    const claim = createBackupClaim(parts, options.through !== undefined);
    if (!(await claim.take(recorded))) return false;
    isRunning = true;
    const made = await claim
      .backUp(options)
      .catch(handleFailure)
      .finally(() => {
        isRunning = false;
      });
    hasGivenWay = made === null;
    if (made === null) return false;
    failures = 0;
    lastAt = made.at;
    recordBackup = async () => {
      await claim.end(made);
      recordBackup = null;
    };
    await recordBackup();
    return true;
  }

  function handleFailure(error: Error): null {
    if (error instanceof BackupGaveWay) {
      log('backup stopped', { reason: describeError(error) });
      return null;
    }
    retryAtMs = nowMs() + Math.min(retryAfterMs.first * 2 ** failures++, retryAfterMs.longest);
    throw error;
  }

  /** @returns whether this member may leave */
  async function takeLastBackupStep(sinceMs: number): Promise<boolean> {
    await recordBackup?.();
    const [recorded, { member: own, status }] = await Promise.all([record.read('backup'), observe()]);
    // A member in doubt leaves the backup to the others first, as one without a quorum does.
    const isCurrent = answersReads(status) && !(await isInDoubt());
    const member = {
      isCurrent,
      isLearner: status.learner,
      differs: await differsFromMajority(),
      hasDamagedLog: await watchDamage(own?.id ?? null),
      revision: await connectToRunningEtcd(identity.address, callTimeoutMs).then(
        ({ client }) => client.revision(),
        fallBackTo(undefined),
      ),
    };
    const step = decideLastBackupStep({ record: recorded, nowMs: nowMs(), sinceMs, member });
    if (step === 'copy') await copyDamaged();
    return step === 'make' ? backUp(recorded, { timeoutMs: getExpectedMs() }) : step !== 'wait';
  }

  return {
    round,
    async makeLastBackup() {
      leavingSinceMs ??= nowMs();
      const sinceMs = leavingSinceMs;
      const withinMs = stepTimeoutMs(lastBackupMs, dataSize(layout.dataDir));
      const patience = { everyMs: pollMs, withinMs, clock: { ...clock, monotonicMs: nowMs }, isStrict: true };
      let failure = 'another member is making it';
      for await (const _ of attempts(patience)) {
        const mayLeave = await takeLastBackupStep(sinceMs).catch((error: Error) => {
          failure = describeError(error);
          log('no last backup yet', { error: failure }, 'warn');
          return false;
        });
        if (mayLeave) return;
      }
      throw new Error(`the last backup is not complete: ${failure}`);
    },
    get openSnapshots() {
      return countOpenSnapshots();
    },
    get isRunning() {
      return isRunning;
    },
    get lastAt() {
      return lastAt;
    },
    get restoreTestedAt() {
      return restoreTestedAt;
    },
  };
}
