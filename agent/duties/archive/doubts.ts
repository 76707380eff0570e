/**
 * Makes the backups of a member whose data differs doubtful. The agent that finds the difference notes it in the record.
 * From there, any agent requests a new backup and stores the mark in the bucket, also after a crash or an outage of S3.
 */
import { Readable } from 'node:stream';
import { isDeepStrictEqual } from 'node:util';
import { type Agreements, type ComparisonFacts, noAgreements, updateAgreements } from '#model/data/agreements.ts';
import type { LastBackup } from '#model/data/backups.ts';
import { type DataVerdict, listDiffering } from '#model/data/memberData.ts';
import { type Doubt, formatDoubtKey } from '#model/formats/doubts.ts';
import type { ClusterRecord } from '../../clients/aws/record.ts';
import type { Upload } from '../../host/bucket.ts';
import { describeError } from '../../host/errors.ts';
import type { AgentBasics } from '../runtime/basics.ts';
import {
  type BackupAccess,
  createLockingUpload,
  makeArchivedBackup,
  type Packing,
  readClusterToken,
} from './makeBackup.ts';

export interface DoubtAccess extends BackupAccess, Pick<AgentBasics, 'upload'> {
  readonly record: BackupAccess['record'] & Pick<ClusterRecord, 'read' | 'replaceAgreements' | 'requestBackup'>;
}

const uploadTimeoutMs = 5_000;
/** Few agents write the item, and seldom. */
const writeAttempts = 5;

/**
 * Runs a comparison of the members' data, and notes what it means for their backups. No caller acts on a difference
 * before that, since a member that has left cannot be compared again.
 * @throws Error if a difference could not be noted
 */
export async function noteComparison<Comparison extends { readonly result: DataVerdict; readonly beganMs?: number }>(
  access: DoubtAccess,
  members: ComparisonFacts['members'],
  compare: () => Promise<Comparison>,
): Promise<Comparison> {
  const { record, clock, log } = access;
  const calledMs = clock.preciseMs();
  const comparison = await compare();
  const { result: verdict, beganMs = calledMs } = comparison;
  if (verdict.verdict === 'unknown') return comparison;

  async function note(): Promise<void> {
    const lastBackup = (await record.read('backup'))?.last;
    const facts = { verdict, members, beganMs, endedMs: clock.preciseMs(), lastBackup };
    await changeAgreements(record, (before) => updateAgreements(before, facts));
  }
  if (listDiffering(verdict).length === 0) {
    // An earlier agreement only makes more backups doubtful.
    await note().catch((error: Error) => log('agreement not noted', { error: describeError(error) }, 'warn'));
  } else {
    await note();
    await markDoubts(access).catch((error: Error) =>
      log('backups not marked yet', { error: describeError(error) }, 'warn'),
    );
  }
  return comparison;
}

/** Stores the marks of the noted doubts. Every agent calls it regularly. */
export async function markDoubts(access: DoubtAccess): Promise<void> {
  const { record } = access;
  for (const doubt of (await record.read('agreements'))?.unmarked ?? []) {
    // Another agent may reach the bucket, although this one does not.
    await record.requestBackup(doubt.untilMs);
    await markUntilNow(access, doubt);
    await changeAgreements(record, (before) => ({
      ...before,
      unmarked: before.unmarked.filter((one) => !isDeepStrictEqual(one, doubt)),
    }));
  }
}

/** Returns since when this member's backups are doubtful, in epoch milliseconds; null if they are not. */
export async function readOwnDoubt({ record, observe }: DoubtAccess): Promise<number | null> {
  const { agreedAtMs, doubtedAtMs } = (await record.read('agreements')) ?? noAgreements;
  if (Object.keys(doubtedAtMs).length === 0) return null;
  const id = (await observe()).member?.id ?? null;
  // Without its id, this member can be the doubted one.
  if (id === null) return 0;
  return id in doubtedAtMs ? (agreedAtMs[id] ?? 0) : null;
}

/**
 * As `makeArchivedBackup`, and marks the backup first if this member is in doubt. It checks that after the backup has
 * begun: a doubt that is noted later gets a later mark, which covers the backup too.
 */
export function backUpAndMark(access: DoubtAccess, timeoutMs: number, packing?: Packing): Promise<LastBackup> {
  let isChecked = false;
  const uploadData: Upload = async (...object) => {
    const sinceMs = isChecked ? null : await readOwnDoubt(access);
    if (sinceMs !== null) await markUntilNow(access, { member: access.identity.instanceId, sinceMs });
    isChecked = true;
    return access.uploadData(...object);
  };
  return makeArchivedBackup({ ...access, uploadData }, timeoutMs, access.clock.preciseMs, packing);
}

/** Stores a mark, and requests a backup that it does not cover. */
async function markUntilNow(access: DoubtAccess, { member, sinceMs }: Omit<Doubt, 'untilMs'>): Promise<void> {
  const { record, clock, log } = access;
  const doubt = { member, sinceMs, untilMs: clock.preciseMs() };
  const upload = await createLockingUpload(record, access.upload, clock.preciseMs);
  const key = formatDoubtKey(await readClusterToken(access), doubt);
  await upload(key, Readable.from([Buffer.from(JSON.stringify(doubt))]), {}, uploadTimeoutMs);
  log('backups marked as doubtful', { key }, 'warn');
  await record.requestBackup(doubt.untilMs + 1);
}

async function changeAgreements(
  record: DoubtAccess['record'],
  change: (before: Agreements) => Agreements,
): Promise<void> {
  for (let attempt = 0; attempt < writeAttempts; attempt++) {
    const recorded = await record.read('agreements');
    const { agreedAtMs, doubtedAtMs, unmarked } = recorded ?? noAgreements;
    const before = { agreedAtMs, doubtedAtMs, unmarked };
    const after = change(before);
    if (isDeepStrictEqual(after, before) || (await record.replaceAgreements(recorded, after))) return;
  }
  throw new Error('the item `agreements` was changed concurrently');
}
