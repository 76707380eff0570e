/**
 * Stores the data of the last member in the bucket before its instance is terminated: when no region wants members, or
 * all other members are lost. etcd is stopped first, so that no write is acknowledged after the data was read.
 */

import { describeDifferingData, listDifferingMembers } from '#model/data/memberData.ts';
import {
  type DormantRecord,
  isSuperseded,
  isUnchecked,
  mostLostWrites,
  type StoredData,
} from '#model/record/dormant.ts';
import type { StoreNotes } from '#model/rules/leaveStep.ts';
import { reachesFurther } from '#model/rules/recovery.ts';
import { archiveMember, findLogDamage } from '#storage/dataArchive.ts';
import { surveyLog } from '#storage/wal/beyondArchive.ts';
import { readLogState } from '#storage/wal/state.ts';
import { readVoters } from '#storage/wal/voters.ts';
import type { Uploaded } from '../../clients/aws/awsUploads.ts';
import { connectToRunningEtcd } from '../../clients/etcd/currentClient.ts';
import { healthKeys } from '../../clients/etcd/etcdClient.ts';
import { hashStream } from '../../host/checksums.ts';
import { describeError, logIfProgrammingError } from '../../host/errors.ts';
import { markersOnRoot } from '../../host/markers.ts';
import { bucketKeys } from '../../protocol.ts';
import type { AgentBasics } from '../runtime/basics.ts';
import type { Disk } from '../runtime/disk.ts';
import type { Dormancy } from '../runtime/services/backups.ts';
import type { Supervisor } from '../runtime/supervise.ts';
import { readClusterToken } from './makeBackup.ts';

type Parts = AgentBasics & { readonly disk: Disk; readonly supervisor: Supervisor };

const callTimeoutMs = 3_000;
/** An archive of 8 GiB takes a few minutes. The lifecycle hook is renewed during the upload. */
const transferTimeoutMs = 3_600_000;

/** @param flush archives the log of the stopped etcd, since clones and exports read only the archive */
export function createDormancy(parts: Parts, flush: () => Promise<void>): Dormancy {
  const { identity, layout, record, supervisor, log } = parts;
  const marker = markersOnRoot(layout.state).storedData;

  async function writeRecord(): Promise<void> {
    const data = marker.read();
    if (data === null)
      throw new Error(`${marker.path} is damaged; the data itself is complete in ${layout.dataDir}: copy it elsewhere`);
    const before = await record.read('dormant');
    // An earlier write succeeded, but its response was lost.
    if (before?.data.storedAt === data.storedAt && before.data.member === data.member) return;
    if (before !== null && isUnchecked(before, data.member)) return recordComparison(parts, before, data);
    // Another member was the last one, and has stored its data since this one checked. The cluster may run again.
    const hasResumed = Date.parse(before?.resumedAt ?? '') > Date.parse(data.storedAt);
    if (hasResumed || isSuperseded(before, data.member))
      return log('stored data is superseded', { data, by: before?.data }, 'warn');
    const lastStartAt = data.unchecked && before?.resumedAt;
    if (!(await record.replaceDormant(before, { data: { ...data, ...(lastStartAt && { lastStartAt }) } })))
      throw new Error('the DynamoDB table was changed concurrently');
    log('cluster is dormant', { data });
    await record.audit({
      what: `the data of ${data.member} is stored in ${data.key}`,
      why: 'it was the last member, and its instance is terminated',
      after: data,
    });
  }

  /** etcd must be stopped. */
  async function upload(position: RaftPosition, hasQuorum: boolean, notes: StoreNotes): Promise<StoredData> {
    const { unchecked, ...others } = notes;
    const data = {
      ...(await uploadAndVerifyData(parts, position, notes)),
      ...(await compareWithArchive(parts)),
      // The watches of old clients end then, instead of missing events.
      ...(!hasQuorum && { passesRevisions: mostLostWrites }),
      ...others,
      ...(unchecked && !isSoleVoter(layout.dataDir) && { unchecked }),
    };
    // Without a quorum, the archive would claim to be complete until now. The stored data has the last writes too, so a
    // failure must not keep it from the record.
    if (hasQuorum) await flush().catch(logIfProgrammingError);
    return data;
  }

  return {
    isStored: marker.exists,
    async store(isLast, hasQuorum, notes = {}) {
      if (!marker.exists()) {
        const position = await readRaftPosition(parts);
        const differs = listDifferingMembers(await record.read('data')).includes(identity.instanceId);
        // Only a comparison shows that the stored data has the writes of this member, also if its own data is of no use.
        const isCompared = isUnchecked(await record.read('dormant'), identity.instanceId);
        if (!isCompared && differs && (await record.read('backup'))?.last !== undefined) return 'differs';
        let refusal: 'wanted' | 'behind' | null = null;
        const stored = supervisor.swap('termination', async () => {
          // This member was partitioned before the others were lost.
          if (!isCompared && (await isBehindArchive(parts))) refusal = 'behind';
          if (refusal !== null) throw new Error('the archive has newer writes');
          const data = {
            ...(await upload(position, hasQuorum, notes)),
            ...(differs && { warnings: [describeDifferingData([identity.instanceId])] }),
          };
          if (!(await isLast())) refusal = 'wanted';
          if (refusal !== null) throw new Error('members are wanted again');
          marker.write(data);
          return null;
        });
        await stored.catch((error: Error) => {
          if (refusal === null) throw error;
        });
        if (refusal !== null) return refusal;
      }
      await writeRecord();
      return 'stored';
    },
  };
}

