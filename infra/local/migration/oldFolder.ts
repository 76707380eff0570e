/**
 * Converts a data folder of version 0.1, once. The members keep their disks, addresses and certificate authority, and
 * get today's stack and agent. The next start continues an interrupted conversion.
 */
import { existsSync, globSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import type { DatabaseSync } from 'node:sqlite';
import { removeDurably, writeDurably } from '../../../agent/host/files.ts';
import { layoutBelow } from '../../../agent/host/layout.ts';
import { markersOnRoot } from '../../../agent/host/markers.ts';
import type { GroupMember } from '../aws/autoscaling/group.ts';
import type { Instance } from '../aws/ec2/instance.ts';
import { agentBundle } from '../aws/ec2/machine.ts';
import { killProcesses } from '../aws/ec2/processes.ts';
import { type LocalAws, type LocalRegion, openLocalAws } from '../aws/localAws.ts';
import { openDatabase, takeLock } from '../aws/regions/folder.ts';
import { documents } from '../aws/wire/documents.ts';
import { convertDatabase } from './oldDatabase.ts';
import { convertItems } from './oldItems.ts';

/**
 * Does nothing to the folder of a later version.
 * @param deploy deploys today's app without a rollback
 * @throws Fault `InvalidInput` if another process uses the folder
 */
export async function convertOldFolder(
  folder: string,
  deploy: (localAws: LocalAws) => Promise<unknown>,
  print: (line: string) => void,
): Promise<void> {
  const unfinished = join(folder, 'converting');
  if (existsSync(join(folder, 'home.sqlite'))) await convertFiles(folder, unfinished);
  if (!existsSync(unfinished)) return;
  print('The folder is from version 0.1. Converting it');
  // Old agents do not work with today's stack, so the instances start afterwards.
  const localAws = await openLocalAws({ folder, resume: false });
  try {
    await convertItems(localAws);
    await deploy(localAws);
    for (const region of localAws.regions()) replaceAgents(region);
    removeDurably(unfinished);
  } finally {
    await localAws.close();
  }
}

/** Stops what a killed version 0.1 has left running. Throws `InvalidInput` if that version still uses the folder. */
export async function stopOldFolder(folder: string): Promise<void> {
  takeLock(join(folder, 'home.pid'), folder);
  // As after a power failure: etcd has synced every write that it acknowledged.
  for (const root of globSync('{,regions/*/}instances/*', { cwd: folder })) await killProcesses(join(folder, root));
  rmSync(join(folder, 'home.pid'));
}

async function convertFiles(folder: string, unfinished: string): Promise<void> {
  const [old, current, lock] = [join(folder, 'home.sqlite'), join(folder, 'aws.sqlite'), join(folder, 'aws.pid')];
  takeLock(lock, folder);
  try {
    // Version 1.0 fails in such a folder, and leaves a file without instances. Any other file has the cluster.
    if (existsSync(current) && using(current, (database) => instancesIn(database).all().length > 0)) return;
    if (!existsSync(old)) return;
    await stopOldFolder(folder);
    for (const file of globSync('regions/*/region.sqlite', { cwd: folder })) using(join(folder, file), convertDatabase);
    using(old, convertDatabase);
    writeDurably(unfinished, '');
    renameSync(old, current);
  } finally {
    rmSync(lock);
  }
}

/** Leaves the whole database in its one file, without a write-ahead log beside it. */
function using<Result>(file: string, work: (database: DatabaseSync) => Result): Result {
  const database = openDatabase(file);
  try {
    const result = work(database);
    // Fails if another process has the file open.
    database.exec('PRAGMA journal_mode = DELETE');
    return result;
  } finally {
    database.close();
  }
}

const instancesIn = (database: DatabaseSync) => documents<Instance>(database, 'ec2_instances');

/** An instance without the agent's bundle runs its user data again at the next boot. */
function replaceAgents({ context: { database, folder }, services }: LocalRegion): void {
  const instances = instancesIn(database);
  for (const { instanceId, group } of documents<GroupMember>(database, 'autoscaling_instances').all()) {
    const [instance, template] = [instances.get(instanceId), services.autoscaling.group(group)?.launchTemplate];
    if (instance === null || template === undefined) continue;
    instances.put(instanceId, { ...instance, userData: services.network.specification(template).userData });
    const root = join(folder, 'instances', instanceId);
    const { state } = layoutBelow(root);
    // Both have other formats today: a copy of the settings, and the commands of executions that have ended.
    for (const path of [markersOnRoot(state).tuning.path, join(state, 'ledger'), join(root, agentBundle)])
      rmSync(path, { recursive: true, force: true });
  }
}
