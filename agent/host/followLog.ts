/** Keeps up with etcd's log during a backup: under load, etcd begins and deletes files while it sends its database. */

/** etcd keeps its five newest files, and deletes older ones every 30 s (etcdserver: purgeFileInterval). */
const openEvery = { bytes: 1024 ** 2, ms: 1_000 };

/**
 * Yields the database, and opens new files of the log meanwhile. That continues while no byte passes, such as during a
 * stalled upload or a copy to the disk (spool.ts).
 * @param openNewFiles its calls do not overlap, and none runs afterwards. If it throws, the content fails
 */
export async function* followLog(
  database: AsyncIterable<Buffer>,
  openNewFiles: () => Promise<void>,
): AsyncGenerator<Buffer> {
  let opening = Promise.resolve();
  function openInTurn(): Promise<void> {
    opening = opening.then(openNewFiles);
    return opening;
  }
  // The next turn meets a failure again.
  const timer = setInterval(() => openInTurn().catch(() => {}), openEvery.ms).unref();
  try {
    let bytes = 0;
    for await (const chunk of database) {
      yield chunk;
      bytes += chunk.length;
      if (bytes >= openEvery.bytes) await openInTurn();
      bytes %= openEvery.bytes;
    }
  } finally {
    clearInterval(timer);
    await opening.catch(() => {});
  }
}
