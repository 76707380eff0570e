/** Searches everything that a local AWS has written for secrets. */
import { createPrivateKey } from 'node:crypto';
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { paginateScan } from '@aws-sdk/client-dynamodb';
import { listed } from '../../../tasks/aws/pages.ts';
import type { TestCluster } from './cluster.ts';
import { type Content, contentsOf, foundIn, keySecret, type Secret, textSecret } from './secrets.ts';

/** Tables of the local AWS that contain secrets by design. */
const keptIn = ['kms_keys', 'wire_callers'];

/** Returns the keys in KMS and the credentials of all principals. */
export function homeSecrets({ localAws }: TestCluster): readonly Secret[] {
  const { database } = localAws.context;
  const keys = database.prepare('SELECT id, document FROM kms_keys').all();
  const callers = database.prepare('SELECT arn, secret, token FROM wire_callers').all();
  return [
    ...keys.flatMap(({ id, document }) => {
      const { privateKey } = JSON.parse(String(document)) as { privateKey?: string };
      if (privateKey === undefined) return [];
      const key = createPrivateKey({ key: Buffer.from(privateKey, 'base64'), format: 'der', type: 'pkcs8' });
      return [keySecret(`the key ${id} in KMS`, String(key.export({ format: 'pem', type: 'pkcs8' })))];
    }),
    ...callers.flatMap(({ arn, secret, token }) => [
      textSecret(`the secret key of ${arn}`, String(secret)),
      ...(token === '' ? [] : [textSecret(`the session token of ${arn}`, String(token))]),
    ]),
  ];
}

/** Returns the paths of the instances' private keys. */
export function keyFiles(folder: string): readonly string[] {
  return filesBelow(join(folder, 'instances')).filter((file) => file.endsWith('.key'));
}

/** Programs and archives of etcd, which are verified by their SHA-256. */
const release = /\/opt\/[^/]+\/releases\/|\/releases\/etcd|etcd-v[\d.]+-linux/;

/**
 * Returns `SECRET in FILE` for each secret outside of its own file.
 * @param also other folders to search
 */
export async function leaks(
  cluster: TestCluster,
  secrets: readonly Secret[],
  also: readonly string[],
): Promise<readonly string[]> {
  const { folder } = cluster;
  const belongs = [...keyFiles(folder), ...['', '-shm', '-wal'].map((end) => join(folder, `aws.sqlite${end}`))];
  const files = [folder, ...also].flatMap(filesBelow).filter((file) => !belongs.includes(file) && !release.test(file));
  return foundIn([...(await databases(cluster)), ...contentsOf(files, folder)], secrets);
}

/** Returns the tables without secrets by design, and the cluster record. */
async function databases({ localAws, outputs }: TestCluster): Promise<readonly Content[]> {
  const { database } = localAws.context;
  const names = database.prepare("SELECT name FROM sqlite_master WHERE type = 'table'").all();
  const tables = names.map(({ name }) => String(name)).filter((name) => !keptIn.includes(name));
  const pages = paginateScan({ client: localAws.services.dynamodbClient }, { TableName: outputs.TableName });
  const Items = await listed(pages, (page) => page.Items);
  const all = [...tables.map((name) => [name, database.prepare(`SELECT * FROM "${name}"`).all()]), ['record', Items]];
  return all.map(([name, rows]) => ({ name: `table ${name}`, bytes: Buffer.from(JSON.stringify(rows)) }));
}

function filesBelow(folder: string): readonly string[] {
  return readdirSync(folder, { withFileTypes: true }).flatMap((entry) => {
    const path = join(folder, entry.name);
    if (entry.isFile()) return [path];
    try {
      return entry.isDirectory() ? filesBelow(path) : [];
    } catch (error) {
      // A running agent has deleted the folder since it was listed.
      if ((error as NodeJS.ErrnoException).code === 'ENOENT') return [];
      throw error;
    }
  });
}
