/** Reads a state of the archive together with the evidence that `findFlaw` needs. */
import type { ArchiveRecord } from '#model/formats/archive.ts';
import type { RestorePoint } from '#model/record/recoveryRecord.ts';
import { Fault } from '#model/reports/faults.ts';
import { readItem } from '../../aws/record.ts';
import { findNewestPart, readDescription, readPart } from '../archive/archive.ts';
import { ignoreDamage } from '../archive/damage.ts';
import type { ArchiveSource } from '../archive/usableArchive.ts';
import type { ArchivedState } from '../decide/archivedState.ts';
import { type ArchiveEnd, describeFlaw, type Evidence, type Flaw, findFlaw } from '../decide/trust.ts';
import { type ChosenState, findState } from './chooseState.ts';

interface TrustOptions extends ArchiveSource, Pick<Evidence, 'behindMs'> {
  /** The state replaces no data, so the last one before a gap is returned with a warning. */
  readonly isOnlyRead?: boolean;
}

/**
 * Returns the state of a time or a revision, or the newest one; null if there is no backup from then or before.
 * @throws Fault `PreflightFailed` if it may lack requested writes
 */
export async function findTrustedState(
  to: RestorePoint | null,
  { behindMs, isOnlyRead = false, ...source }: TrustOptions = {},
): Promise<ChosenState | null> {
  if (to !== null) return findState(to, source);
  const archiveRecord = source.bucket === undefined ? await readItem('archive') : null;
  const state = await findState(null, source);
  const flaw = state && (await readFlaw(state, archiveRecord, { behindMs }));
  if (state && flaw?.hasBegunAgain && isOnlyRead)
    return { ...state, warnings: [...state.warnings, describeFlaw(flaw).text] };
  if (flaw !== null) throw new Fault('PreflightFailed', describeFlaw(flaw));
  return state;
}

/**
 * Returns why the newest state may lack writes, or null. Unlike `findTrustedState`, it leaves the refusal to the
 * caller, which can have another source or a confirmation.
 * @param state the newest one
 * @param archiveRecord the item `archive`, read before the state; null for another cluster's archive
 * @param isStrict also returns a gap that S3 may still close in the copy of another region
 */
export async function readFlaw(
  state: ArchivedState & Pick<ChosenState, 'bucket' | 'damagedObject'>,
  archiveRecord: ArchiveRecord | null,
  { behindMs, isStrict = false }: Pick<Evidence, 'behindMs'> & { readonly isStrict?: boolean } = {},
): Promise<Flaw | null> {
  const { bucket, damagedObject } = state;
  const end = await readArchiveEnd(state, archiveRecord, bucket);
  // infra/cdk/names.ts names the bucket of the setting `copyRegion`.
  const isCopy = !isStrict && bucket?.startsWith('copy-') === true;
  return findFlaw(state, { behindMs, damagedObject, end, isCopy }, Date.now());
}

/**
 * Returns how far the cluster has archived its log: from the record, or otherwise from the newest part in the bucket.
 */
async function readArchiveEnd(
  state: ArchivedState,
  archiveRecord: ArchiveRecord | null,
  bucket?: string,
): Promise<ArchiveEnd | null> {
  const { backup, endsAtGap } = state;
  const isOfSuccessor = async (clusterId: string) =>
    (await readDescription(backup.key, bucket)).clusterId !== clusterId;
  if (archiveRecord !== null) {
    const { id: archive, last, at, clusterId } = archiveRecord;
    const end = { archive, index: last.index, atMs: Date.parse(at) };
    return { ...end, isOfSuccessor: archive !== backup.archive && (await isOfSuccessor(clusterId)) };
  }
  const part = await findNewestPart(backup, bucket);
  if (part === null) return null;
  const end = { archive: part.archive, index: part.last, atMs: part.atMs };
  // This list is newer than the state, so a further part of the same log proves nothing.
  if (part.archive === backup.archive) return endsAtGap ? { ...end, isOfSuccessor: false } : null;
  const content = await readPart(part, bucket).catch(ignoreDamage);
  return { ...end, isOfSuccessor: content !== null && (await isOfSuccessor(content.clusterId)) };
}
