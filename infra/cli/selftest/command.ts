/** `etcd-appliance selftest`: proves the product in an AWS account, with a cluster that it deletes again. */
import { resolve } from 'node:path';
import { confirm } from '../shared/confirm.ts';
import { exitAfter } from '../shared/exit.ts';
import { refusal } from '../shared/options.ts';
import { type Account, chooseAccount, readOtherOwner, requireBootstrap, useLocalAws } from './account.ts';
import { installedCdk } from './deploy.ts';
import { estimateText } from './estimate.ts';
import { newName } from './names.ts';
import { parseSelftestOptions, type SelftestOptions, usage } from './options.ts';
import { members, type Plan, planOf, readContext } from './plan.ts';

const print = (line: string) => void process.stdout.write(`${line}\n`);

async function main(): Promise<number> {
  const options = parseSelftestOptions(process.argv.slice(2));
  if (options === null) {
    process.stdout.write(usage);
    return 0;
  }
  // A closed terminal must not stop this process before it has cleaned up.
  for (const stream of [process.stdout, process.stderr]) stream.on('error', () => undefined);
  if (options.cleanUp !== undefined) return cleanUpOnly(options, options.cleanUp);
  installedCdk();
  const context = readContext(options.cdkJson);
  const close = options.local ? await useLocalAws(options.secondRegion) : undefined;
  return selftest(options, context).finally(close);
}

async function selftest(options: SelftestOptions, context: Plan['context']): Promise<number> {
  const { local: isLocal, profile } = options;
  const account = await addressed(options);
  const vpcOwner = options.vpcId === null ? undefined : await readOtherOwner(account, options.vpcId);
  const plan = planOf(newName(), context, { ...options, region: account.region, nowMs: Date.now(), vpcOwner });
  await requireBootstrap(account, plan);
  print(
    `The selftest creates the cluster ${plan.cluster} with ${members} members, operates it, breaks it, and deletes it.`,
  );
  print(
    isLocal
      ? `This takes ${options.loadBalancer ? '25 to 35' : '10 to 20'} minutes and costs nothing.`
      : estimateText(plan, Date.parse(process.env.AWS_CREDENTIAL_EXPIRATION ?? '') - Date.now()),
  );
  if (!options.yes) await confirm();
  const again = `--clean-up ${plan.cluster} --region ${account.region}${profile ? ` --profile ${profile}` : ''}`;
  const help = isLocal
    ? 'The local AWS is deleted in any case.'
    : `If anything stays, run: npx etcd-appliance selftest ${again}`;
  print(`Ctrl-C stops the test and cleans up. ${help}`);
  const file = resolve(options.report ?? `.local/selftests/${plan.cluster}.md`);
  // Imported here because the SDK's clients read region and credentials when they are created.
  const { runSelftest } = await import('./run.ts');
  return runSelftest({ plan, account, isLocal, file, help, print });
}

async function cleanUpOnly(options: SelftestOptions, cluster: string): Promise<number> {
  const { region } = await addressed(options);
  print(`This deletes the cluster ${cluster} with all its data. It takes up to 30 minutes.`);
  if (!options.yes) await confirm();
  const { cleanUp } = await import('./cleanUp.ts');
  const said = new Set<string>();
  const say = (line: string) => said.has(line) || (said.add(line) && print(line));
  const done = await cleanUp(cluster, { region, isUrgent: true, say, signal: new AbortController().signal });
  if (done === null) throw refusal(`this account and region have no stack of ${cluster}: check --profile and --region`);
  print(`Cleaned up: ${done}`);
  return 0;
}

async function addressed(options: SelftestOptions): Promise<Account> {
  const account = await chooseAccount(options);
  const { AWS_ENDPOINT_URL: endpoint } = process.env;
  print(`Account ${account.id}, region ${account.region}, as ${account.caller}${endpoint ? `, at ${endpoint}` : ''}`);
  // Hours of polling have to survive a short loss of the network.
  process.env.AWS_MAX_ATTEMPTS ??= '12';
  return account;
}

exitAfter(main());
