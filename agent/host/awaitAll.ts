/** As `Promise.all`, but it throws only when all work has ended, so that the caller can delete the files of that work. */
export async function awaitAll(work: readonly Promise<unknown>[]): Promise<void> {
  for (const result of await Promise.allSettled(work)) if (result.status === 'rejected') throw result.reason;
}
