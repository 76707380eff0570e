/**
 * Finds v2 keys in the newest raft snapshot, which contains the v2 store as JSON (etcd: etcdserver/api/v2store, Save).
 * Unlike a listing, it also has the hidden keys, which begin with an underscore.
 */
import { readFileSync } from 'node:fs';
import { type EtcdClient, v2Folder } from '../../clients/etcd/etcdClient.ts';
import { newestSnapshot } from '../dataDir.ts';
import { parseSnapshotFile } from './file.ts';

/** A survey reports no more. */
const mostListed = 50;

/**
 * Returns the first top-level keys and folders of the v2 store, or hidden ones if there are no others; null if this
 * member does not serve the v2 API.
 */
export async function listV2Keys(
  client: Pick<EtcdClient, 'v2Keys'>,
  dataDir: string,
): Promise<readonly string[] | null> {
  /** The keys of the snapshot may have been deleted since. Only a folder with a deleted key is listed. */
  async function selectExisting(paths: readonly string[]): Promise<readonly string[]> {
    const exists = async (path: string) => (await client.v2Keys(path, 1)) !== null;
    const found = await Promise.all(
      paths.map(async (path) => ((await exists(path)) || (await exists(toTopKey(path))) ? [toTopKey(path)] : [])),
    );
    return found.flat();
  }
  const listed = await client.v2Keys('/', mostListed).catch(async (error: Error) => {
    // etcd builds the whole listing before it answers, which takes a second for a million keys.
    const existing = await selectExisting(v2KeysInSnapshot(dataDir, mostListed).filter(isFirstOfTopKey));
    if (existing.length === 0) throw error;
    return existing;
  });
  if (listed === null || listed.length > 0) return listed;
  const hidden = v2KeysInSnapshot(dataDir, Number.POSITIVE_INFINITY).filter(isHidden).filter(isFirstOfTopKey);
  for (let at = 0; at < hidden.length; at += mostListed) {
    const existing = await selectExisting(hidden.slice(at, at + mostListed));
    if (existing.length > 0) return existing;
  }
  return [];
}

const toTopKey = (path: string) => `/${path.split('/')[1]}`;
const isHidden = (path: string) => path.startsWith('/_');
const isFirstOfTopKey = (path: string, at: number, paths: readonly string[]) =>
  toTopKey(path) !== toTopKey(paths[at - 1] ?? '/');

/** Returns the hidden top-level keys and folders of clients. Throws like `v2KeysInSnapshot`. */
export function hiddenKeysInSnapshot(dataDir: string): readonly string[] {
  return [...new Set(v2KeysInSnapshot(dataDir, Number.POSITIVE_INFINITY).filter(isHidden).map(toTopKey))];
}

/**
 * Returns the paths of client keys and empty folders without those of health checks, at most `most`.
 * @throws Error if the snapshot cannot be read: it may have keys that no listing shows
 */
export function v2KeysInSnapshot(dataDir: string, most: number): readonly string[] {
  const newest = newestSnapshot(dataDir);
  if (newest === null) return [];
  const leaves: string[] = [];
  for (const path of readPaths(parseSnapshotFile(readFileSync(newest)).store)) {
    // A folder is followed by its content.
    if (path.startsWith(`${leaves.at(-1)}/`)) leaves.pop();
    else if (leaves.length >= most) break;
    if (!path.startsWith(v2Folder)) leaves.push(path);
  }
  return leaves;
}

/** Client keys are below /1, etcd's own below /0 (etcdserver: StoreKeysPrefix, StoreClusterPrefix). */
const pathOfClient = '"Path":"/1/';
const [quote, backslash] = Buffer.from('"\\');

/** Searches the JSON instead of parsing it, which would take ten times its size. In a value, quotes are escaped. */
function* readPaths(store: Buffer): Generator<string> {
  for (let at = store.indexOf(pathOfClient); at >= 0; at = store.indexOf(pathOfClient, at)) {
    const begin = at + pathOfClient.length;
    for (at = begin; at < store.length && store[at] !== quote;) at += store[at] === backslash ? 2 : 1;
    yield JSON.parse(`"/${store.toString('utf8', begin, at + 1)}`) as string;
  }
}
