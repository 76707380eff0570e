import { describe, expect, test } from '@jest/globals';
import { crc32c } from '#storage/crc32c.ts';
import { field, fieldsOf } from '#storage/protobuf/wire.ts';
import {
  findLastRecords,
  findRecordBefore,
  type LogRecord,
  parseEntryPlace,
  parseHardState,
  parseLogName,
  parseMetadata,
  parseRecordAt,
  parseRecords,
  parseSnapshotPlace,
  recordKinds,
} from '#storage/wal/records.ts';
import { message } from '../../../protobuf.ts';
import { logFile } from '../../logFile.ts';

/** The start of a log of etcd 2.0.5 and 3.5.36: checksum, metadata, the empty snapshot. */
const beginnings = {
  '2.0.5':
    '0400000000000000 08041000' +
    '2000000000000000 080110ec82e5e40a1a1608e8afa3c6a3fe8092b80110a494ebdbf2dcffbc8701' +
    '0e00000000000000 080510bff1ffbc0b1a0408001000',
  '3.5.36':
    '0400000000000084 08041000 00000000' +
    '2000000000000000 080110ec82e5e40a1a1608e8afa3c6a3fe8092b80110a494ebdbf2dcffbc8701' +
    '0e00000000000082 080510bff1ffbc0b1a0408001000 0000',
};

describe.each(Object.entries(beginnings))('a log of etcd %s', (version, hex) => {
  const file = Buffer.from(hex.replaceAll(' ', ''), 'hex');
  const [, metadata, snapshot] = [...parseRecords(file, true)];

  test('has the ids of its member and cluster', () => {
    expect(metadata && parseMetadata(metadata)).toEqual({
      memberId: 'b82403f238c8d7e8',
      clusterId: '8779fee72b7aca24',
    });
  });

  test('begins with the metadata and a snapshot', () =>
    expect([metadata?.kind, snapshot?.kind]).toEqual([recordKinds.metadata, recordKinds.snapshot]));

  test('is encoded as by etcd', () => {
    const written = logFile([metadata, snapshot] as LogRecord[], version !== '2.0.5');
    expect(written.toString('hex')).toBe(file.toString('hex'));
  });
});

describe('the last record', () => {
  const entry = (term: number, index: number, bytes: number): LogRecord => ({
    kind: recordKinds.entry,
    data: message([0, term, index, Buffer.alloc(bytes, 'x')]),
  });
  const file = logFile([entry(2, 7, 100), entry(2, 8, 2_000)], true);
  const indexes = (bytes: Buffer, newest = true) =>
    [...parseRecords(bytes, newest)]
      .filter(({ kind }) => kind === recordKinds.entry)
      .map((one) => parseEntryPlace(one).index);

  test('ends at preallocated zeros', () => expect(indexes(Buffer.concat([file, Buffer.alloc(4_096)]))).toEqual([7, 8]));

  test('is ignored if the file ends within it', () => {
    expect(indexes(file.subarray(0, -1))).toEqual([7]);
    expect(() => indexes(file.subarray(0, -1), false)).toThrow('the record at byte 144 is damaged');
    expect(() => indexes(file.subarray(0, 152), false)).toThrow('the record at byte 144 is damaged');
  });

  test('is ignored if one of its sectors was never written', () => {
    const torn = Buffer.from(file);
    torn.fill(0, 1_024, 1_536);
    expect(indexes(torn)).toEqual([7]);
    expect(() => indexes(torn, false)).toThrow('damaged');
    expect(indexes(Buffer.from(file).fill(0, 152, 512))).toEqual([7]);
  });

  test('of each kind is unknown if a sector of an earlier record was never written', () => {
    const whole = logFile([entry(2, 7, 2_000), entry(2, 8, 100), entry(2, 9, 100)], true);
    expect(findLastRecords(whole)).toMatchObject([{ kind: recordKinds.checksum }, entry(2, 9, 100)]);
    expect(findLastRecords(whole.fill(0, 512, 1_024))).toBeNull();
  });

  test('is damaged if its checksum is wrong and no sector is missing', () => {
    const damaged = Buffer.from(file);
    damaged[1_100] = 0;
    expect(() => indexes(damaged)).toThrow('the record at byte 144 is damaged');
  });
});

