/** Multipart uploads, one document each. The parts are files below DIR/s3 until the upload is completed or aborted. */
import { createHash, type Hash, randomUUID } from 'node:crypto';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { documents } from '../wire/documents.ts';
import { AwsError, type LocalContext } from '../wire/service.ts';
import { type Completed, chosen, composed, type NamedPart, type Part } from './composition.ts';
import { read, write } from './files.ts';
import { noSuchBucket, type ObjectStore } from './store.ts';

export interface Upload {
  readonly id: string;
  readonly bucket: string;
  readonly key: string;
  /** ISO 8601 */
  readonly initiated: string;
  readonly about: AboutUpload;
  readonly parts: readonly (Part & { readonly file: string })[];
  /** The resulting object; null while the upload is pending. */
  readonly completed: Completed | null;
}

export interface AboutUpload {
  readonly contentType: string;
  readonly metadata: Record<string, string>;
  /** True if every part needs a SHA-256, also when the upload is completed. */
  readonly withSha256: boolean;
}

export interface Uploads {
  /** @throws AwsError `NoSuchBucket` */
  create(bucket: string, key: string, about: AboutUpload): Upload;
  /** Returns a pending upload. Throws AwsError `NoSuchUpload`. */
  find(id: string, bucket: string, key: string): Upload;
  /** Returns the pending uploads of a bucket. */
  list(bucket: string): readonly Upload[];
  /**
   * Stores a part, and replaces an earlier one with the same number.
   * @param ofBody a SHA-256 that reading the body updates
   * @throws AwsError `NoSuchUpload`, or the error of the body
   */
  put(upload: Upload, number: number, body: Readable, ofBody?: Hash): Promise<Part>;
  /**
   * Creates the object from the parts. A repeated call returns the same result. Throws AwsError as S3 does.
   * @param onAccepted called when the request is valid, before the parts are copied
   */
  complete(
    id: string,
    bucket: string,
    key: string,
    parts: readonly NamedPart[],
    onAccepted: () => void,
  ): Promise<Completed>;
  abort(upload: Upload): void;
}

export function createUploads({ folder, database }: LocalContext, store: ObjectStore): Uploads {
  const table = documents<Upload>(database, 's3_multipart_uploads');
  const known = (id: string, bucket: string, key: string) => {
    const upload = table.get(id);
    if (upload?.bucket !== bucket || upload.key !== key) throw noSuchUpload();
    return upload;
  };
  const find = (id: string, bucket: string, key: string) => {
    const upload = known(id, bucket, key);
    if (upload.completed !== null) throw noSuchUpload();
    return upload;
  };
  const removeFiles = ({ parts }: Pick<Upload, 'parts'>) => {
    for (const { file } of parts) rmSync(file, { force: true });
  };
  return {
    find,
    create(bucket, key, about) {
      if (!store.hasBucket(bucket)) throw noSuchBucket(bucket);
      const id = randomUUID().replaceAll('-', '');
      const upload = { id, bucket, key, about, initiated: new Date().toISOString(), parts: [], completed: null };
      table.put(id, upload);
      return upload;
    },
    list: (bucket) => table.all().filter((upload) => upload.bucket === bucket && upload.completed === null),
    async put({ id, bucket, key, about }, number, body, ofBody) {
      const file = join(folder, 's3', randomUUID());
      const md5 = createHash('md5');
      const ofCopy = ofBody === undefined && about.withSha256 ? createHash('sha256') : undefined;
      const size = await write(file, body, ofCopy ? [md5, ofCopy] : [md5]);
      const part = { number, size, md5: md5.digest('hex'), sha256: (ofBody ?? ofCopy)?.digest('base64') ?? '' };
      try {
        // Throws if the upload was completed or aborted in the meantime.
        const upload = find(id, bucket, key);
        const isSame = (one: Part) => one.number === number;
        table.put(id, { ...upload, parts: [...upload.parts.filter((one) => !isSame(one)), { ...part, file }] });
        removeFiles({ parts: upload.parts.filter(isSame) });
        return part;
      } catch (error) {
        rmSync(file, { force: true });
        throw error;
      }
    },
    async complete(id, bucket, key, named, onAccepted) {
      const upload = known(id, bucket, key);
      if (upload.completed !== null) return upload.completed;
      const { contentType, metadata, withSha256 } = upload.about;
      const parts = chosen(upload.parts, named, withSha256);
      const completed = composed(parts, withSha256);
      onAccepted();
      await store.put(bucket, key, Readable.from(joined(parts)), { contentType, metadata, partsEtag: completed.etag });
      table.put(id, { ...upload, parts: [], completed });
      removeFiles(upload);
      return completed;
    },
    abort(upload) {
      table.delete(upload.id);
      removeFiles(upload);
    },
  };
}

function noSuchUpload(): AwsError {
  const message =
    'The specified upload does not exist. The upload ID may be invalid, or the upload may have been aborted or completed.';
  return new AwsError('NoSuchUpload', message, 404);
}

async function* joined(parts: Upload['parts']): AsyncGenerator<Buffer> {
  for (const { file } of parts) yield* read(file);
}
