import { type ArchiveRecord, parseBackupKey } from '#model/formats/archive.ts';
import type { DormantRecord, StoredData } from '#model/record/dormant.ts';
import type { Damage, RecoveringRecord, StoredMemberData } from '#model/record/recoveryRecord.ts';
import { hasChosen, loadAttempts } from '#model/rules/recovery.ts';
import { readArchive, readDormant } from '../../aws/record.ts';
import type { Handler } from '../../operations.ts';
import { renewLease } from '../../shared/lease.ts';
import { readOwnRecord, writeOwnRecord } from '../../shared/operationRecord.ts';
import { avoidDamage, describeRejectedBackup } from '../archive/damage.ts';
import { type ChosenState, findLastEntry, findState } from '../choosing/chooseState.ts';
import { readFlaw } from '../choosing/trustedState.ts';
import { getLastArchivedIndex } from '../decide/archivedState.ts';
import { getArchiveLeaseRule, getCopyLeaseRule, getStartLeaseRule } from '../decide/clientEffects.ts';
import { countLeftOutWrites } from '../decide/leftOutWrites.ts';
import { findWaitingData } from '../decide/recoveryPhase.ts';
import { chooseBestCopy, describeGap, isOlderThanLastStart } from '../decide/recoveryPlan.ts';
import { describeFlaw } from '../decide/trust.ts';
import { convertCopyToStoredData, prepareArchivedData, storeRecovered } from '../restoring/recoveredData.ts';
import { readCopies } from './copies.ts';

/**
 * Chooses the data from which the cluster continues, and stores it for the new instances. Can be repeated until one of
 * them has started.
 */
export const handler: Handler<'storeRecoveredData'> = async (input) => {
  const { execution, token } = input;
  await renewLease(input);
  const planned = await readOwnRecord('recovering', token);
  const copies = await readCopies(planned);
  // The count is recorded first, because the new cluster adds its own writes to the archive.
  const leftOut = planned.leftOut ?? countLeftOutWrites(planned, copies, (await readArchive())?.writes ?? 0);
  const record = { ...planned, leftOut };
  if (planned.leftOut === undefined) await writeOwnRecord(record);
  const { cluster, notLoaded = [], damaged = [] } = record;
  const { laterWrites, isCounted } = leftOut;
  const buildReport = ({ member: source, storedAt: to, damagedObject }: StoredData) => ({
    cluster,
    source,
    to,
    stored: copies,
    laterWrites,
    laterWritesAre: isCounted ? ('counted' as const) : ('atLeast' as const),
    ...reportNotLoaded(notLoaded, source),
    ...(damagedObject !== undefined && { damagedObject }),
  });
  const dormant = await readDormant();
  // An earlier attempt can have stored the data. It is kept, unless etcd could not load it.
  const hasFailedToLoad = (dormant?.notLoaded ?? 0) >= loadAttempts;
  const alreadyStored = dormant !== null && !hasFailedToLoad && hasChosen(record, dormant) ? dormant.data : null;
  const knownDamage = [...damaged, ...notLoaded.filter(isBackup).map(describeRejectedBackup)];
  const stored =
    alreadyStored ??
    (await storeRecovered({
      ...record,
      laterWrites,
      data: await avoidDamage((known) => chooseData(record, copies, dormant, known), knownDamage),
      before: dormant,
      who: execution,
      why: 'RecoverCluster',
    }));
  await writeOwnRecord({ ...record, chosenAt: record.chosenAt ?? new Date().toISOString() });
  return buildReport(stored);
};

const isBackup = (name: string): boolean => parseBackupKey(name) !== null;

/** The report names the archive only if none of its backups is used. Otherwise, a warning names the skipped ones. */
function reportNotLoaded(names: readonly string[], source: string): { readonly notLoaded?: readonly string[] } {
  const sources = new Set(names.map((name) => (isBackup(name) ? 'archive' : name)));
  sources.delete(source);
  return sources.size > 0 ? { notLoaded: [...sources] } : {};
}

