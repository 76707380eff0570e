/** Raises the revisions of restored data above those that clients have seen. */
import { rename, rm } from 'node:fs/promises';
import { clientPort } from '#model/dns/addresses.ts';
import { getMinorFacts } from '#model/versions/minors.ts';
import { compareVersions } from '#model/versions/versions.ts';
import { getDatabasePath, readLastRevision } from '#storage/bbolt/database.ts';
import { v2KeysInSnapshot } from '#storage/snap/v2Store.ts';
import { healthPrefix, v2Folder } from '../clients/etcd/etcdClient.ts';
import { readV2Listing } from '../clients/etcd/etcdV2Listing.ts';
import { exchange } from '../clients/http.ts';
import { awaitAll } from '../host/awaitAll.ts';
import { runProgram } from '../host/program.ts';
import type { StoppedMember } from './runAlone.ts';

export interface RestoredMember {
  readonly name: string;
  readonly dataDir: string;
  readonly peerUrl: string;
  /** Must be unique: etcd derives the cluster id from it. */
  readonly clusterToken: string;
}

/** The etcdutl of earlier releases lacks the flags. */
const firstThatRaises = '3.5.36';

/**
 * Returns the release whose etcdutl raises the revisions of data of this version; null if none does. That is the data's
 * own release if possible, because the bucket has it. Earlier servers load the result from 3.2 on (measured:
 * test/agent/restore/raiseRevisions.slow.test.ts).
 */
export function chooseRaisingRelease(version: string): string | null {
  if (compareVersions(version, '3.2.0') < 0) return null;
  return compareVersions(version, firstThatRaises) < 0 ? firstThatRaises : version;
}

/**
 * Replaces a data directory by that of the only member of a new cluster with the same keys, users and leases.
 * @param etcdutl path of the program of `chooseRaisingRelease`
 * @param to revision of the new member
 * @param least revision of the last write to this data; null: unknown. A database that ends earlier lacks writes
 * @throws Error if the database lacks writes, or with the output of etcdutl. In the second case, the data directory is
 * lost
 */
export async function raiseRevisions(
  etcdutl: string,
  member: RestoredMember,
  { to, least }: { readonly to: number; readonly least: number | null },
): Promise<void> {
  const { name, dataDir, peerUrl, clusterToken } = member;
  const database = getDatabasePath(dataDir);
  const revision = readLastRevision(database);
  if (least !== null && revision < least)
    throw new Error(`the database ends at revision ${revision}, and the WAL at ${least}`);
  const snapshot = `${dataDir}.snapshot`;
  await rename(database, snapshot);
  await rm(dataDir, { recursive: true });
  // `status` checks the pages of the whole file, which `restore` does not. Each of them has a core.
  const checked = runProgram(etcdutl, ['snapshot', 'status', snapshot]);
  const restored = runProgram(etcdutl, [
    // A checksum that is computed here would only read the same file twice more.
    ...['snapshot', 'restore', snapshot, '--skip-hash-check'],
    ...[`--name=${name}`, `--data-dir=${dataDir}`, `--initial-cluster=${name}=${peerUrl}`],
    ...[`--initial-advertise-peer-urls=${peerUrl}`, `--initial-cluster-token=${clusterToken}`],
    // With compacted history, the watches of old clients restart (etcd: disaster recovery).
    ...[`--bump-revision=${Math.max(1, to - revision)}`, '--mark-compacted'],
  ]);
  await awaitAll([checked, restored]).finally(() => rm(snapshot));
}

const callTimeoutMs = 10_000;
/** Writes in flight at the same time. */
const writers = 64;
const formType = 'application/x-www-form-urlencoded';
const probeKey = Buffer.from(`${healthPrefix}revisions`).toString('base64');

/**
 * Writes until the revisions are above those that clients have seen, for data that etcdutl cannot convert: that of etcd
 * before 3.2, and data with keys of the v2 API.
 * @param address of a running etcd that serves plain HTTP, and no clients yet
 * @param count how many revisions clients may have seen above those of the data; with the v2 API at least 1,000,
 * because etcd keeps so many events for watches (etcd: store.newEventHistory)
 * @throws Error with etcd's message, also if auth is on
 */
export async function passRevisions(
  address: string,
  { version, v2Api = getMinorFacts(version).v2ByDefault }: Pick<StoppedMember, 'version' | 'v2Api'>,
  count: number,
): Promise<void> {
  if (count === 0) return;
  const repeat = async (put: () => Promise<unknown>) => {
    for (let left = count; left > 0; left -= writers)
      await Promise.all(Array.from({ length: Math.min(writers, left) }, put));
  };
  if (v2Api) await repeat(() => send(address, 'PUT', `/v2/keys${v2Folder}/revisions`, formType, 'value='));
  if (getMinorFacts(version).gatewayPrefix === null) return;
  await repeat(() => post(address, version, 'put', { key: probeKey }));
  // The watches of old clients end then, instead of missing events.
  await post(address, version, 'compaction', { revision: await writeProbeKey(address, version), physical: true });
}

/**
 * Returns whether the data can have keys of the v2 API, which etcdutl drops. A listing lacks the hidden ones.
 * @param address as in passRevisions, of an etcd that serves the v2 API
 */
export async function hasV2Keys(address: string, dataDir: string): Promise<boolean> {
  if (v2KeysInSnapshot(dataDir, 1).length > 0) return true;
  const url = `http://${address}:${clientPort}/v2/keys/`;
  const listed = await readV2Listing(
    (options) => exchange({ method: 'GET', url, timeoutMs: callTimeoutMs, ...options }),
    1,
  );
  if (listed === null) throw new Error(`${url}: etcd does not serve the v2 API`);
  return listed.length > 0;
}

/** Writes a key of the v3 API. Returns its revision. Throws like `passRevisions`. */
export async function writeProbeKey(address: string, version: string): Promise<number> {
  const { header } = JSON.parse(await post(address, version, 'put', { key: probeKey })) as {
    readonly header?: { readonly revision?: string };
  };
  return Number(header?.revision);
}

function post(address: string, version: string, method: string, body: object): Promise<string> {
  const path = `${getMinorFacts(version).gatewayPrefix}/kv/${method}`;
  return send(address, 'POST', path, 'application/json', JSON.stringify(body));
}

async function send(address: string, method: string, path: string, type: string, body: string): Promise<string> {
  const url = `http://${address}:${clientPort}${path}`;
  const answer = await exchange({ method, url, headers: { 'content-type': type }, body, timeoutMs: callTimeoutMs });
  if (answer.status >= 300) throw new Error(`${path}: ${answer.status} ${answer.body.slice(0, 300)}`);
  return answer.body;
}
