/** Stops this member permanently and stores its data, so that RecoverCluster can choose the best copy. */

import type { StoredMemberData } from '#model/record/recoveryRecord.ts';
import { type LogSurvey, surveyLog } from '#storage/wal/beyondArchive.ts';
import { readLogState } from '#storage/wal/state.ts';
import { healthKeys } from '../clients/etcd/etcdClient.ts';
import { fallBackTo } from '../host/errors.ts';
import { isShortage } from '../host/files.ts';
import { markersOnRoot } from '../host/markers.ts';
import type { Commands } from '../protocol.ts';
import { backUpStopped } from './backUp.ts';
import { type CommandContext, requireLock } from './commandContext.ts';

/**
 * Can be repeated.
 * @returns null if there is no data
 * @throws Fault `StaleToken`, `BackupFailed`; etcd runs again then
 */
export async function storeMemberData(
  { timeoutMs }: Commands['storeMemberData']['input'],
  context: CommandContext,
): Promise<StoredMemberData | null> {
  await requireLock(context);
  const done = claimStoredData(context);
  if (done !== null) return done;
  if (!context.disk.hasMember()) return null;
  const { layout, disk, record, supervisor, fencingToken: token } = context;
  const { token: dormantToken = 0 } = (await record.read('dormant')) ?? {};
  const { recovery } = markersOnRoot(layout.state);
  const member = disk.member();
  const etcdVersion = supervisor.version ?? member?.version ?? null;
  const store = async () => {
    const log = readEndOfLog(layout.dataDir);
    const backup = await backUpStopped({ operation: 'recover-cluster', timeoutMs }, context);
    // A recovery does not depend on this number.
    const survey = await record
      .read('archive')
      .then((archive) => surveyLog(layout.dataDir, archive, healthKeys))
      .catch(fallBackTo(null));
    const data = { ...backup, etcdVersion, v2Api: member?.v2Api === true, log, ...describeWrites(log, survey) };
    // Without this, the data would be unknown if the execution and this instance ended now.
    await record.writeCopy({ dormantToken, data });
    recovery.write({ token, data });
    return null;
  };
  await supervisor.swap('recovery', store);
  // The swap does nothing if etcd was stopped permanently before.
  if (recovery.read() === null && supervisor.pid === null) await store();
  const stored = claimStoredData(context);
  if (stored === null) throw new Error('the agent no longer supervises etcd');
  return stored;
}

/**
 * Returns the data that this member has stored since it stopped; null if it has not. The note then belongs to this
 * operation.
 */
function claimStoredData(context: CommandContext): StoredMemberData | null {
  const { recovery } = markersOnRoot(context.layout.state);
  const data = recovery.read()?.data ?? null;
  if (data !== null) recovery.write({ token: context.fencingToken, data });
  return data;
}

/** Returns null for a damaged or empty log as well: another member or the archive has better data. */
function readEndOfLog(dataDir: string): StoredMemberData['log'] {
  try {
    const state = readLogState(dataDir);
    return state !== null && state.lastIndex > 0 ? { lastTerm: state.lastTerm, lastIndex: state.lastIndex } : null;
  } catch (error) {
    if (isShortage(error)) throw error;
    return null;
  }
}

/** Returns the writes in a member's log, from which a recovery knows how many it leaves out. */
function describeWrites(
  log: StoredMemberData['log'],
  survey: LogSurvey | null,
): Pick<StoredMemberData, 'writes' | 'damagedLog'> {
  if (survey === null) return {};
  const { end, isWhole } = survey;
  if (log === null) return { damagedLog: end };
  return isWhole && end.writes !== undefined ? { writes: end.writes } : {};
}
