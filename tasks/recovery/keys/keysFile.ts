/** Stores keys in the bucket, in the format of `etcdctl get --write-out=json`, with one key in each line. */
import { createWriteStream } from 'node:fs';
import { stat } from 'node:fs/promises';
import { join } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { Fault } from '#model/reports/faults.ts';
import type { StoredKey } from '../../../agent/clients/etcd/etcdKeys.ts';
import { largestUploadBytes, uploadFile } from '../restoring/workspace.ts';

/**
 * Returns the number of keys.
 * @param folder for a temporary file: the keys can be larger than the memory
 * @throws Fault `PreflightFailed` if they are too many
 */
export async function storeKeys(
  pages: AsyncIterable<Iterable<StoredKey>> | Iterable<Iterable<StoredKey>>,
  folder: string,
  object: string,
): Promise<number> {
  let count = 0;
  async function* formatKeys(): AsyncGenerator<string> {
    yield '{"kvs":[';
    for await (const page of pages)
      for (const key of page) {
        // etcdctl prints these as numbers, which can be too large for JSON.stringify.
        const line = JSON.stringify(key).replaceAll(/"(\w+_revision|version|lease)":"(\d+)"/g, '"$1":$2');
        yield `${count++ === 0 ? '' : ','}\n${line}`;
      }
    yield `\n],"count":${count}}\n`;
  }
  const file = join(folder, 'keys.json');
  await pipeline(formatKeys(), createWriteStream(file));
  const { size } = await stat(file);
  if (size > largestUploadBytes)
    throw new Fault('PreflightFailed', 'the keys have more than 5 GB: use a longer prefix');
  await uploadFile(object, file);
  return count;
}