describe('a long log', () => {
  const entries = Array.from({ length: 1_000 }, (_, at) => ({
    kind: recordKinds.entry,
    data: message([0, 2, at + 1, Buffer.alloc(10, at)]),
  }));
  const hardState = { kind: recordKinds.hardState, data: message([2, 0, 999]) };
  const file = logFile([...entries.slice(0, 900), hardState, ...entries.slice(900)], true);

  test('is read from its end', () => {
    const last = findLastRecords(Buffer.concat([file, Buffer.alloc(4_096)]));
    expect(last?.map(({ kind }) => kind)).toEqual([recordKinds.checksum, recordKinds.entry, recordKinds.hardState]);
    expect(parseEntryPlace(last?.[1] as LogRecord).index).toBe(1_000);
    const damaged = Buffer.from(file);
    damaged[file.length - 10] = 0xff;
    for (const end of [damaged, file.subarray(0, -1)]) expect(findLastRecords(end)).toBeNull();
  });

  const indexBefore = (bytes: Buffer, index: number) => {
    const before = findRecordBefore(bytes, index);
    return before && parseEntryPlace(before).index;
  };

  test.each([
    [254, null],
    [255, 254],
    [510, 254],
    [511, 510],
    [2_000, 766],
  ])('is read for the entry %i from the entry %s on', (index, found) => {
    expect(indexBefore(file, index)).toBe(found);
    const before = findRecordBefore(file, index);
    if (before !== null) expect(parseRecordAt(file, before.end, before.checksum)).toHaveProperty('kind');
  });

  test('is skipped only up to an entry that a complete record follows', () => {
    const short = logFile(entries.slice(0, 255), true);
    const states = Array.from({ length: 300 }, () => hardState);
    const files = [
      short,
      short.subarray(0, -1),
      logFile(states, true),
      logFile([...entries.slice(0, 9), ...states], true),
    ];
    expect(files.map((bytes) => indexBefore(bytes, 2_000))).toEqual([254, null, null, 9]);
  });
});

test('a later file continues the checksum of the one before', () => {
  const data = Buffer.from('x');
  const records = [message([4, 1_234]), message([2, crc32c(1_234, data), data])];
  const file = Buffer.concat(records.flatMap((record) => [Buffer.alloc(8).fill(record.length, 0, 1), record]));
  expect([...parseRecords(file, false)]).toMatchObject([{ kind: 4 }, { kind: 2, data }]);
});

test.each([
  ['01000000 01000000', 9 + 2 ** 32],
  ['01000000 00000087', 16],
  ['01000000 00000007', 9],
  ['00000000 00000081', 9],
])('the frame with the length %s ends at byte %i', (hex, end) =>
  expect(parseRecordAt(Buffer.from(hex.replace(' ', ''), 'hex'), 0, null)).toEqual({ end }),
);

test('records of every size are read as they were padded', () => {
  const records = Array.from({ length: 24 }, (_, size) => ({ kind: 2, data: Buffer.alloc(size, 'x') }));
  expect([...parseRecords(logFile(records, true), false)].slice(1)).toMatchObject(records);
});

describe('a field of a message', () => {
  test.each([
    [1, 127, '087f'],
    [1, 128, '088001'],
    [15, 16_383, '78ff7f'],
    [16, 1, '800101'],
    [1, Number.MAX_SAFE_INTEGER, '08ffffffffffffff0f'],
    [1, 2n ** 53n + 1n, '088180808080808010'],
    [1, 2n ** 64n - 1n, '08ffffffffffffffffff01'],
  ])('with the number %i and the value %s is %s', (number, value, hex) => {
    expect(field(number, value).toString('hex')).toBe(hex);
    expect(fieldsOf(Buffer.from(hex, 'hex'))[number]).toBe(value);
  });

  test.each([
    ['has no value', '08', 'has no end'],
    ['ends within its number', '0880', 'has no end'],
    ['has a number of 11 bytes', `08${'80'.repeat(10)}01`, 'has no end'],
    ['ends within its bytes', '0a0278', 'is truncated'],
    ['has another type', '0d0178', 'is truncated'],
  ])('is rejected if it %s', (_what, hex, error) => expect(() => fieldsOf(Buffer.from(hex, 'hex'))).toThrow(error));

  test('is 0 if it is absent', () => {
    const record = { kind: 0, data: message([10]) };
    expect(parseMetadata(record)).toEqual({ memberId: 'a', clusterId: '0' });
    expect(parseHardState(record)).toEqual({ term: 10, commit: 0 });
  });
});

test('a snapshot has its index before its term', () =>
  expect(parseSnapshotPlace({ kind: recordKinds.snapshot, data: message([41, 7]) })).toEqual({ index: 41, term: 7 }));

test('a hard state has a term and a commit index', () => {
  const data = message([3, 0xb82403f238c8d7e8n, 300]);
  expect(data.toString('hex')).toBe('0803' + '10e8afa3c6a3fe8092b801' + '18ac02');
  expect(parseHardState({ kind: recordKinds.hardState, data })).toEqual({ term: 3, commit: 300 });
});

test('the name of a file contains its sequence number and its first index', () => {
  expect(parseLogName('000000000000001a-00000000000f4240.wal')).toEqual({ sequence: 26, index: 1_000_000 });
  expect(parseLogName('0.tmp')).toBeNull();
  expect(parseLogName('000000000000000a-00000000000f4240.wal.broken')).toBeNull();
});

test('CRC-32C has the values of its specification (RFC 3720, B.4)', () => {
  expect(crc32c(0, Buffer.from('123456789'))).toBe(0xe3069283);
  expect(crc32c(0, Buffer.alloc(32))).toBe(0x8a9136aa);
  expect(crc32c(crc32c(0, Buffer.from('12345')), Buffer.from('6789'))).toBe(0xe3069283);
});
