/**
 * Data directories that lack acknowledged entries, or with which etcd cannot start (etcd issues 13509 and 14102). Their
 * members must not vote under the old id, so that no acknowledged write is lost.
 */
import { cpSync, readdirSync, readFileSync, rmSync, truncateSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { latestPatch } from '#model/versions/minors.ts';
import { readLogState } from '#storage/wal/state.ts';
import { createEtcdClient } from '../../../agent/clients/etcd/etcdClient.ts';
import { readJson } from '../../../agent/host/files.ts';
import { read, write } from '../../../infra/local/rehearse/kv.ts';
import { createdCluster, statusOf, type TestCluster, within } from '../support/cluster.ts';
import { leaderFirst, type Member, rejoined, settled } from '../support/group.ts';
import { layoutOf, setAsideBy } from '../support/instanceFiles.ts';

const etcd = latestPatch('3.5');
const hangMs = 60_000;
let cluster: TestCluster;

beforeAll(async () => {
  cluster = await createdCluster({ members: 3, etcd });
});
afterAll(() => cluster?.close());

const files = ({ instanceId }: Member) => layoutOf(cluster, instanceId);
const setAside = ({ instanceId }: Member) => setAsideBy(cluster, instanceId);

const pidIn = (file: string) => Number(readFileSync(file, 'utf8').split(' ')[0]);

function signalAgent(member: Member, signal: 'SIGSTOP' | 'SIGCONT'): void {
  process.kill(pidIn(join(files(member).run, 'agent.pid')), signal);
}

/** Simulates a stopped host: stops the agent and kills etcd. */
function stopHost(member: Member): void {
  signalAgent(member, 'SIGSTOP');
  process.kill(pidIn(join(files(member).run, 'etcd.pid')), 'SIGKILL');
}

async function copied(member: Member): Promise<string> {
  const { dataDir, root } = files(member);
  const copy = join(root, 'copy');
  rmSync(copy, { recursive: true, force: true });
  const { pid } = (await statusOf(member.address))?.etcd ?? {};
  process.kill(pid ?? 0, 'SIGSTOP');
  cpSync(dataDir, copy, { recursive: true });
  process.kill(pid ?? 0, 'SIGCONT');
  return copy;
}

function putBack(member: Member, copy: string): void {
  const { dataDir } = files(member);
  rmSync(dataDir, { recursive: true });
  cpSync(copy, dataDir, { recursive: true });
}

async function writeKeys(member: Member, prefix: string, count: number): Promise<void> {
  for (let index = 0; index < count; index++) await write(member.address, etcd, `${prefix}${index}`, 'x');
}

/** Waits until the agent has recorded the current commit index. */
async function progressRecorded(member: Member): Promise<void> {
  const committed = await createEtcdClient({ address: member.address, version: etcd, timeoutMs: 5_000 }).raftIndex();
  const file = join(files(member).state, 'progress.json');
  await within(
    hangMs,
    'the recorded index',
    async () => (readJson<{ commit: number }>(file)?.commit ?? 0) >= committed,
  );
}

const reported = (status: Member['status']) => status?.problems.find(({ heading }) => heading === 'disk-outdated');

test('a member that lost acknowledged writes does not vote for a leader without them', async () => {
  const [leader, behind, forgetful] = leaderFirst(await settled(cluster, 3));
  const copy = await copied(forgetful);
  stopHost(behind);
  await writeKeys(leader, 'acknowledged', 300);
  await progressRecorded(forgetful);
  stopHost(forgetful);
  putBack(forgetful, copy);
  stopHost(leader);
  signalAgent(behind, 'SIGCONT');
  signalAgent(forgetful, 'SIGCONT');
  const status = await within(hangMs, 'the agent reports the lost entries', async () => {
    const found = await statusOf(forgetful.address);
    return reported(found) === undefined ? null : found;
  });
  expect(reported(status)?.text).toMatch(/its WAL ends with entry \d+ in term \d+.*Do not terminate any other member/);
  expect([status.phase, status.etcd.pid, setAside(forgetful)]).toEqual(['starting', null, []]);

  signalAgent(leader, 'SIGCONT');
  await rejoined(forgetful);
  expect(setAside(forgetful)).toEqual(['forgotten']);
  const after = await settled(cluster, 3);
  for (const { address } of after) expect(await read(address, etcd, 'acknowledged299')).toBe('x');
  expect(after.map(({ status: now }) => reported(now))).toEqual([undefined, undefined, undefined]);
});

test('a leader whose uncommitted entries were replaced keeps its data', async () => {
  const [leader, ...others] = leaderFirst(await settled(cluster, 3));
  const pids = others.map(({ status }) => status?.etcd.pid ?? 0);
  for (const pid of pids) process.kill(pid, 'SIGSTOP');
  await Promise.allSettled(
    Array.from({ length: 200 }, (_, index) => write(leader.address, etcd, `uncommitted${index}`, 'x', 1_000)),
  );
  stopHost(leader);
  const before = readLogState(files(leader).dataDir);
  for (const pid of pids) process.kill(pid, 'SIGCONT');
  await within(hangMs, 'another leader', () => write(others[0].address, etcd, 'later', 'x').then(() => true));
  signalAgent(leader, 'SIGCONT');
  await within(
    hangMs,
    'the member has the entries of the new leader',
    async () => (readLogState(files(leader).dataDir)?.lastTerm ?? 0) > (before?.lastTerm ?? 0),
  );
  stopHost(leader);
  signalAgent(leader, 'SIGCONT');
  const now = await settled(cluster, 3);
  expect(now.find(({ instanceId }) => instanceId === leader.instanceId)?.status?.member?.id).toBe(
    leader.status?.member?.id,
  );
});

test('the agent replaces data with which etcd cannot start', async () => {
  const [, ...others] = leaderFirst(await settled(cluster, 3));
  const newestLog = (member: Member) => {
    const folder = join(files(member).dataDir, 'member/wal');
    const names = readdirSync(folder).filter((name) => name.endsWith('.wal'));
    return join(folder, names.sort().at(-1) ?? '');
  };
  const damages: readonly ((file: string) => void)[] = [
    (file) => truncateSync(file, 0),
    (file) => {
      const log = readFileSync(file);
      const middle = Math.floor(log.findLastIndex((byte) => byte !== 0) / 2);
      writeFileSync(file, log.fill(0xff, middle, middle + 64));
    },
  ];
  for (const [index, member] of others.entries()) {
    stopHost(member);
    damages[index]?.(newestLog(member));
    signalAgent(member, 'SIGCONT');
    await rejoined(member);
    expect(setAside(member).at(-1)).toMatch(/^(failing|corrupt|forgotten)$/);
    await settled(cluster, 3);
  }
});
