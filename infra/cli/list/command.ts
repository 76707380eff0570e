/** `etcd-appliance list`: shows all clusters of an account. */
import { type Account, accountOf, clusterOptions, defaultDataFolder, locationOf } from '../shared/clusterLocation.ts';
import { outcomeText } from '../shared/form.ts';
import { type Invocation, jsonText, print, printing, say } from '../shared/invocation.ts';
import { commandLine, valuesOf } from '../shared/options.ts';
import { explained, hasLocalCluster, localOutputs, useAccount } from '../shared/outputs.ts';
import { countText, durationText, table } from '../shared/text.ts';
import { hasRegion, type Listed, listClusters } from './clusters.ts';

const usage = `Usage: ${commandLine('list')} [options]

Lists the clusters of the account in all enabled regions: version, health and the age of the last backup.
Without a configured region, it lists the local cluster in ${defaultDataFolder}.
It needs the permissions of '${commandLine('policy')} read' for each cluster.
Exit code: 0 if all regions were read, 1 if not, 2 for invalid options.

  --region NAME     lists only this region
  --profile NAME    profile of the AWS configuration               (AWS_PROFILE)
  --data DIR        lists the local AWS of this data folder        (ETCD_APPLIANCE_DATA)
  --json            prints only JSON on standard output
  --help            shows this text
`;

export function parse(args: readonly string[]): Invocation {
  const { stack: _, ...options } = clusterOptions;
  const values = valuesOf(commandLine('list'), args, options);
  if (values.help) return printing(usage);
  const account = accountOf(values);
  const data =
    values.data ?? (account.profile || account.region ? undefined : process.env.ETCD_APPLIANCE_DATA || undefined);
  // Refuses the options of an account beside a folder.
  if (data !== undefined) locationOf({ ...values, data });
  return {
    async run() {
      if (data === undefined) useAccount(account);
      const folder = data ?? (await chooseDefaultFolder(account));
      if (folder !== null) localOutputs(folder);
      const found = await listClusters(account.region, folder).catch((error: Error) => {
        throw folder === null ? error : explained(error, { data: folder });
      });
      const exitCode = found.unread.length === 0 ? 0 : 1;
      if (values.json) return print(jsonText(found), exitCode);
      const outcome = { details: tableOf(found.clusters), result: resultOf(found.clusters, found.unread) };
      return print(outcomeText(outcome), exitCode);
    },
  };
}

/** Returns the folder of the local cluster if there is one, and no account on AWS is configured. */
async function chooseDefaultFolder({ profile, region }: Account): Promise<string | null> {
  if (profile !== null || region !== null || !hasLocalCluster(defaultDataFolder)) return null;
  if (!(await hasRegion())) return defaultDataFolder;
  say(`This list is of AWS. For the local cluster, run: ${commandLine('list')} --data ${defaultDataFolder}`);
  return null;
}

function resultOf(clusters: readonly Listed[], unread: readonly string[]): string {
  const unwell = clusters.filter(({ health }) => health !== 'healthy').length;
  const health = unwell === 0 ? ', with no problems' : `, of which ${unwell} may have problems`;
  const found = clusters.length === 0 ? 'Found no cluster' : `Found ${countText(clusters.length, 'cluster')}${health}`;
  return `${found}.${unread.length === 0 ? '' : ' Not all regions could be read.'}`;
}

function tableOf(clusters: readonly Listed[]): readonly string[] {
  if (clusters.length === 0) return [];
  const rows = clusters.map(({ cluster, stack, region, versions, health, problems, lastBackupAt }) => [
    cluster,
    stack,
    region,
    versions.join(', ') || 'unknown',
    lastBackupAt === null ? 'unknown' : `${durationText(Date.now() - Date.parse(lastBackupAt))} ago`,
    problems.length === 0
      ? health
      : `${health}: ${problems[0]}${problems.length > 1 ? ` (and ${problems.length - 1} more)` : ''}`,
  ]);
  return table([['cluster', 'stack', 'region', 'etcd', 'last backup', 'health'], ...rows]);
}
