/** Time and memory of `top` and `history`, beside a download of the same objects. */
import { randomBytes } from 'node:crypto';
import { field } from '#storage/protobuf/wire.ts';
import { recordKinds } from '#storage/wal/records.ts';
import { encoded, startNamedEtcd } from '../infra/cli/archive/namedEtcd.ts';
import { createArchive, etcdVersion } from '../infra/cli/archive/testArchive.ts';
import { TestAws } from '../infra/local/aws/testAws.ts';
import { ownAddress } from '../loopback.ts';
import { runMeasured } from './processes.ts';

const beganMs = Date.UTC(2026, 0, 1);
/** There is one write in each millisecond. Parts and marks are as far apart as those of an agent. */
const [hourMs, partMs, markMs] = [3_600_000, 2_000, 250];
const [pods, valueBytes] = [100_000, 256];
const podKey = (pod: number) => `/registry/pods/team-${10 + (pod % 50)}/pod-${String(pod).padStart(8, '0')}`;

/**
 * Returns a function that makes a transaction as Kubernetes sends it. It fills in a copy of one entry: encoding each
 * would take several times as long as the measurement. Protocol Buffers allow numbers with a fixed length.
 */
function entryMaker(client: string, sample: string) {
  const [index, revision, value] = [2 ** 28 + 1, 2 ** 28 + 2, Buffer.alloc(valueBytes, '{"spec":{}}')];
  const transaction = encoded(
    encoded(0, 2, sample, null, null, revision),
    field(2, encoded(sample, value)),
    field(1, encoded(sample)),
  );
  const entry = encoded(0, 2, index, Buffer.concat([field(6, transaction), field(100, encoded(2n ** 63n, client, 1))]));
  const keysAt = [...entry.toString('latin1').matchAll(new RegExp(sample, 'g'))].map((found) => found.index);
  const numbersAt = [field(3, index), field(6, revision)].map((one) => entry.indexOf(one) + 1);
  const valueAt = entry.indexOf(value);
  return (key: string, noise: Buffer, ...numbers: readonly [index: number, revision: number]) => {
    const data = Buffer.from(entry);
    for (const at of keysAt) data.write(key, at, 'latin1');
    for (const [which, at] of numbersAt.entries())
      for (let byte = 0; byte < 5; byte++)
        data[at + byte] = (((numbers[which] ?? 0) >> (7 * byte)) & 127) | (byte < 4 ? 128 : 0);
    data.set(noise, valueAt);
    return { kind: recordKinds.entry, data };
  };
}

/** Nine of ten writes update a pod, and the tenth creates a key with a random name. */
async function writeArchive(aws: TestAws, hours: number): Promise<void> {
  const archive = createArchive(aws, 'archive');
  const etcd = await startNamedEtcd(etcdVersion, ownAddress(1));
  const start = await archive.addBackup(etcd, beganMs).then(etcd.status).finally(etcd.stop);
  const [update, create] = [entryMaker('kube', podKey(0)), entryMaker('importer', `/jobs/${'0'.repeat(32)}`)];
  const modified = new Uint32Array(pods);
  for (let done = 0; done < hours * hourMs; done += partMs) {
    const random = randomBytes(16 * partMs);
    const entries = Array.from({ length: partMs }, (_, at) => {
      const [number, noise] = [done + at + 1, random.subarray(16 * at, 16 * at + 16)];
      if (at % 10 === 0) return create(`/jobs/${noise.toString('hex')}`, noise, start.index + number, 0);
      const pod = noise.readUInt32LE() % pods;
      const entry = update(podKey(pod), noise, start.index + number, modified[pod] ?? 0);
      modified[pod] = start.revision + number;
      return entry;
    });
    const counts = Array.from({ length: partMs / markMs + 1 }, (_, at) => done + at * markMs);
    await archive.addPart(
      entries,
      counts.map((count) => ({ index: start.index + count, revision: start.revision + count, atMs: beganMs + count })),
    );
  }
}

const download = `
  import { S3Client } from '@aws-sdk/client-s3';
  import { openBucket } from './infra/cli/archive/bucket.ts';
  import { localOutputs } from './infra/cli/shared/outputs.ts';
  import pMap from 'p-map';
  const [, folder, count] = process.argv;
  const { BucketName } = localOutputs(folder);
  const [bucket, keys] = [openBucket(new S3Client({}), BucketName), []];
  for await (const { key } of bucket.list('')) if (keys.push(key) >= count) break;
  await pMap(keys, async (key) => void (await (await bucket.open(key)).toArray()), { concurrency: 24 });`;

async function measure(hours: number, name: string, args: readonly string[]): Promise<string> {
  const { stdout, seconds, cpuSeconds, peakMiB } = await runMeasured(args);
  const figures = [seconds, cpuSeconds, (peakMiB * 1024 ** 2) / 1e6];
  process.stdout.write(`| ${hours} | ${name} | ${figures.map((one) => one.toFixed(1)).join(' | ')} |\n`);
  return stdout;
}

export async function reportAudit(allHours: readonly number[]): Promise<void> {
  if (!allHours.every((hours) => hours > 0)) throw new Error('--hours must be numbers above 0, such as 1,10');
  const aws = await new TestAws().open();
  try {
    await writeArchive(aws, Math.max(...allHours));
    process.stdout.write('| hours | command | seconds | CPU seconds | MB |\n|---|---|---|---|---|\n');
    for (const hours of allHours) {
      const [from, to] = [beganMs, beganMs + hours * hourMs].map((atMs) => new Date(atMs).toISOString());
      const run = async (name: string, ...args: readonly string[]) =>
        JSON.parse(
          await measure(hours, name, [
            'infra/cli/main.ts',
            name,
            ...args,
            `--from=${from}`,
            `--to=${to}`,
            `--data=${aws.folder}`,
            '--json',
          ]),
        );
      await measure(hours, 'download', [
        '--input-type=module',
        '--eval',
        download,
        aws.folder,
        String(2 + (hours * hourMs) / partMs),
      ]);
      const { total } = await run('top');
      if (total.writes !== hours * hourMs) throw new Error(`top counted ${JSON.stringify(total)}`);
      await run('history', podKey(1));
    }
  } finally {
    await aws.close();
  }
}