/**
 * Returns whether the log has removed all other voters. The agent's list can still have the last of them, which has left
 * and will compare no log. Of two voters, neither commits a write without the other, so this log has them all.
 */
function isSoleVoter(dataDir: string): boolean {
  try {
    const [first, ...others] = readVoters(dataDir);
    return first !== undefined && others.length === 0 && first === readLogState(dataDir, false)?.memberId;
  } catch (error) {
    logIfProgrammingError(error);
    return false;
  }
}

/**
 * Keeps the data whose log reaches further, as raft does in an election. Once all instances have compared their logs,
 * the stored one has every acknowledged write.
 * @throws Error if the logs cannot be compared: the instance then stays kept
 */
async function recordComparison({ record, log }: Parts, before: DormantRecord, own: StoredData): Promise<void> {
  const stored = before.data;
  if (own.end === undefined) throw new Error(`the WAL in ${own.key} cannot be read, so it may have later writes`);
  const best = stored.end === undefined || reachesFurther(own.end, stored.end) ? own : stored;
  // Its data differs from the majority's. It stays unchecked, so that only RecoverCluster drops its further writes.
  if (best === own && own.warnings !== undefined) {
    log('stored data not replaced', { own, stored }, 'warn');
    const why = 'its WAL reaches further than the final backup, but its data differs from that of the other members';
    return record.audit({ what: `a copy of the data of ${own.member} is in ${own.key}`, why });
  }
  const { unchecked = [], lastStartAt } = stored;
  const data = {
    ...best,
    unchecked: unchecked.filter((name) => name !== own.member),
    ...(lastStartAt && { lastStartAt }),
  };
  if (!(await record.replaceDormant(before, { data }))) throw new Error('the DynamoDB table was changed concurrently');
  log('stored data compared', { data });
  const why = `${own.member} has compared its log`;
  await record.audit({ what: `the data of ${data.member} is stored in ${data.key}`, why, after: data });
}

/** Returns whether the archive has entries that this member lacks, or cannot read. etcd must be stopped. */
async function isBehindArchive({ layout, record }: Parts): Promise<boolean> {
  const [archive, backup] = await Promise.all([record.read('archive'), record.read('backup')]);
  const { last } = backup ?? {};
  if (archive === null || last === undefined) return false;
  try {
    const own = readLogState(layout.dataDir);
    if (own === null || own.clusterId !== archive.clusterId) return false;
    // An archive that has just begun again has no backup before its log. Only the last backup can be restored then.
    if (last.archive !== archive.id) return last.clusterId === own.clusterId && last.raftIndex > own.lastIndex;
    return reachesFurther({ lastTerm: archive.last.term, lastIndex: archive.last.index }, own);
  } catch (error) {
    logIfProgrammingError(error);
    return true;
  }
}

