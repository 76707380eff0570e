/** AdoptCluster beside a rotation by the STUPS appliance itself. Both have the appliance's real pauses and TTL. */
import { adoptUnderLoad } from '../../infra/local/rehearse/adoption.ts';
import { besideOld } from '../cluster/support/adoption.ts';
import { openTestCluster, type TestClusterOptions } from '../cluster/support/cluster.ts';
import { type OperationResult, printHeader, printResult, resultColumns } from './operation.ts';
import { runOldProcedure } from './predecessor.ts';

const everyMs = 10;
const roundMs = 30_000;

/** @param rows `X.Y.Z:MEMBERS` */
export async function reportAdoption(rows: readonly string[]): Promise<void> {
  printHeader(['etcd', 'members', 'procedure', ...resultColumns]);
  for (const [etcd = '', size] of rows.map((row) => row.split(':'))) {
    const members = Number(size);
    const options = besideOld({ etcd, oldMembers: members, members, roundMs });
    printResult([etcd, members, 'AdoptCluster'], await adoption(options, members));
    printResult(
      [etcd, members, 'rotation by the appliance'],
      await runOldProcedure({ from: etcd, members, everyMs, roundMs }),
    );
  }
}

async function adoption(options: TestClusterOptions, members: number): Promise<OperationResult> {
  await using cluster = await openTestCluster(options);
  const silent = { say() {}, show() {} };
  const { succeeded, headline, clients, tookMs } = await adoptUnderLoad(
    cluster,
    { from: options.etcd, members, everyMs },
    silent,
  );
  if (!succeeded) throw new Error(headline);
  return { ...clients, lost: 0, seconds: tookMs / 1_000 };
}
