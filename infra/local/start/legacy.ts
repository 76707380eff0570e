/** `--legacy` and `--adopt`: an old cluster of the STUPS appliance, and a new stack beside it. */
import type { LocalAws } from '../aws/localAws.ts';
import { adoptionSettings, openOldStack } from '../aws/predecessor/stack.ts';
import { progressPrinter } from '../etcd/progress.ts';
import { resolveEtcd } from '../etcd/resolve.ts';

/** Starts the old cluster, or resumes it. Returns the settings of the new stack. */
export async function startOldCluster(
  localAws: LocalAws,
  { members, etcd }: { readonly members: number; readonly etcd: string },
  print: (line: string) => void,
) {
  const progress = progressPrinter(process.stderr);
  const binary = await resolveEtcd(etcd, { onProgress: progress.show }).finally(() => progress.end());
  print(`Starting the old cluster with ${members} members. Its leader writes DNS within a minute`);
  const old = await openOldStack(localAws, { members, binary, version: etcd });
  print(`The old stack ${old.stack} runs at ${old.endpoints.join(', ')}`);
  return adoptionSettings(old);
}