/** Returns the data from which the cluster continues: a member's copy, the data of its last start, or the archive. */
async function chooseData(
  record: RecoveringRecord,
  oldMemberCopies: readonly StoredMemberData[],
  dormant: DormantRecord | null,
  damaged: readonly Damage[],
): Promise<StoredData> {
  const { to, from, resumedAt, startedWith, differing, notLoaded = [] } = record;
  const isNewest = to === null && from === null;
  // The last member has stored its data since the recovery began.
  const waiting = findWaitingData(dormant);
  if (isNewest && oldMemberCopies.length === 0 && notLoaded.length === 0 && waiting !== null)
    return reuseStartData(waiting.data);
  const copies = (from ?? oldMemberCopies).filter(({ member }) => !notLoaded.includes(member));
  const mayUseArchive = from === null && !notLoaded.includes('archive');
  const archived = mayUseArchive ? await findState(to, { damaged, isOptional: isNewest && copies.length > 0 }) : null;
  const archive = await readArchive();
  const copy = chooseBestCopy(to, copies, archived, { archive, differing, resumedAt });
  if (copy !== null)
    return {
      ...convertChosenCopy(copy, record, archive),
      ...(from !== null && { revokesLeases: getCopyLeaseRule(copy) }),
    };
  if (!mayUseArchive) throw createNoDataError(notLoaded);
  // The archive has no backup since the last start, so the data of that start is newer.
  if (isNewest && startedWith !== undefined && isOlderThanLastStart(archived, record)) {
    if (notLoaded.includes(startedWith.member)) throw createNoDataError(notLoaded);
    // No backup of the archive can replace it.
    const { base: _, ...startData } = reuseStartData(startedWith);
    return { ...startData, revokesLeases: getStartLeaseRule(startedWith) };
  }
  return chooseArchiveOrCopy(record, copies, archived, archive);
}

/** Returns the data of the archive, or a copy that reaches further than its intact part. */
async function chooseArchiveOrCopy(
  record: RecoveringRecord,
  copies: readonly StoredMemberData[],
  archived: ChosenState | null,
  archive: ArchiveRecord | null,
): Promise<StoredData> {
  const { to, folder, differing, notLoaded = [] } = record;
  if (archived === null) throw createNoDataError(notLoaded);
  // The plan has checked every earlier state (testedState.ts), and `mergeLog` checks the parts again.
  const isVerified = to !== null || archived.backup.key === record.verifiedBackup;
  const verifying = { damaged: archived.damaged, verifies: 'quickly', isOptional: copies.length > 0 } as const;
  const state = isVerified ? archived : await findState(null, verifying);
  // Without its damaged objects, the archive can end before the log of a member.
  const longerCopy = chooseBestCopy(to, copies, state, { archive, differing });
  if (longerCopy !== null) {
    const damagedObject = state === null ? archived.backup.key : state.damagedObject;
    return { ...convertChosenCopy(longerCopy, record, archive), ...(damagedObject !== undefined && { damagedObject }) };
  }
  if (state === null) throw createNoDataError(notLoaded);
  if (to === null) await refuseUnplannedLoss(record, state, archive);
  return {
    ...(await prepareArchivedData(state, await chooseLastEntry(record, state), folder)),
    revokesLeases: getArchiveLeaseRule(state, to),
  };
}

/** A copy that replaces a rejected backup can lack entries that the plan has expected from the archive. */
function convertChosenCopy(
  copy: StoredMemberData,
  { cluster, acceptsLoss, notLoaded = [] }: RecoveringRecord,
  archive: ArchiveRecord | null,
): StoredData {
  const data = convertCopyToStoredData(copy);
  const damagedObject = notLoaded.find(isBackup);
  if (damagedObject === undefined || archive === null || (copy.log?.lastIndex ?? 0) >= archive.last.index) return data;
  if (acceptsLoss) return { ...data, damagedObject };
  throw new Error(
    describeGap({ problem: `etcd could not load the backup ${damagedObject}`, until: archive.at }, cluster),
  );
}

/** The plan can have relied on a member or on a backup for entries that the archived log lacks. */
async function refuseUnplannedLoss(
  { cluster, acceptsLoss, notLoaded = [] }: RecoveringRecord,
  state: ChosenState,
  archive: ArchiveRecord | null,
): Promise<void> {
  const flaw = await readFlaw(state, archive);
  if (flaw?.kind !== 'incomplete') return;
  const members = notLoaded.filter((name) => !isBackup(name));
  if (members.length > 0)
    throw new Error(`etcd could not load the data of ${members.join(', ')}, and ${describeFlaw(flaw)}`);
  if (isBackup(state.damagedObject ?? '') && !acceptsLoss) throw new Error(describeGap(flaw, cluster));
}

/**
 * The entry of a revision is kept from the plan, if it follows the backup that is chosen now. That of a time is not:
 * more of the log can have been stored since.
 */
async function chooseLastEntry({ until }: RecoveringRecord, state: ChosenState): Promise<number | null> {
  const isInLog = until != null && until >= state.backup.upTo && until <= getLastArchivedIndex(state);
  return 'revision' in state && isInLog ? until : findLastEntry(state);
}

function createNoDataError(notLoaded: readonly string[]): Error {
  if (notLoaded.length === 0) return new Error('there is no data to restore');
  return new Error(
    `etcd could not load any data (${notLoaded.join(', ')}). To restore an earlier state instead, add "to" and "confirm"`,
  );
}

function reuseStartData(data: StoredData): StoredData {
  const { raisesRevisionsTo: _, damagedObject: __, ...kept } = data;
  return kept;
}
