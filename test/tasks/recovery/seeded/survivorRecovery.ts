/** Recovers the newest state beside surviving members, as an operator does who accepts each loss and doubt that is named. */

import { hash } from 'node:crypto';
import { cpSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { confirmations } from '#model/data/memberData.ts';
import { getWays } from '#model/reports/faults.ts';
import { getDatabasePath } from '#storage/bbolt/database.ts';
import { readLogState } from '#storage/wal/state.ts';
import { logName } from '#storage/wal/writer.ts';
import { storeMemberData } from '../../../../agent/commands/storeMemberData.ts';
import { layoutBelow } from '../../../../agent/host/layout.ts';
import { handler as check } from '../../../../tasks/recovery/cluster/checkRecovered.ts';
import { beginRecovery } from '../../../../tasks/recovery/cluster/members.ts';
import { handler as choose } from '../../../../tasks/recovery/cluster/storeRecoveredData.ts';
import { handler as plan } from '../../../../tasks/recovery/planning/planRecovery.ts';
import type { RecoveryPlan, RecoveryReport } from '../../../../tasks/recovery/tasks.ts';
import { contextWith } from '../../../agent/commands/fakeMember.ts';
import { newFolder } from '../../../folders.ts';
import { partly } from '../../../partly.ts';
import { execution, held, instance, item, lock, member, record } from '../../localCluster.ts';
import { put } from '../localArchive.ts';
import { valuePrefix } from './clients.ts';
import type { KeptMember } from './survivorHistory.ts';
import { type Restored, startNewMember } from './ways.ts';

function changeFile(path: string, change: (content: Buffer) => void): void {
  const content = readFileSync(path);
  change(content);
  writeFileSync(path, content);
}

export const conditions = {
  sound() {},
  'found to differ'() {},
  'a wrong byte in its log': (dataDir) =>
    changeFile(join(dataDir, 'member/wal', logName(0, 0)), (log) => log.write('X', log.indexOf(valuePrefix))),
  'a database that etcd rejects': (dataDir) =>
    changeFile(getDatabasePath(dataDir), (database) => database.fill(0xff, 2 * 4096)),
} satisfies Record<string, (dataDir: string) => void>;

export interface Survivor extends KeptMember {
  readonly name: string;
  readonly condition: keyof typeof conditions;
  /** Whether its agent has recorded the end of its log before the plan. */
  readonly isNoted: boolean;
}

export interface Recovered {
  /** The refusals and halts before the confirmation. */
  readonly stops: readonly string[];
  /** Whether the operator had to accept doubtful data. */
  readonly isDoubtful: boolean;
  /** The first one that was accepted. */
  readonly plan: RecoveryPlan;
  readonly report: RecoveryReport;
  readonly restored: Restored;
}

/** Returns the survivor with its own copy of the data. */
async function addSurvivor(survivor: Survivor, version: string): Promise<Survivor> {
  const { name, condition, isNoted } = survivor;
  const dataDir = join(newFolder(), 'data');
  cpSync(survivor.dataDir, dataDir, { recursive: true });
  // An agent cannot read the end of a log whose last records are damaged, so its note is from before.
  const note = { ...readLogState(dataDir, false), voters: [], readAt: new Date().toISOString() };
  conditions[condition](dataDir);
  member(name, { etcd: { pid: 7, version } });
  await record({ [`started#${name}`]: {}, ...(isNoted && { [`log#${name}`]: note }) });
  return { ...survivor, dataDir };
}

/** Runs the agent's command, and terminates the instance. */
async function storeAndTerminate({ name, dataDir }: Survivor, version: string): Promise<void> {
  const context = contextWith({
    identity: { instanceId: name },
    layout: { ...layoutBelow(newFolder()), dataDir, state: newFolder() },
    disk: { hasMember: () => true, member: () => ({ version }) },
    supervisor: { version, pid: null, swap: async () => {} },
    record: {
      bootstrap: async () => ({ clusterToken: 'etcd' }),
      archive: async () => (await item('archive')) ?? null,
      dormant: async () => null,
      writeCopy: (copy: object) => record({ [`copy#${name}`]: copy }),
    },
    async uploadData(key: string, content: AsyncIterable<Buffer>) {
      const bytes = await buffer(content);
      await put(key, bytes);
      return { bytes: bytes.length, sha256: hash('sha256', bytes) };
    },
  });
  await storeMemberData({ timeoutMs: 600_000 }, context);
  instance(name, 'terminated');
  rmSync(dataDir, { recursive: true });
}

/** @throws the failure of a task that a confirmation does not override */
export async function recoverBeside(given: readonly Survivor[], version: string): Promise<Recovered> {
  const running: Survivor[] = [];
  for (const survivor of given) running.push(await addSurvivor(survivor, version));
  const differing = given.filter(({ condition }) => condition === 'found to differ');
  await record({ data: { findings: differing.map(({ name }) => ({ name, times: confirmations })) } });
  const plans: RecoveryPlan[] = [];

  async function execute(confirm: string | null, isDoubtful: boolean) {
    const accepted = { confirm, ...(isDoubtful && { ignore: ['doubtful'] as const }) };
    const request = { action: 'recover', to: null, stopped: [], dryRun: false, ...accepted } as const;
    const planned = await plan({ execution, request });
    plans.push(planned);
    await record({ lock });
    await beginRecovery({ ...held, plan: planned });
    for (const survivor of running.splice(0)) await storeAndTerminate(survivor, version);
    for (;;) {
      const report = await choose(held);
      const restored = await startNewMember();
      if (restored !== null) return { plan: plans[0] as RecoveryPlan, report, restored };
      await check({ ...held, report: partly({}) });
    }
  }

  const stops: string[] = [];
  let isDoubtful = false;
  for (;;) {
    try {
      return { stops, isDoubtful, ...(await execute(stops.length > 0 ? 'etcd' : null, isDoubtful)) };
    } catch (error) {
      const { message } = error as Error;
      const amended = Object.assign(
        {},
        ...getWays(error).flatMap(({ input, asks }) => ('to' in { ...input, ...asks } ? [] : input)),
      );
      if (stops.length === 0 && 'confirm' in amended) stops.push(message);
      else if (!isDoubtful && amended.ignore?.includes('doubtful')) isDoubtful = true;
      else throw error;
      if (plans.length > 0) await record({ lock: { ...lock, holder: execution.replace('second', 'first') } });
    }
  }
}
