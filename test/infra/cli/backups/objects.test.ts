import { setImmediate } from 'node:timers/promises';
import { S3Client } from '@aws-sdk/client-s3';
import { expect, test } from '@jest/globals';
import { archivedBackupKey, formatBackupDataKey, logPartKey } from '#model/formats/archive.ts';
import { describeArchive } from '../../../../infra/cli/backups/objects.ts';

const [clusterToken, archive, pageSize] = ['token', 'archive', 10];
const numbers = (count: number) => Array.from({ length: count }, (_, index) => index);
/** 8 backups, each followed by 100 parts with one entry and one second. */
const keys = [
  ...numbers(8).flatMap((number) => {
    const [from, atMs] = [number * 100, number * 100_000];
    return [
      archivedBackupKey(clusterToken, { archive, from, upTo: from, beganMs: atMs, atMs }),
      formatBackupDataKey({ clusterToken, archive, atMs, member: 'i-1' }),
    ];
  }),
  ...numbers(800).map((before) => {
    const last = before + 1;
    return logPartKey(clusterToken, { archive, first: last, last, term: 2, atMs: last * 1_000, isTimed: true });
  }),
].sort();

test('a long log is listed in ranges at the same time, and each part counts once', async () => {
  // All requests that are under way get their response in the same round.
  let rounds = 0;
  let next: Promise<void> | undefined;
  async function send({ input }: { input: Readonly<Record<string, string>> }) {
    next ??= setImmediate().then(() => {
      rounds++;
      next = undefined;
    });
    await next;
    const { Prefix = '', StartAfter = '', ContinuationToken = StartAfter } = input;
    const page = keys.filter((key) => key.startsWith(Prefix) && key > ContinuationToken).slice(0, pageSize);
    return { Contents: page.map((Key) => ({ Key, Size: 1_024 })), NextContinuationToken: page[pageSize - 1] };
  }
  const text = await describeArchive(Object.assign(new S3Client({}), { send }) as S3Client, 'bucket');
  expect(text).toMatch(/1970-01-01T00:00:00Z +1970-01-01T00:13:20Z +8\n/);
  expect(text).toContain('log: 800 KiB');
  expect(rounds).toBeLessThan(800 / pageSize / 4);
});
