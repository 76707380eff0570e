/** Damages one backup or one part of an archive. */
import { hash } from 'node:crypto';
import { gunzipSync, gzipSync } from 'node:zlib';
import { formatDoubtKey } from '#model/formats/doubts.ts';
import type { Random } from '../../../simulation/machinery/random.ts';
import { valuePrefix } from './clients.ts';

type Objects = ReadonlyMap<string, Buffer>;
/** Returns the objects that change; null: it is deleted. */
export type Damage = (objects: Objects, key: string, random: Random) => Record<string, Buffer | null>;

const get = (objects: Objects, key: string) => objects.get(key) as Buffer;
export const parseDescription = (objects: Objects, key: string) => JSON.parse(String(get(objects, key)));

/** No checksum covers the header of gzip. */
const gzipHeaderBytes = 10;

const remove: Damage = (_, key) => ({ [key]: null });
const cutShort: Damage = (objects, key, random) => ({
  [key]: get(objects, key).subarray(0, random.below(get(objects, key).length)),
});
const changeByte: Damage = (objects, key, random) => {
  const content = Buffer.from(get(objects, key));
  const at = gzipHeaderBytes + random.below(content.length - gzipHeaderBytes);
  content[at] = (content[at] as number) ^ 0xff;
  return { [key]: content };
};

const ofData =
  (damage: Damage): Damage =>
  (objects, key, random) =>
    damage(objects, parseDescription(objects, key).key, random);

/** Changes a file in a backup as if it had been damaged on the member: the backup's SHA-256 is right. */
function atSource(name: string, change: (file: Buffer) => void): Damage {
  return (objects, key) => {
    const description = parseDescription(objects, key);
    const tar = gunzipSync(get(objects, description.key));
    // A file follows its header of 512 bytes, which has its size in octal at byte 124.
    const header = tar.indexOf(name);
    const bytes = Number.parseInt(tar.toString('latin1', header + 124, header + 135), 8);
    change(tar.subarray(header + 512, header + 512 + bytes));
    const data = gzipSync(tar, { level: 1 });
    const described = { ...description, bytes: data.length, sha256: hash('sha256', data) };
    return { [description.key]: data, [key]: Buffer.from(JSON.stringify(described)) };
  };
}

const changeValues = atSource('member/snap/db', (database) =>
  database.write(database.toString('latin1').replaceAll(valuePrefix, valuePrefix.toUpperCase()), 'latin1'),
);

/** Each takes the key of a backup's description. */
export const backupDamages = {
  'a wrong byte in its log': atSource('member/wal/', (log) => log.write('X', log.lastIndexOf('http://'))),
  'a log that ends early': atSource('member/wal/', (log) => log.fill(0, 512)),
  'a database that etcd rejects': atSource('member/snap/db', (database) => database.fill(0xff, 2 * 4096)),
  'wrong values, and a mark of doubt': (objects, key, random) => {
    const { member, at } = parseDescription(objects, key);
    const mark = formatDoubtKey('etcd', { member, sinceMs: Date.parse(at), untilMs: Date.parse(at) });
    return { ...changeValues(objects, key, random), [mark]: Buffer.alloc(0) };
  },
  'deleted data': ofData(remove),
  'a wrong byte in its data': ofData(changeByte),
  'data that is cut short': ofData(cutShort),
  'a deleted description': remove,
  'a description that is cut short': cutShort,
} satisfies Record<string, Damage>;

export const partDamages = {
  'a deleted object': remove,
  'a wrong byte': changeByte,
  'an object that is cut short': cutShort,
  'the content of another part': (objects, key) => ({
    [key]: get(objects, [...objects.keys()].find((other) => other.startsWith('log/') && other !== key) as string),
  }),
} satisfies Record<string, Damage>;
