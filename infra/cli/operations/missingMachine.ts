/** Explains why a cluster lacks the state machine of a command. Pure. */
import type { ClusterLocation } from '../shared/clusterLocation.ts';
import { commandLine } from '../shared/options.ts';

const neededSettings: Readonly<Record<string, string>> = { MultiregionMigration: 'regions', AdoptCluster: 'adopt' };

/** Returns null for a machine that every cluster has. */
export function explainMissingMachine(machine: string, location: ClusterLocation): string | null {
  if (machine === 'MultiregionMigration' && 'data' in location) return describeLocalMigration(location.data);
  const setting = neededSettings[machine];
  return setting === undefined ? null : `this cluster has no ${machine}: deploy it with the setting ${setting} first`;
}

/** A local cluster keeps the number of regions with which it was created. */
function describeLocalMigration(usedFolder: string): string {
  const folder = usedFolder.includes('.local/regions') ? '.local/two-regions' : '.local/regions';
  return [
    'this local cluster has one region, and cannot get another. To try the migration, start a cluster with two, and migrate it in a second terminal:',
    `  ${commandLine('start')} --data ${folder} --members 3+0`,
    `  ${commandLine('migrate regions')} --data ${folder} --add-region eu-central-1 --home-members 2 --second-members 1`,
  ].join('\n');
}
