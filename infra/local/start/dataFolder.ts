/** Tells the files of a local cluster from other files in the folder that `--data` names. */
import { existsSync, readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { Fault } from '#model/reports/faults.ts';
import { listFolder } from '../../../agent/host/files.ts';
import { readSmallFileIfThere } from '../../package/smallFile.ts';

/** What `npm start` and the local AWS write, also in version 0.1. A suffix is that of a temporary or a database file. */
const ownNames = [
  /^(cluster\.json|endpoints\.json|ca\.crt|operator\.(crt|key))(\.new)?$/,
  /^(aws|home)\.(log|pid(\.\d+)?|sqlite(-wal|-shm|-journal)?)$/,
  /^(code|compiled|converting(\.new)?|dynamodb(\.sock)?|instances|lambda-[A-Za-z\d]{6}|regions|s3)$/,
];
const databases = ['aws.sqlite', 'home.sqlite'];

const ownNamesIn = (folder: string) => listFolder(folder).filter((name) => ownNames.some((own) => own.test(name)));

/** Other programs also have a cluster.json. */
export function hasCluster(folder: string): boolean {
  if (databases.some((name) => existsSync(join(folder, name)))) return true;
  try {
    const { members, etcd } = JSON.parse(readSmallFileIfThere(join(folder, 'cluster.json')) ?? '');
    return typeof members === 'number' && typeof etcd === 'string';
  } catch {
    return false;
  }
}

/** @throws Fault `InvalidInput` if a new cluster would replace files in the folder, or take them for its own */
export function refuseTakenNames(folder: string): void {
  const taken = hasCluster(folder) ? [] : ownNamesIn(folder);
  if (taken.length === 0) return;
  throw new Fault(
    'InvalidInput',
    `${folder} contains no cluster of npm start, and a new one would replace ${taken.join(', ')} there; choose another folder with --data`,
  );
}

/**
 * Deletes the files of a stopped cluster.
 * @returns the names of the other files
 */
export function deleteOwnFiles(folder: string): readonly string[] {
  // They go last, so that an interrupted deletion can be repeated.
  const rank = (name: string) => Number(name === 'cluster.json' || databases.includes(name));
  for (const name of ownNamesIn(folder).sort((one, other) => rank(one) - rank(other)))
    rmSync(join(folder, name), { recursive: true, force: true });
  return readdirSync(folder);
}
