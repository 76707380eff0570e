/** Reads the file of RestoreKeys, which has one key in each line, so that it never has to fit in memory. */
import type { Readable } from 'node:stream';
import type { StoredKey } from '../../clients/etcd/etcdKeys.ts';
import type { Download } from '../../host/bucket.ts';

export interface FileKey {
  readonly restored: StoredKey;
  /** How many keys precede it. The file has them in etcd's order. */
  readonly position: number;
}

/** The download is streamed, so it takes as long as the writes. */
const downloadMs = 3_600_000;
export const readsAtOnce = 16;
/** Limits the agent's memory if the values are large. */
const batchBytes = 16 * 1024 ** 2;

/** Yields as many keys as are compared at the same time. */
export async function* readBatches(download: Download, object: string): AsyncGenerator<readonly FileKey[]> {
  const batch: FileKey[] = [];
  for await (const key of readKeys(download, object)) {
    batch.push(key);
    const bytes = batch.reduce((sum, { restored: { value = '' } }) => sum + value.length, 0);
    if (batch.length === readsAtOnce || bytes >= batchBytes) yield batch.splice(0);
  }
  yield batch;
}

/** S3 closes a download that stands still, as while etcd restarts. A new one continues after the last key. */
async function* readKeys(download: Download, object: string): AsyncGenerator<FileKey> {
  for (let position = 0; ;) {
    const content = await download(object, downloadMs);
    if (content === null) throw new Error(`${object} cannot be read from the bucket`);
    const first = position;
    let seen = 0;
    try {
      for await (const line of readLines(content))
        if (line.startsWith('{"key"') && seen++ >= first) yield { restored: parseKey(line), position: position++ };
      return;
    } catch (error) {
      if (position === first) throw error;
    }
  }
}

function parseKey(line: string): StoredKey {
  try {
    // The id of a lease has 63 bits, which a number would round.
    return JSON.parse(line.replace(/,$/, '').replace(/"lease":(-?\d+)/, '"lease":"$1"')) as StoredKey;
  } catch {
    // The parser's message would quote a value.
    throw new Error('the file with the keys is damaged');
  }
}

/** Unlike `readline`, which reads up to 1,024 lines ahead, it holds one value in memory. */
async function* readLines(content: Readable): AsyncGenerator<string> {
  let rest = '';
  for await (const chunk of content) {
    // The file is ASCII.
    const [first = '', ...others] = String(chunk).split('\n');
    const lines = [rest + first, ...others];
    rest = lines.pop() ?? '';
    yield* lines;
  }
  yield rest;
}
