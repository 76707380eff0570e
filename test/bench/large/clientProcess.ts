/** Moves data for the benchmark. It has its own process, because the benchmark's own runs the local S3. */
import { randomBytes } from 'node:crypto';
import { createWriteStream } from 'node:fs';
import { open } from 'node:fs/promises';
import type { Readable } from 'node:stream';
import { json } from 'node:stream/consumers';
import { pipeline } from 'node:stream/promises';
import { setTimeout as sleep } from 'node:timers/promises';
import { type CompletedPart, S3, type S3ClientConfig } from '@aws-sdk/client-s3';
import pMap from 'p-map';
import { readBytes } from '#storage/wal/damage.ts';
import { callEtcd } from '../../../agent/clients/etcd/etcdCall.ts';
import { presentToEtcd } from '../../../agent/clients/etcd/etcdHttp.ts';
import type { TlsIdentity } from '../../../agent/clients/http.ts';

interface Fill {
  readonly kind: 'fill';
  readonly member: { readonly address: string; readonly version: string; readonly timeoutMs: number };
  readonly identity: TlsIdentity | null;
  readonly sizeMiB: number;
}

interface Transfer {
  readonly kind: 'upload' | 'download';
  readonly client: S3ClientConfig;
  readonly place: { readonly Bucket: string; readonly Key: string };
  readonly file: string;
}

export type ClientJob = Fill | Transfer;

/** With their keys and pages, 250 such values take a MiB of the database. */
const values = { bytes: 3_900, perMiB: 250, perTransaction: 100, writers: 4 };
/** The defaults of `aws s3 cp`. */
const parts = { bytes: 8 * 1024 ** 2, atOnce: 10 };
const attempts = 20;

const countUpTo = (length: number): readonly number[] => Array.from({ length: Math.ceil(length) }, (_, at) => at);

async function fill({ member, identity, sizeMiB }: Fill): Promise<void> {
  presentToEtcd(identity);
  async function commit(transaction: number): Promise<void> {
    const success = countUpTo(values.perTransaction).map((at) => ({
      request_put: { key: btoa(`/data/${transaction}/${at}`), value: randomBytes(values.bytes).toString('base64') },
    }));
    // etcd gives up a request if the disk pauses for seconds.
    for (let attempt = 1; ; attempt++) {
      const { status, body } = await callEtcd({ ...member, path: '/kv/txn', body: { success } });
      if (status === 200) return;
      if (attempt === attempts) throw new Error(`etcd rejects the transaction ${transaction}: ${body}`);
      await sleep(1_000);
    }
  }
  const transactions = countUpTo((sizeMiB * values.perMiB) / values.perTransaction);
  await pMap(transactions, commit, { concurrency: values.writers });
}

async function upload({ client, place, file }: Transfer): Promise<void> {
  const [s3, content] = [new S3(client), await open(file)];
  const { size } = await content.stat();
  const { UploadId } = await s3.createMultipartUpload(place);
  async function send(at: number): Promise<CompletedPart> {
    const Body = await readBytes(content, at * parts.bytes, parts.bytes);
    const { ETag } = await s3.uploadPart({ ...place, UploadId, PartNumber: at + 1, Body });
    return { PartNumber: at + 1, ETag };
  }
  const Parts = await pMap(countUpTo(size / parts.bytes), send, { concurrency: parts.atOnce });
  await s3.completeMultipartUpload({ ...place, UploadId, MultipartUpload: { Parts } });
  await content.close();
}

async function download({ client, place, file }: Transfer): Promise<void> {
  const { Body } = await new S3(client).getObject(place);
  await pipeline(Body as Readable, createWriteStream(file));
}

const job = (await json(process.stdin)) as ClientJob;
const beganMs = performance.now();
await (job.kind === 'fill' ? fill(job) : { upload, download }[job.kind](job));
process.stdout.write(String((performance.now() - beganMs) / 1_000), () => process.exit(0));
