/** The cases of longOutage.long.test.ts. A client writes four times the quota, however long the outage is. */
import { readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterEach, expect, test } from '@jest/globals';
import { mebibyte } from '#model/data/volumeSpace.ts';
import { services as ofAgents } from '../../../../agent/clients/aws/services/index.ts';
import { allOfAws } from '../../../../infra/local/links/places.ts';
import { write } from '../../../../infra/local/rehearse/kv.ts';
import { archived, etcd, restoredKeys } from '../../../cluster/support/archive.ts';
import { failForAgents, hangForAgents, leadWithNewAgent } from '../../../cluster/support/awsOutage.ts';
import { createdCluster, type TestCluster, within } from '../../../cluster/support/cluster.ts';
import { leaderFirst, type Member, settled } from '../../../cluster/support/group.ts';
import { layoutOf } from '../../../cluster/support/instanceFiles.ts';
import { backedUp } from '../../../cluster/support/maintenance.ts';
import { itemOf } from '../../../cluster/support/record.ts';
import type { SimulatedProcess } from '../../machinery/node/machine.ts';
import type { Simulation } from '../../machinery/simulatedMachine.ts';

const outageMinutes = Number(process.env.MINUTES ?? 180);
/** That history takes over half of the quota, so a new leader has no time to wait until new marks are old enough. */
const settings = { quotaMiB: 64, minimumHistoryMinutes: Math.floor(outageMinutes / 7) };
const writesPerQuota = 128;
const value = 'x'.repeat((settings.quotaMiB * mebibyte) / writesPerQuota);
const betweenWritesMs = (outageMinutes * 60_000) / (4 * writesPerQuota);

let simulation: Simulation;
let cluster: TestCluster;
const processes = new Map<number, SimulatedProcess>();

// biome-ignore lint/suspicious/noExportsInTest: inSimulation.ts calls it, and no test imports this file
export function useSimulation(given: Simulation): void {
  simulation = given;
  const { start } = given.machine;
  given.machine.start = (...command) => {
    const started = start(...command);
    processes.set(started.pid, started);
    return started;
  };
}

afterEach(() => cluster?.close());

interface Acknowledged {
  readonly key: string;
  readonly revision: number;
  readonly atMs: number;
}

/** Overwrites one large key, and adds a small one each time. Throws if a write is refused, or young history is gone. */
async function writeOneQuota({ address }: Member, acknowledged: Acknowledged[]): Promise<void> {
  for (let count = 0; count < writesPerQuota; count++) {
    const key = `small/${acknowledged.length}`;
    await write(address, etcd, 'large', value);
    await write(address, etcd, key, 'x');
    const { revision = 0, compacted } = simulation.clusters.at(-1)?.v3Store ?? {};
    acknowledged.push({ key, revision, atMs: Date.now() });
    const oldestKept = acknowledged.find(({ atMs }) => atMs > Date.now() - settings.minimumHistoryMinutes * 60_000);
    expect(compacted).toBeLessThan(oldestKept?.revision ?? 0);
    await sleep(betweenWritesMs);
  }
}

/** Each waiting call has a timer or a connection. One that each round leaves behind would make hundreds. */
function expectBounded({ instanceId }: Member): void {
  const agent = processes.get(cluster.localAws.services.ec2.machine(instanceId)?.agentPid() ?? Number.NaN);
  const { state } = layoutOf(cluster, instanceId);
  const files = readdirSync(state, { recursive: true, encoding: 'utf8' }).map((name) => statSync(join(state, name)));
  const stateBytes = files.reduce((sum, file) => sum + (file.isFile() ? file.size : 0), 0);
  expect(agent?.timers.size).toBeLessThan(100);
  expect(agent?.wires.size).toBeLessThan(100);
  expect(stateBytes).toBeLessThan(64 * 1024);
}

test.each([
  ['DynamoDB', ['dynamodb'], 'dynamodb'],
  ['all APIs', Object.keys(ofAgents), allOfAws],
])('no write is refused without %s, and the archive is whole afterwards', async (_, failing, hanging) => {
  cluster = await createdCluster({ members: 3, etcd, settings });
  const { archive } = await backedUp(cluster);
  const members = leaderFirst(await settled(cluster, 3));
  const [first, second, third] = members;
  const acknowledged: Acknowledged[] = [];
  await sleep(15_000);

  async function writeThroughChangeOfLeader(next: Member): Promise<void> {
    await writeOneQuota(first, acknowledged);
    members.forEach(expectBounded);
    await leadWithNewAgent(cluster, next);
    await writeOneQuota(first, acknowledged);
    members.forEach(expectBounded);
  }
  const errors = failForAgents(cluster, members, failing);
  await writeThroughChangeOfLeader(second);
  const silence = await hangForAgents(cluster, members, hanging);
  await errors.heal();
  await writeThroughChangeOfLeader(third);
  await silence.heal();

  await within(300_000, 'the end of all problems', async () =>
    (await cluster.members()).every(({ status }) => status?.problems.length === 0),
  );
  await archived(cluster);
  expect((await itemOf(cluster, 'archive'))?.id).toBe(archive);
  // No backup has this revision, so it needs the log of the whole outage.
  const to = { revision: acknowledged.at(-2)?.revision };
  const restored = await restoredKeys(cluster, { prefix: 'small/', to });
  expect(new Set(restored.keys())).toEqual(new Set(acknowledged.slice(0, -1).map(({ key }) => key)));
});
