/**
 * Finds v2 keys in the newest raft snapshot, which contains the v2 store as JSON (etcd: etcdserver/api/v2store, Save).
 * Unlike a listing, it also has the hidden keys, which begin with an underscore.
 */
import { readFileSync } from 'node:fs';
import { type EtcdClient, v2Folder } from '../../clients/etcd/etcdClient.ts';
import { newestSnapshot } from '../dataDir.ts';
import { parseSnapshotFile } from './file.ts';

interface Node {
  readonly Path?: string;
  readonly Children?: Readonly<Record<string, Node>> | null;
}

/**
 * Returns top-level keys and folders of the v2 store, with the hidden ones if there are no others; null if this member
 * does not serve the v2 API.
 */
export async function listV2Keys(
  client: Pick<EtcdClient, 'v2Keys'>,
  dataDir: string,
): Promise<readonly string[] | null> {
  const listed = await client.v2Keys();
  if (listed === null || listed.length > 0) return listed;
  const known = topKeysInSnapshot(dataDir);
  // They may have been deleted since.
  const found = await Promise.all(known.map(async (key) => ((await client.v2Keys(key)) === null ? [] : [key])));
  return found.flat();
}

/** Returns the top-level keys and folders of clients. Throws like `v2KeysInSnapshot`. */
export function topKeysInSnapshot(dataDir: string): readonly string[] {
  const paths = v2KeysInSnapshot(dataDir, Number.POSITIVE_INFINITY);
  return [...new Set(paths.map((path) => `/${path.split('/')[1]}`))];
}

/**
 * Returns the paths of client keys without those of health checks, at most `most`.
 * @throws Error if the snapshot cannot be read: it may have keys that no listing shows
 */
export function v2KeysInSnapshot(dataDir: string, most: number): readonly string[] {
  const newest = newestSnapshot(dataDir);
  if (newest === null) return [];
  // The first snapshot of a restored log has an empty store (rewrite/raiseIndex.ts).
  const { Root } = JSON.parse(parseSnapshotFile(readFileSync(newest)).store.toString()) as { Root?: Node };
  // Client keys are below /1, etcd's own below /0 (etcdserver: StoreKeysPrefix, StoreClusterPrefix).
  return leaves(Root?.Children?.['1'])
    .map((path) => path.replace(/^\/1/, ''))
    .filter((path) => !path.startsWith(v2Folder))
    .slice(0, most);
}

function leaves(node: Node | undefined): string[] {
  if (node === undefined) return [];
  const children = Object.values(node.Children ?? {});
  if (children.length === 0) return node.Path === '/1' || node.Path === undefined ? [] : [node.Path];
  return children.flatMap(leaves);
}
