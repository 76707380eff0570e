/**
 * Converts a data folder that a deployment would refuse, once. The members keep their disks, addresses and certificate
 * authority, and get today's stack and agent. The next start continues an interrupted conversion.
 */
import { execFileSync } from 'node:child_process';
import { existsSync, globSync, readFileSync, renameSync, rmSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { DatabaseSync } from 'node:sqlite';
import { isTooOld } from '#model/record/agentRelease.ts';
import { removeDurably, temporaryAt, writeDurably } from '../../../agent/host/files.ts';
import { layoutBelow } from '../../../agent/host/layout.ts';
import { markersOnRoot } from '../../../agent/host/markers.ts';
import type { GroupMember } from '../aws/autoscaling/group.ts';
import type { Instance } from '../aws/ec2/instance.ts';
import { agentBundle } from '../aws/ec2/machine.ts';
import { killProcesses } from '../aws/ec2/processes.ts';
import { type LocalAws, type LocalRegion, openLocalAws } from '../aws/localAws.ts';
import { oldImage } from '../aws/predecessor/appliance.ts';
import { openDatabase, takeLock } from '../aws/regions/folder.ts';
import { documents } from '../aws/wire/documents.ts';
import { convertZeroOne, listOlderPreflights, prepareUpdate } from './oldDatabase.ts';
import { convertItems } from './oldItems.ts';

/** Exists during a conversion. It is empty in a folder of version 0.1. */
const markerIn = (folder: string) => join(folder, 'converting');

/**
 * Does nothing to any other folder.
 * @param deploy deploys today's app without a rollback
 * @throws Fault `InvalidInput` if another process uses the folder
 */
export async function convertOldFolder(
  folder: string,
  deploy: (localAws: LocalAws) => Promise<unknown>,
  print: (line: string) => void,
): Promise<void> {
  await convertFiles(folder);
  if (!existsSync(markerIn(folder))) return;
  const isOfZeroOne = readFileSync(markerIn(folder), 'utf8') === '';
  print('The folder is from an earlier release. Converting it');
  // Old agents do not work with today's stack, so the instances start afterwards.
  await using localAws = await openLocalAws({ folder, resume: false });
  for (const { context } of localAws.regions()) prepareUpdate(context.database);
  if (isOfZeroOne) await convertItems(localAws);
  await deploy(localAws);
  for (const region of localAws.regions()) replaceAgents(region, isOfZeroOne);
  removeDurably(markerIn(folder));
}

/** Stops what a killed version 0.1 has left running. Throws `InvalidInput` if that version still uses the folder. */
export async function stopOldFolder(folder: string): Promise<void> {
  takeLock(join(folder, 'home.pid'), folder);
  await killInstances(folder);
  rmSync(join(folder, 'home.pid'));
}

/** As after a power failure: etcd has synced every write that it acknowledged. */
async function killInstances(folder: string): Promise<void> {
  for (const root of globSync('{,regions/*/}instances/*', { cwd: folder })) await killProcesses(join(folder, root));
}

/** Writes the marker if the folder needs a conversion, and gives version 0.1 today's files. */
async function convertFiles(folder: string): Promise<void> {
  const [old, current, lock] = [join(folder, 'home.sqlite'), join(folder, 'aws.sqlite'), join(folder, 'aws.pid')];
  takeLock(lock, folder);
  using _released = temporaryAt(lock);
  const far = globSync('regions/*/region.sqlite', { cwd: folder }).map((file) => join(folder, file));
  // Version 1.0 fails in a folder of 0.1, and leaves a file without instances. Any other file has the cluster.
  const hasInstances = () =>
    existsSync(current) && withWholeFile(current, (database) => instancesIn(database).all().length > 0);
  if (existsSync(old) && !hasInstances()) {
    await stopOldFolder(folder);
    for (const file of [...far, old]) withWholeFile(file, convertZeroOne);
    writeDurably(markerIn(folder), '');
    renameSync(old, current);
  } else if (!existsSync(markerIn(folder)) && [current, ...far].filter(existsSync).some(isRefused)) {
    await killInstances(folder);
    writeDurably(markerIn(folder), 'after 0.1\n');
  }
}

/** Judges a region's file as tasks/deploy/olderRelease.ts judges its stack and its agents. */
function isRefused(file: string): boolean {
  using database = openDatabase(file);
  const preflights = listOlderPreflights(database);
  if (preflights.length === 0) return false;
  if (preflights.some(({ properties }) => properties.UpdatesFrom === undefined)) return true;
  return membersIn(database).some(({ instanceId }) => hasOldAgent(join(dirname(file), 'instances', instanceId)));
}

function hasOldAgent(root: string): boolean {
  const bundle = [join(layoutBelow(root).agentReleases, 'current.cjs'), join(root, agentBundle)].find(existsSync);
  if (bundle === undefined) return false;
  const printed = execFileSync(process.execPath, [bundle, '--version'], { encoding: 'utf8' });
  return isTooOld(printed.replace('etcd-agent', '').trim());
}

/** Leaves the whole database in its one file, without a write-ahead log beside it. */
function withWholeFile<Result>(file: string, work: (database: DatabaseSync) => Result): Result {
  using database = openDatabase(file);
  const result = work(database);
  // Fails if another process has the file open.
  database.exec('PRAGMA journal_mode = DELETE');
  return result;
}

const instancesIn = (database: DatabaseSync) => documents<Instance>(database, 'ec2_instances');
const membersIn = (database: DatabaseSync) => documents<GroupMember>(database, 'autoscaling_instances').all();

/** An instance without the agent's bundle runs its user data again at the next boot. */
function replaceAgents({ context: { database, folder }, services }: LocalRegion, isOfZeroOne: boolean): void {
  const instances = instancesIn(database);
  for (const { instanceId, group } of membersIn(database)) {
    const [instance, template] = [instances.get(instanceId), services.autoscaling.group(group)?.launchTemplate];
    if (instance === null || instance.imageId === oldImage || template === undefined) continue;
    instances.put(instanceId, { ...instance, userData: services.network.specification(template).userData });
    const root = join(folder, 'instances', instanceId);
    const { state, agentReleases } = layoutBelow(root);
    // Both have other formats in 0.1: a copy of the settings, and the commands of executions that have ended.
    const outdated = isOfZeroOne ? [markersOnRoot(state).tuning.path, join(state, 'ledger')] : [];
    for (const path of [...outdated, agentReleases, join(root, agentBundle)])
      rmSync(path, { recursive: true, force: true });
  }
}
