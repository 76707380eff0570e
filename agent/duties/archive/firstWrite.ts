/**
 * Marks the cluster as created at a client's first write, without waiting for ClusterBootstrap, which may have failed.
 * Only a created cluster is archived, repaired and kept. One without such a write leaves nothing when it is deleted.
 */
import type { BootstrapRecord } from '#model/record/record.ts';
import { hasStoredData } from '#model/rules/bootstrap.ts';
import { changesClientKeys } from '#storage/wal/entries.ts';
import { getLogFilesOnDisk } from '#storage/wal/files.ts';
import { createLogTail, type LogTail } from '#storage/wal/tail.ts';
import { healthKeys } from '../../clients/etcd/etcdClient.ts';
import { describeError, logIfProgrammingError } from '../../host/errors.ts';
import type { AgentContext } from '../runtime/context.ts';

type Context = Pick<AgentContext, 'record' | 'layout' | 'log'>;

/** Returns one round of the watch. It reads each entry of the log once, and does nothing once the cluster is created. */
export function createFirstWriteWatch(context: Context & Pick<AgentContext, 'notes'>): () => Promise<void> {
  const { record, layout, notes } = context;
  const tail = createLogTail(layout.dataDir, 1);
  let isCreated = false;
  let evidence: string | null = null;
  return async () => {
    if (isCreated) return;
    const bootstrap = await record.read('bootstrap');
    isCreated = bootstrap?.createdAt !== undefined;
    const commit = notes.progress()?.commit;
    if (bootstrap === null || isCreated || commit === undefined) return;
    evidence ??= await findClientWrite(tail, commit);
    if (evidence !== null) await markCreated(context, bootstrap, evidence);
  };
}

/**
 * Returns whether the cluster was never created, and this member has no write of a client. If it has one, the cluster
 * is marked as created. For a member that leaves, which cannot wait for the next round of the watch.
 * @throws Error if the record does not answer
 */
export async function confirmNeverCreated(context: Context): Promise<boolean> {
  const bootstrap = await context.record.read('bootstrap');
  if (bootstrap === null || bootstrap.createdAt !== undefined) return false;
  const { dataDir } = context.layout;
  if (getLogFilesOnDisk(dataDir).list().length === 0) return true;
  // The last acknowledged entries are often not marked as committed, so all count.
  const evidence = await findClientWrite(createLogTail(dataDir, 1), Number.POSITIVE_INFINITY);
  if (evidence !== null) await markCreated(context, bootstrap, evidence);
  return evidence === null;
}

/** Marks a cluster as created whose first members have left their data in the bucket, so that it starts from there. */
export async function markCreatedIfStored(context: Context, bootstrap: BootstrapRecord | null): Promise<void> {
  if (bootstrap === null || bootstrap.createdAt !== undefined) return;
  if (hasStoredData(bootstrap, await context.record.read('dormant')))
    await markCreated(context, bootstrap, 'its last member has stored its data');
}

/** Returns why a client may have written up to this index; null if none has. */
async function findClientWrite(tail: LogTail, upTo: number): Promise<string | null> {
  try {
    for (let entries = await tail.read(upTo); entries.length > 0; entries = await tail.read(upTo))
      if (entries.some((entry) => changesClientKeys(entry, healthKeys))) return 'a client has written';
    return null;
  } catch (error) {
    logIfProgrammingError(error);
    return `a client may have written: ${describeError(error)}`;
  }
}

async function markCreated({ record, log }: Context, bootstrap: BootstrapRecord, why: string): Promise<void> {
  if (!(await record.markCreatedEarly(bootstrap))) return;
  const what = 'cluster marked as created before ClusterBootstrap has finished';
  log(what, { why });
  await record.audit({ what, why });
}
