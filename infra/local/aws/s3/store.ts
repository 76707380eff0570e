/**
 * Stores buckets and objects: the bytes in files below DIR/s3, all other data in SQLite. Offers only exist while the
 * store is open.
 */
import { createHash, randomUUID } from 'node:crypto';
import { linkSync, mkdirSync, rmSync, statSync } from 'node:fs';
import { join } from 'node:path';
import type { Readable } from 'node:stream';
import type { BucketPolicy } from '../iam/bucketPolicy.ts';
import { type Documents, documents } from '../wire/documents.ts';
import { AwsError, type LocalContext } from '../wire/service.ts';
import { read, write } from './files.ts';

/** The description of an object. Offered objects have no size and no entity tag yet. */
export interface DescribedObject {
  readonly key: string;
  readonly size: number;
  /** Hex MD5 without quotes; `HEX-N` for an object from N parts. */
  readonly etag: string;
  readonly contentType: string;
  readonly modified: Date;
  /** `x-amz-meta-*` headers without the prefix. */
  readonly metadata: Readonly<Record<string, string>>;
}

export interface StoredObject extends DescribedObject {
  /** File with the object's bytes. */
  readonly file: string;
}

/** Objects that are listed at once, but only created when they are first read. */
export interface Offer {
  /** Called for each listing. It must not create the objects. */
  keys(): readonly string[];
  /**
   * Stores the object of a key in its bucket. It may be called again before it has ended.
   * @throws AwsError, which becomes the response
   */
  produce(key: string): Promise<void>;
}

export interface ReplicationRule {
  readonly prefix: string;
  /** Name of the other bucket. */
  readonly to: string;
}

type Tags = Readonly<Record<string, string>>;

interface AboutObject {
  readonly contentType?: string;
  readonly metadata?: Record<string, string>;
  /** The entity tag of an object from parts. */
  readonly partsEtag?: string;
}

export interface ObjectStore {
  /**
   * Creates a bucket, by default in the home region. Does nothing if it exists there.
   * @throws AwsError `BucketAlreadyOwnedByYou` if it exists in another region
   */
  createBucket(bucket: string, region?: string): void;
  deleteBucket(bucket: string): void;
  /** Replaces the rules by which new and deleted objects are copied to other buckets. */
  replicate(bucket: string, rules: readonly ReplicationRule[]): void;
  /** Policies by bucket. They only apply to buckets of another account. */
  readonly policies: Documents<BucketPolicy>;
  /** Account ids by bucket. Other buckets belong to the account of the local AWS. */
  readonly owners: Documents<string>;
  buckets(): readonly { readonly name: string; readonly created: Date }[];
  hasBucket(bucket: string): boolean;
  /** Returns the region of a bucket, or null if it does not exist. */
  regionOf(bucket: string): string | null;
  put(bucket: string, key: string, body: Readable, about?: AboutObject): Promise<StoredObject>;
  /** As `put`, for the content of a file of this store. The object shares that file, which never changes. */
  putLinked(bucket: string, key: string, path: string, about: Required<AboutObject>): Promise<StoredObject>;
  get(bucket: string, key: string): StoredObject | null;
  tagsOf(bucket: string, key: string): Tags;
  /** Replaces all tags. They last until the object is replaced or deleted. */
  setTags(bucket: string, key: string, tags: Tags): void;
  /**
   * Replaces the bucket's offer, which lasts while the store is open. Stored objects with the same keys take
   * precedence.
   */
  offer(bucket: string, offer: Offer): void;
  /** Returns a stored or offered object. */
  describe(bucket: string, key: string): DescribedObject | null;
  /** Returns a stored object, and creates an offered one first. Throws AwsError if that fails. */
  obtain(bucket: string, key: string): Promise<StoredObject | null>;
  delete(bucket: string, key: string): void;
  /** Returns the objects whose keys start with `prefix` and follow `after`, ordered by key. */
  list(bucket: string, prefix: string, after: string, limit: number): readonly DescribedObject[];
  read(object: StoredObject, range?: { start: number; end: number }): Readable;
}

