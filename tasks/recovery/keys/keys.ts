/** The tasks of RestoreKeys. */

import { stat } from 'node:fs/promises';
import { Fault } from '#model/reports/faults.ts';
import { ownProgram, toAmend, toRun } from '#model/reports/wayOut.ts';
import { getMinorFacts, needsV2Flag, servesV2Api } from '#model/versions/minors.ts';
import { appendChecksum, getDatabasePath } from '#storage/bbolt/database.ts';
import { keysOf } from '../../../agent/clients/etcd/etcdKeys.ts';
import { attempts } from '../../../agent/host/poll.ts';
import { bucketKeys } from '../../../agent/protocol.ts';
import { hasV2Keys } from '../../../agent/restore/raiseRevisions.ts';
import { clusterInstances } from '../../aws/instances.ts';
import { readItem } from '../../aws/record.ts';
import { startCommand } from '../../aws/runCommand.ts';
import { describeRunning } from '../../cluster/queryAgents.ts';
import type { Handler } from '../../operations.ts';
import { avoidDamage } from '../archive/damage.ts';
import { type ChosenState, findLastEntry } from '../choosing/chooseState.ts';
import { judgeNewestState } from '../choosing/newestArchived.ts';
import { readLoss } from '../choosing/readLoss.ts';
import { findTrustedState } from '../choosing/trustedState.ts';
import { hasStarted } from '../cluster/findInstances.ts';
import type { ArchivedState } from '../decide/archivedState.ts';
import { judgeDoubts } from '../decide/doubtfulData.ts';
import { describeMissingState, holdsData } from '../decide/recoveryPlan.ts';
import { checkState } from '../restoring/checkState.ts';
import { locateData, readRestoredRevision, withRestoredData, withRestoredEtcd } from '../restoring/restored.ts';
import { largestUploadBytes, uploadFile } from '../restoring/workspace.ts';
import type { CheckedKeys, ExportedSnapshot, RestoredKeys } from '../tasks.ts';
import { readDeletedKeys } from './deletedKeys.ts';
import { storeKeys } from './keysFile.ts';

/**
 * Reads keys from the archive, and stores them in the bucket in the format of `etcdctl get --write-out=json`, or
 * all of them as a snapshot file.
 * @throws Fault `PreflightFailed` if the archive does not have the whole state, the keys are too many, or the
 * state is doubtful
 */
export const readKeys: Handler<'readKeys'> = async ({ execution, request }) => {
  const { to, put, dryRun, deletedSince, deletedInRevision } = request;
  const executionName = execution.split(':').at(-1) ?? '';
  if ((deletedSince ?? deletedInRevision) !== undefined && !('snapshot' in request))
    return readDeletedKeys(request, bucketKeys.passing(`${executionName}.json`));
  // A late archive is no obstacle for a plain read of keys: it reports the time of its state, and changes nothing.
  const isOnlyRead = !put && !dryRun && !('snapshot' in request);
  const behindMs = to === null && !isOnlyRead ? await readBehindMs(execution) : undefined;
  return avoidDamage(async (damaged) => {
    const state = await findTrustedState(to, {
      behindMs: behindMs === 'noMembers' ? 0 : behindMs,
      isOnlyRead,
      damaged,
    });
    if (state === null) throw new Fault('PreflightFailed', describeMissingState(to));
    const late = behindMs === 'noMembers' ? await warnOfLostWrites(state) : [];
    return exportState({ ...state, warnings: [...state.warnings, ...late] }, request, executionName);
  });
};

/** Without members, the archive will not catch up, so its newest state is returned with a warning. */
async function warnOfLostWrites(state: ChosenState): Promise<readonly string[]> {
  const record = await readItem('archive');
  const { loss } = await readLoss('archive', { archived: await judgeNewestState(state, record), record });
  return loss === null ? [] : [`${loss.problem}, so this state ${loss.isKnown ? 'lacks' : 'can lack'} writes`];
}

async function exportState(
  state: ChosenState,
  request: CheckedKeys,
  executionName: string,
): Promise<RestoredKeys | ExportedSnapshot> {
  const { ignore } = request;
  // No file is written for a doubtful backup.
  judgeDoubts(state.doubts, ignore);
  const until = await findLastEntry(state);
  const at = new Date(state.atMs).toISOString();
  const check = async (revision?: number | null) => {
    const warnings = [...state.warnings, ...(await checkState(state, { until, revision, ignore }))];
    return warnings.length > 0 && { warnings };
  };
  if ('snapshot' in request) {
    const file = bucketKeys.passing(`${executionName}.db`);
    const checked = await check();
    return { object: file, ...(await exportSnapshot(state, until, file)), at, ...checked };
  }
  const range = 'key' in request ? { key: request.key } : { prefix: request.prefix };
  const object = bucketKeys.passing(`${executionName}.json`);
  const { revision, keys } = await withRestoredEtcd(state, until, async (etcd) => {
    if (getMinorFacts(etcd.version).dataApi !== 'v3')
      throw new Fault('PreflightFailed', `etcd ${etcd.version} has only the v2 API: restore the whole cluster instead`);
    const restored = await readRestoredRevision(etcd);
    return { revision: restored, keys: await storeKeys(keysOf(etcd, range), etcd.folder, object) };
  });
  return { object, keys, at, ...(await check(revision)) };
}

