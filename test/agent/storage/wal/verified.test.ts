/** A backup has an intact log, or fails as damaged. damagedLog.slow.test.ts has the logs of real members. */
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { open } from 'node:fs/promises';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { beforeEach, describe, expect, test } from '@jest/globals';
import { archiveMember } from '#storage/dataArchive.ts';
import { LogDamage } from '#storage/wal/damage.ts';
import { parseRecords } from '#storage/wal/records.ts';
import { createVerifiedLog } from '#storage/wal/verified.ts';
import { newFolder } from '../../../folders.ts';
import { openFilesIn } from '../../host/openFiles.ts';
import { logFile, withWrongBit } from '../../logFile.ts';
import { entry, hardState, logName, metadata, snapName, snapshot, writeIn, writeSnapshot } from './logRecords.ts';

let dataDir: string;
beforeEach(() => {
  dataDir = newFolder();
});

const committed = (first: number, last: number, bytes = 9) =>
  Array.from({ length: last - first + 1 }, (_, at) => [
    entry(1, first + at, Buffer.alloc(bytes, 'v')),
    hardState(1, first + at),
  ]).flat();
const listRecords = (file: Buffer) =>
  [...parseRecords(file, true)].map(({ kind, data }) => `${kind} ${data.toString('hex')}`);

/** Returns what a backup gets of the newest file. etcd writes `later` once the first chunk has been read. */
async function readNewest(content: Buffer, appliedIndex: number, later?: Buffer): Promise<Buffer> {
  const path = writeIn(dataDir, 'file', content);
  const file = await open(path);
  const chunks: Buffer[] = [];
  try {
    for await (const chunk of createVerifiedLog(appliedIndex).readFile(file, 'file', content.length, true)) {
      if (later !== undefined && chunks.length === 0) writeFileSync(path, later, { flag: 'r+' });
      chunks.push(chunk);
    }
  } finally {
    await file.close();
    rmSync(path);
  }
  return Buffer.concat(chunks);
}

describe.each([
  ['3.x', true],
  ['2.x', false],
])('the newest file of etcd %s', (_, isV3) => {
  const preallocate = (written: Buffer) => (isV3 ? Buffer.concat([written], 4_096) : written);
  const records = [metadata, ...committed(1, 1), entry(1, 2)];
  const applied = logFile(records, isV3);
  const longer = logFile([...records, ...committed(3, 4, 40)], isV3);

  test('is damaged by a wrong bit in any byte that changes an applied record', async () => {
    const beginningBytes = logFile([], isV3).length;
    for (let bit = 8 * beginningBytes; bit < 8 * applied.length; bit += 3) {
      const packed = await readNewest(preallocate(withWrongBit(applied, bit)), 2).catch((error: Error) => error);
      if (!(packed instanceof LogDamage))
        expect([bit, listRecords(packed as Buffer)]).toEqual([bit, listRecords(applied)]);
    }
  });

  test('can be restored wherever a write is torn, also if etcd continues during the backup', async () => {
    for (let end = applied.length; end < longer.length; end += 5)
      for (const later of [undefined, preallocate(longer)]) {
        const torn = preallocate(longer.subarray(0, end));
        const packed = await readNewest(torn, 2, later);
        expect(packed).toHaveLength(torn.length);
        expect(listRecords(packed)).toEqual(expect.arrayContaining(listRecords(applied)));
      }
  });
});

test('records that are larger than a read are packed unchanged, also values of zeros', async () => {
  const file = logFile([metadata, ...committed(1, 3_000, 100), entry(1, 3_001, Buffer.alloc(900_000))], true);
  expect((await readNewest(file, 3_001)).equals(file)).toBe(true);
});

describe('a member with a raft snapshot and three files', () => {
  const files = [logName(1, 11), logName(2, 21), logName(3, 31)].map((name) => `wal/${name}`);
  const raftSnapshot = `snap/${snapName(1, 15)}`;
  const pathOf = (name: string) => join(dataDir, 'member', name);
  const backUp = () => buffer(archiveMember(dataDir, undefined, 'needed', 40));
  const recordsOf = (file: number) => [
    metadata,
    ...committed(11 + 10 * file, 15 + 10 * file, 300),
    ...(file === 0 ? [snapshot(1, 15)] : []),
    ...committed(16 + 10 * file, 20 + 10 * file, 300),
  ];
  beforeEach(() => {
    for (const [file, name] of files.entries()) writeIn(dataDir, name, logFile(recordsOf(file), true));
    writeSnapshot(dataDir, 1, 15);
  });

  /** Each gets a file, and the byte at which one of its entries begins. */
  const damages: Record<string, (file: Buffer, at: number) => Buffer> = {
    'a wrong value': (file, at) => file.fill('w', at + 100, at + 101),
    'a length of terabytes': (file, at) => file.fill(255, at + 6, at + 7),
    'a length of 0': (file, at) => file.fill(0, at, at + 8),
    'a sector of zeros': (file) => file.fill(0, 1_024, 1_536),
    'zeros up to its end': (file, at) => file.fill(0, at),
    'a missing end': (file, at) => file.subarray(0, at),
  };
  test.each(Object.entries(damages))('is not backed up, but copied, if any file has %s', async (_, damage) => {
    for (const [file, name] of files.entries()) {
      const intact = readFileSync(pathOf(name));
      writeIn(dataDir, name, damage(Buffer.from(intact), logFile(recordsOf(file).slice(0, 5), true).length));
      await expect(backUp()).rejects.toThrow(LogDamage);
      await buffer(archiveMember(dataDir));
      writeIn(dataDir, name, intact);
    }
    await backUp();
    expect(openFilesIn(dataDir)).toEqual([]);
  });

  test('is backed up with damage in a file that a restore does not need', async () => {
    writeIn(dataDir, `wal/${logName(0)}`, Buffer.alloc(100, 255));
    await expect(backUp()).resolves.toBeDefined();
  });

  test('is not backed up if any byte of its only raft snapshot is wrong, or that is missing', async () => {
    const intact = readFileSync(pathOf(raftSnapshot));
    for (let byte = 0; byte < intact.length; byte++) {
      writeIn(dataDir, raftSnapshot, withWrongBit(intact, 8 * byte));
      await expect(backUp()).rejects.toThrow(LogDamage);
    }
    rmSync(pathOf(raftSnapshot));
    await expect(backUp()).rejects.toThrow(LogDamage);
  });

  test('is neither backed up nor damaged if its leader sends a snapshot during the backup', async () => {
    async function* content() {
      writeSnapshot(dataDir, 2, 90);
      writeIn(dataDir, `wal/${logName(4, 41)}`, logFile([metadata, snapshot(2, 90), hardState(2, 90)], true));
      yield Buffer.from('db');
    }
    const archive = archiveMember(dataDir, async () => ({ bytes: 2, content: content() }), 'needed');
    await expect(buffer(archive)).rejects.toMatchObject({ name: 'Error' });
    await backUp();
  });
});