export function createObjectStore(context: LocalContext): ObjectStore {
  const folder = join(context.folder, 's3');
  mkdirSync(folder, { recursive: true });
  const { database } = context;
  database.exec(`CREATE TABLE IF NOT EXISTS s3_buckets (name TEXT PRIMARY KEY, created INTEGER NOT NULL, region TEXT);
    CREATE TABLE IF NOT EXISTS s3_objects (bucket TEXT, key TEXT, file TEXT NOT NULL, size INTEGER NOT NULL, etag TEXT NOT NULL,
      content_type TEXT NOT NULL, modified INTEGER NOT NULL, metadata TEXT NOT NULL, PRIMARY KEY (bucket, key))`);
  // The data folder is from a version without regions.
  const columns = database.prepare('PRAGMA table_info(s3_buckets)').all();
  if (!columns.some(({ name }) => name === 'region')) database.exec('ALTER TABLE s3_buckets ADD COLUMN region TEXT');
  const one = database.prepare('SELECT * FROM s3_objects WHERE bucket = ? AND key = ?');
  const some = database.prepare(
    'SELECT * FROM s3_objects WHERE bucket = ? AND substr(key, 1, length(?)) = ? AND key > ? ORDER BY key LIMIT ?',
  );
  const regionOf = (bucket: string) => {
    const row = database.prepare('SELECT region FROM s3_buckets WHERE name = ?').get(bucket);
    return row === undefined ? null : String(row.region ?? context.region);
  };
  const hasBucket = (bucket: string) => regionOf(bucket) !== null;
  const requireBucket = (bucket: string) => {
    if (!hasBucket(bucket)) throw noSuchBucket(bucket);
  };
  const get = (bucket: string, key: string) => {
    requireBucket(bucket);
    const row = one.get(bucket, key);
    return row === undefined ? null : fromRow(row, folder);
  };
  const offers = new Map<string, Offer>();
  const offeredKeys = (bucket: string) => offers.get(bucket)?.keys() ?? [];
  const obtain = async (bucket: string, key: string) => {
    const stored = get(bucket, key);
    if (stored !== null) return stored;
    if (offeredKeys(bucket).includes(key)) await offers.get(bucket)?.produce(key);
    return get(bucket, key);
  };
  const replication = documents<readonly ReplicationRule[]>(database, 's3_replication');
  const copiesOf = (bucket: string, key: string) =>
    (replication.get(bucket) ?? []).filter(({ prefix, to }) => key.startsWith(prefix) && hasBucket(to));
  const tagTable = documents<Tags>(database, 's3_object_tags');
  async function recordObject(
    bucket: string,
    { key, file, size, etag }: Pick<StoredObject, 'key' | 'file' | 'size' | 'etag'>,
    about: AboutObject,
  ): Promise<StoredObject> {
    const before = get(bucket, key);
    database
      .prepare('INSERT OR REPLACE INTO s3_objects VALUES (?, ?, ?, ?, ?, ?, ?, ?)')
      .run(
        bucket,
        key,
        file,
        size,
        etag,
        about.contentType ?? 'binary/octet-stream',
        Date.now(),
        JSON.stringify(about.metadata ?? {}),
      );
    if (before !== null) rmSync(before.file, { force: true });
    store.setTags(bucket, key, {});
    const stored = get(bucket, key) as StoredObject;
    for (const { to } of copiesOf(bucket, key)) await store.put(to, key, read(stored.file), about);
    return stored;
  }
  const store: ObjectStore = {
    hasBucket,
    regionOf,
    get,
    tagsOf: (bucket, key) => tagTable.get(`${bucket}/${key}`) ?? {},
    setTags: (bucket, key, tags) =>
      Object.keys(tags).length > 0 ? tagTable.put(`${bucket}/${key}`, tags) : tagTable.delete(`${bucket}/${key}`),
    replicate: replication.put,
    policies: documents(database, 's3_policies'),
    owners: documents(database, 's3_owners'),
    offer: (bucket, offer) => void offers.set(bucket, offer),
    obtain,
    describe: (bucket, key) => get(bucket, key) ?? (offeredKeys(bucket).includes(key) ? offered(key) : null),
    createBucket(bucket, region = context.region) {
      const there = regionOf(bucket);
      if (there !== null && there !== region) {
        const message = 'Your previous request to create the named bucket succeeded and you already own it.';
        throw new AwsError('BucketAlreadyOwnedByYou', message, 409);
      }
      database
        .prepare('INSERT OR IGNORE INTO s3_buckets (name, created, region) VALUES (?, ?, ?)')
        .run(bucket, Date.now(), region);
    },
    deleteBucket(bucket) {
      requireBucket(bucket);
      if (some.all(bucket, '', '', '', 1).length > 0)
        throw new AwsError('BucketNotEmpty', `The bucket ${bucket} is not empty.`, 409);
      database.prepare('DELETE FROM s3_buckets WHERE name = ?').run(bucket);
      offers.delete(bucket);
    },
    buckets() {
      const rows = database.prepare('SELECT * FROM s3_buckets ORDER BY name').all();
      return rows.map((row) => ({ name: String(row.name), created: new Date(Number(row.created)) }));
    },
    async put(bucket, key, body, about = {}) {
      requireBucket(bucket);
      const file = randomUUID();
      const md5 = createHash('md5');
      const size = await write(join(folder, file), body, about.partsEtag === undefined ? [md5] : []);
      return recordObject(bucket, { key, file, size, etag: about.partsEtag ?? md5.digest('hex') }, about);
    },
    async putLinked(bucket, key, path, about) {
      requireBucket(bucket);
      const file = randomUUID();
      linkSync(path, join(folder, file));
      return recordObject(bucket, { key, file, size: statSync(path).size, etag: about.partsEtag }, about);
    },
    delete(bucket, key) {
      const object = get(bucket, key);
      if (object === null) return;
      database.prepare('DELETE FROM s3_objects WHERE bucket = ? AND key = ?').run(bucket, key);
      rmSync(object.file, { force: true });
      store.setTags(bucket, key, {});
      for (const { to } of copiesOf(bucket, key)) store.delete(to, key);
    },
    list(bucket, prefix, after, limit) {
      requireBucket(bucket);
      const stored = some.all(bucket, prefix, prefix, after, limit).map((row) => fromRow(row, folder));
      const keys = offeredKeys(bucket).filter((key) => key.startsWith(prefix) && key > after);
      const missing = keys.filter((key) => one.get(bucket, key) === undefined).map(offered);
      return [...stored, ...missing].sort((a, b) => Buffer.compare(bytesOf(a), bytesOf(b))).slice(0, limit);
    },
    read: (object, range) => read(object.file, range),
  };
  return store;
}

export function noSuchBucket(bucket: string): AwsError {
  return new AwsError('NoSuchBucket', `The bucket ${bucket} does not exist.`, 404);
}

/** The size and entity tag are not known yet. */
function offered(key: string): DescribedObject {
  return { key, size: 0, etag: '', contentType: 'binary/octet-stream', modified: new Date(), metadata: {} };
}

/** S3 orders keys by their UTF-8 bytes, as SQLite does. */
const bytesOf = ({ key }: DescribedObject) => Buffer.from(key);

function fromRow(row: Record<string, unknown>, folder: string): StoredObject {
  return {
    key: String(row.key),
    file: join(folder, String(row.file)),
    size: Number(row.size),
    etag: String(row.etag),
    contentType: String(row.content_type),
    modified: new Date(Number(row.modified)),
    metadata: JSON.parse(String(row.metadata)),
  };
}
