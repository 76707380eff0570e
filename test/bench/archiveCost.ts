/** What the archive costs: the latency of writes while one etcd is archived, and S3's price for each rate of writes. */
import { execFile, spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { mkdtempSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import { buildSync } from 'esbuild';
import { calculateLogBytesPerBackup } from '#model/data/backups.ts';
import { nodeOptions } from '../../infra/cdk/members/userData.ts';
import { resolveEtcdctl } from '../../infra/local/etcd/resolve.ts';
import { write } from '../../infra/local/rehearse/kv.ts';
import { startLoad } from '../../infra/local/rehearse/load.ts';
import { startEtcd } from '../agent/etcdServer.ts';
import { eventually } from '../cluster/support/cluster.ts';
import { ownAddress } from '../loopback.ts';
import type { ArchivedMember } from './archiverProcess.ts';
import { printHeader } from './operation.ts';
import { describeRatioInterval, poolQuantiles, type Round } from './ratios.ts';

const ratesPerSecond = [10, 100, 1_000];
const periodMs = 5_000;
const monthSeconds = 30 * 86_400;
/** S3 keeps deleted objects of the archive for another 7 days. */
const keptDays = 14;
const daySeconds = 86_400;
/** With constant writes, there is one part every two seconds (agent/duties/archive/archiver.ts). */
const partsPerSecond = 1 / 2;
/** As in ArchiveRecord: a small entry counts 256 bytes, and a part 16 KiB. */
const [entryBytes, partBytes] = [256, 16 * 1024];
const sizesMiB = [100, 2_048];
const snapshotEveryMs = 900_000;
/**
 * S3 Standard and DynamoDB on demand in us-east-1, in dollars (Amazon S3 pricing, Amazon DynamoDB pricing, 2026-12-22).
 * For each part, the leader writes the item `archive`.
 */
const prices = { putRequest: 0.005 / 1_000, gigabyteMonth: 0.023, itemWrite: 0.625 / 1e6 };

/** Alternates between short periods with and without the archive, and compares all writes of both kinds. */
export async function reportArchiveCost(etcd: string, rounds: number): Promise<void> {
  const columns = [
    'writes per second',
    'p99 with the archive (ms)',
    'without (ms)',
    'ratio',
    '95 % interval of the ratio',
  ];
  printHeader([...columns, ...sizesMiB.map((size) => `dollars a month with ${size} MiB of data`)]);
  for (const rate of ratesPerSecond) {
    await using server = await startEtcd(etcd, ownAddress(1));
    await eventually('etcd', () => write(server.address, etcd, 'first', 'x').then(() => true), 60_000);
    const archiver = startArchiver({ address: server.address, dataDir: server.dataDir, version: etcd });
    const target = { addresses: [server.address], version: etcd };
    let storedBytes = 0;
    const times: Round[] = [];
    for (let round = 0; round < rounds; round++) {
      const [archived, alone]: [number[], number[]] = [[], []];
      // In this order, a disk that becomes slower or faster affects both.
      for (const isArchived of [true, false, false, true]) {
        const before = await archiver.run(isArchived);
        (isArchived ? archived : alone).push(...(await timesOf(target, 1_000 / rate)));
        const after = await archiver.run(false);
        storedBytes += after - before;
      }
      times.push({ measured: archived, baseline: alone });
    }
    archiver.end();
    // A busy machine sends fewer writes than the rate, so the length of the periods would give too low a price.
    const seconds = times.flatMap(({ measured }) => measured).length / rate;
    const cost =
      partsPerSecond * monthSeconds * (prices.putRequest + prices.itemWrite) +
      ((storedBytes / seconds) * keptDays * daySeconds * prices.gigabyteMonth) / 1e9;
    const { measured: archived, baseline: alone } = poolQuantiles(times, 0.99);
    const costs = sizesMiB.map((size) => cost + backupCost(rate, size * 1024 ** 2));
    const figures = [archived, alone, archived / alone, describeRatioInterval(times, 0.99), ...costs];
    const cells = figures.map((one) => (typeof one === 'number' ? one.toFixed(2) : one));
    process.stdout.write(`| ${[rate, ...cells].join(' | ')} |\n`);
  }
}

/** Returns the price of the backups in dollars a month, for data that cannot be compressed. */
function backupCost(writesPerSecond: number, bytes: number): number {
  const logOfDay = (writesPerSecond * entryBytes + partsPerSecond * partBytes) * daySeconds;
  const perDay = Math.max(1, logOfDay / calculateLogBytesPerBackup(bytes));
  // One of each day is kept for 30 days.
  const kept = perDay * keptDays + 30 - keptDays;
  return (kept * bytes * prices.gigabyteMonth) / 1e9;
}

/**
 * Prints what `etcdctl snapshot save` costs, which others run every 15 minutes: how long writes take meanwhile, and
 * S3's price.
 */
export async function reportSnapshots(etcd: string, sizeMiB: number): Promise<void> {
  const server = await startEtcd(etcd, ownAddress(2));
  const folder = mkdtempSync(join(tmpdir(), 'snapshots-'));
  try {
    const target = { addresses: [server.address], version: etcd };
    await eventually('etcd', () => write(server.address, etcd, 'first', 'x').then(() => true), 60_000);
    for (let n = 0; n < sizeMiB; n++)
      await write(server.address, etcd, `filler/${n}`, randomBytes(768 * 1024).toString('base64'));
    const file = join(folder, 'snapshot.db');
    const saving = sleep(1_000).then(async () =>
      promisify(execFile)(await resolveEtcdctl(), ['snapshot', 'save', file, `--endpoints=${server.address}:2379`]),
    );
    const times = await timesOf(target, 10);
    await saving;
    const [gigabytes, copies] = [statSync(file).size / 1e9, (7 * daySeconds * 1_000) / snapshotEveryMs];
    const cost =
      (monthSeconds * 1_000 * prices.putRequest) / snapshotEveryMs + copies * gigabytes * prices.gigabyteMonth;
    process.stdout.write(
      `\netcdctl snapshot save every 15 minutes, ${sizeMiB} MiB: writes took up to ${Math.max(...times).toFixed(0)} ms meanwhile. It stores ${(copies * gigabytes).toFixed(0)} GB in seven days: ${cost.toFixed(2)} dollars a month\n`,
    );
  } finally {
    await server.stop();
    rmSync(folder, { recursive: true, force: true });
  }
}

/** Starts the archiver as the agent runs on an instance: with its options, and with a tenth of etcd's share of the CPU. */
function startArchiver(member: ArchivedMember) {
  const outfile = join(dirname(member.dataDir), 'archiver.mjs');
  const entryPoints = [join(import.meta.dirname, 'archiverProcess.ts')];
  buildSync({ entryPoints, outfile, bundle: true, platform: 'node', format: 'esm' });
  const command = [process.execPath, ...nodeOptions.split(' '), outfile, JSON.stringify(member)];
  const child = spawn('nice', ['-n', '10', ...command], { stdio: ['ignore', 'inherit', 'inherit', 'ipc'] });
  return {
    /** Lets it run, or pauses it. Resolves when it has archived everything, with the bytes that it has stored so far. */
    async run(runs: boolean): Promise<number> {
      child.send(runs);
      const [stored] = (await once(child, 'message')) as [number];
      return stored;
    },
    end: () => child.kill(),
  };
}

/** Returns the 99th percentile of the duration of writes in a period, in milliseconds. */
export async function p99Of(...load: Parameters<typeof timesOf>): Promise<number> {
  return p99(await timesOf(...load));
}

/**
 * Returns the durations of the writes in a period, in milliseconds.
 * @throws Error if a write fails, since its duration would say nothing about etcd or the archive
 */
async function timesOf(target: Parameters<typeof startLoad>[0]['target'], everyMs: number): Promise<readonly number[]> {
  const load = await startLoad({ target, everyMs });
  await sleep(periodMs);
  const { attempts } = (await load.stop()).record;
  const failed = attempts.filter(({ acknowledged }) => !acknowledged);
  if (failed.length > 0) throw new Error(`${failed.length} of ${attempts.length} writes failed: ${failed[0]?.error}`);
  return attempts.map(({ offeredAtMs, endedAtMs }) => endedAtMs - offeredAtMs);
}

function p99(times: readonly number[]): number {
  return [...times].sort((a, b) => a - b)[Math.floor(times.length * 0.99)] ?? Number.NaN;
}