/** Returns how long writes have waited for their upload according to the leader's agent. */
async function readBehindMs(execution: string): Promise<number | 'unknown' | 'noMembers'> {
  const reports = await describeRunning(await clusterInstances(), execution);
  const reported = reports.flatMap(({ description }) => description?.archiveBehindMs ?? []);
  if (reported.length > 0) return Math.max(...reported);
  // No agent archives without a leader, or while the leader's agent restarts.
  if (reports.some(holdsData)) return 'unknown';
  // The leader can be among the members whose agent does not answer.
  const silent = reports.filter(({ description }) => description === null);
  const areMembers = await Promise.all(silent.map(({ instanceId }) => hasStarted(instanceId)));
  return areMembers.includes(true) ? 'unknown' : 'noMembers';
}

/** Outlasts an election. The state needs a heartbeat of the agent within a minute. */
const healthyWithinMs = 25_000;

/** @throws Fault `PreflightFailed` if no member accepts writes */
async function awaitHealthyMember(
  execution: string,
  request: Partial<CheckedKeys>,
): Promise<{ readonly instanceId: string }> {
  for await (const _ of attempts({ everyMs: 1_000, withinMs: healthyWithinMs })) {
    const reports = await describeRunning(await clusterInstances(), execution);
    const member = reports.find(({ description }) => description?.health.verdict === 'healthy');
    if (member !== undefined) return member;
  }
  const omits = (['put', 'dryRun', 'onlyMissing', 'withLeases'] as const).filter((field) => request[field]);
  const ignore = request.ignore?.includes('space') && { ignore: request.ignore.filter((check) => check !== 'space') };
  const ways = [
    toRun('see why', ownProgram, 'status'),
    toAmend('only read the keys', { ...ignore }, { omits: ignore ? [...omits, 'ignore'] : omits }),
  ];
  throw new Fault('PreflightFailed', 'no member accepts writes', { ways });
}

/**
 * Starts to write or compare the keys through a member.
 * @throws Fault `PreflightFailed` if none accepts writes
 */
export const putKeys: Handler<'putKeys'> = async ({ execution, object, request = {}, taskToken }) => {
  const member = await awaitHealthyMember(execution, request);
  const id = `${execution.split(':').at(-1)}/put-keys/${member.instanceId}`;
  const { onlyMissing, withLeases, dryRun, ignore = [] } = request;
  const input = {
    object,
    ...(onlyMissing && { onlyMissing }),
    ...(withLeases && { withLeases }),
    ...(dryRun && { dryRun }),
    ...(ignore.includes('space') && { ignore: ['space'] as const }),
  };
  return startCommand(member.instanceId, { command: 'putKeys', id, input, taskToken });
};

/**
 * Stores the database of a state in the bucket, with its users and with auth as it was.
 * @param until raft index of the last entry; null: all entries
 * @throws Fault `PreflightFailed` if such a file cannot hold the state
 */
async function exportSnapshot(state: ArchivedState, until: number | null, object: string) {
  const { data } = await locateData(state, until);
  const { version } = data;
  const createRefusal = (why: string) => new Fault('PreflightFailed', `no snapshot file was written: ${why}`);
  if (getMinorFacts(version).dataApi === 'v2')
    throw createRefusal(`etcd ${version} has only the v2 API, whose keys it cannot hold`);
  // The store has its v2 keys also while the members do not serve them.
  const v2Api = needsV2Flag(version);
  return withRestoredData({ ...data, v2Api, keepsAuth: true }, async ({ run, dataDir }) => {
    // The database has all entries of the log once etcd has applied them, and has stopped.
    if (await run(async (address) => servesV2Api(version, v2Api) && hasV2Keys(address, dataDir)))
      throw createRefusal('the state has keys of the v2 API, which it cannot hold. Clone the cluster instead');
    const database = getDatabasePath(dataDir);
    await appendChecksum(database);
    const { size: bytes } = await stat(database);
    if (bytes > largestUploadBytes)
      throw createRefusal('the database has more than 5 GB. Run etcdctl snapshot save on a clone');
    await uploadFile(object, database);
    return { bytes, etcdVersion: version };
  });
}