/**
 * Returns the end of the stored log, and what it lacks. A member that is behind stores its data only if the archive has
 * no backup to restore instead.
 */
async function compareWithArchive(parts: Parts): Promise<Pick<StoredData, 'end' | 'loss'>> {
  const { layout, record } = parts;
  try {
    const archive = await record.read('archive');
    const end = surveyLog(layout.dataDir, archive, healthKeys)?.end;
    if (end === undefined) return {};
    const isOwn = archive !== null && archive.clusterId === readLogState(layout.dataDir, false)?.clusterId;
    if (!isOwn || !reachesFurther({ lastTerm: archive.last.term, lastIndex: archive.last.index }, end)) return { end };
    const text = `the stored log ends at entry ${end.lastIndex}, and the archived one at ${archive.last.index}, so writes until ${archive.at} may be lost (their number is unknown). No backup has them (docs/runbook.md#writes-lost)`;
    return { end, loss: { writes: 0, text } };
  } catch (error) {
    logIfProgrammingError(error);
    // This may be the only copy of the data, so nothing prevents its record.
    return {};
  }
}

type RaftPosition = Pick<StoredData, 'clusterId' | 'raftIndex'>;

/** Reads what only a running etcd reports. */
async function readRaftPosition({ identity }: Parts): Promise<RaftPosition> {
  try {
    const { client } = await connectToRunningEtcd(identity.address, callTimeoutMs);
    const [{ clusterId }, raftIndex] = await Promise.all([client.members(), client.raftIndex()]);
    return { clusterId, raftIndex };
  } catch (error) {
    logIfProgrammingError(error);
    return { clusterId: null, raftIndex: null };
  }
}

/**
 * Uploads only what the next start needs if that is intact, so that damage in an older file cannot prevent it. Otherwise
 * it uploads all files as they are: this may be the only copy of the data.
 */
async function uploadLastCopy(parts: Parts, key: string, etcdVersion: string): Promise<Uploaded> {
  const { identity, layout, record, uploadData, log } = parts;
  const failure = await findLogDamage(layout.dataDir).catch((error: Error) => error);
  const content = archiveMember(layout.dataDir, undefined, failure === null ? 'needed' : 'whole');
  const file = await uploadData(key, content, { 'etcd-version': etcdVersion }, transferTimeoutMs);
  if (failure !== null) {
    log('stored log not verified', { key, reason: describeError(failure) }, 'error');
    const what = `the log of ${identity.instanceId} in ${key} may be damaged. If the cluster does not start with it, start RecoverCluster`;
    await record.audit({ what, why: failure.message }).catch(logIfProgrammingError);
  }
  return file;
}

/** Uploads the data, and downloads it again: S3 verifies the checksum, but not that an instance may read the object. */
async function uploadAndVerifyData(parts: Parts, position: RaftPosition, notes: StoreNotes): Promise<StoredData> {
  const { identity, disk, record, supervisor, download, clock } = parts;
  const member = disk.member();
  const etcdVersion = supervisor.version ?? member?.version;
  if (etcdVersion === undefined) throw new Error('the etcd release that wrote the data is unknown');
  const [clusterToken, before] = await Promise.all([readClusterToken(parts), record.read('dormant')]);
  // The object that the record names is not overwritten before the record names the new one.
  const keys = bucketKeys.dormant(clusterToken);
  const unused = before?.data.key === keys[0] ? keys[1] : keys[0];
  const mayOthersUpload = notes.unchecked !== undefined || isUnchecked(before, identity.instanceId);
  const key = mayOthersUpload ? bucketKeys.kept(clusterToken, identity.instanceId) : unused;
  const file = await uploadLastCopy(parts, key, etcdVersion);
  const stored = await download(key, transferTimeoutMs);
  if (stored === null) throw new Error(`${key} cannot be read from the bucket after it was uploaded`);
  const sha256 = await hashStream(stored);
  if (sha256 !== file.sha256) throw new Error(`${key} has the SHA-256 ${sha256}, expected ${file.sha256}`);
  const storedAt = new Date(clock.awsMs()).toISOString();
  const v2Api = member?.v2Api === true;
  return { key, ...file, etcdVersion, v2Api, member: identity.instanceId, ...position, storedAt };
}
