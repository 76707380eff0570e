/** Reads and writes S3 objects as streams. */
import type { IncomingMessage } from 'node:http';
import { open, read } from '../http.ts';
import { xmlError } from './awsErrors.ts';
import type { Signing } from './awsRequest.ts';
import { type Stored, type UploadSettings, uploadContent } from './awsUploads.ts';

export interface Objects {
  /**
   * Returns an object's content as a stream; null if it does not exist.
   * @throws AwsCallError with S3's error code
   */
  object(bucket: string, key: string, timeoutMs: number): Promise<IncomingMessage | null>;
  /**
   * Uploads content of any length atomically. S3 verifies the SHA-256 of each part.
   * @param metadata the object's metadata, `x-amz-meta-*` without the prefix
   * @param timeoutMs for the whole transfer
   * @param lockedUntil ISO 8601; until then, S3 refuses to delete or change this version of the object
   * @throws AwsCallError with S3's error code; the error of `content`
   */
  putObject(
    bucket: string,
    key: string,
    content: AsyncIterable<Buffer>,
    metadata: Readonly<Record<string, string>>,
    timeoutMs: number,
    lockedUntil?: string,
  ): Promise<Stored>;
}

export function createObjects({ signed, exchangeSigned, clock, placeOf }: Signing, uploads: UploadSettings): Objects {
  return {
    async object(bucket, key, timeoutMs) {
      const request = { service: 's3', ...placeOf(bucket, key), method: 'GET', headers: {} };
      let asked = await signed(request);
      let response = await open({ ...asked, timeoutMs });
      if (clock.update(response.headers.date) && response.statusCode === 403) {
        response.resume();
        asked = await signed(request);
        response = await open({ ...asked, timeoutMs });
      }
      if (response.statusCode === 200) return response;
      const { status, body } = await read(asked, response);
      const error = xmlError(`s3://${bucket}/${key}`, status, body);
      // Without permission to list the bucket, S3 returns AccessDenied for a missing key (API reference: GetObject).
      if (status === 404 || error.code === 'AccessDenied') return null;
      throw error;
    },
    putObject(bucket, key, content, metadata, timeoutMs, lockedUntil) {
      const about = {
        ...Object.fromEntries(Object.entries(metadata).map(([name, value]) => [`x-amz-meta-${name}`, value])),
        ...(lockedUntil !== undefined && {
          'x-amz-object-lock-mode': 'COMPLIANCE',
          'x-amz-object-lock-retain-until-date': lockedUntil,
        }),
      };
      const place = { service: 's3', ...placeOf(bucket, key) };
      return uploadContent(exchangeSigned, uploads, { key, place, about, timeoutMs }, content);
    },
  };
}
