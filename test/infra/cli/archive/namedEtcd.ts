/** One real etcd with the product's TLS, clients with any name, and access to its log and its database. */
import { generateKeyPairSync, type KeyObject, sign } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { clientUrl, peerUrl } from '#model/dns/addresses.ts';
import { buildEtcdArguments } from '#model/process/arguments.ts';
import { bytesIn, fieldsOf, numberIn, type RawFields } from '#storage/protobuf/wire.ts';
import type { LogRecord } from '#storage/wal/records.ts';
import { createLogTail } from '#storage/wal/tail.ts';
import { grpcMessage, grpcMessages } from '../../../../agent/clients/etcd/grpc.ts';
import type { TlsIdentity } from '../../../../agent/clients/http.ts';
import { makeCertificate } from '../../../../tasks/certificates/certificate.ts';
import { authorityContents, buildInstanceContents } from '../../../../tasks/certificates/decide/certificateContents.ts';
import { startEtcd } from '../../../agent/etcdServer.ts';
import { newFolder } from '../../../folders.ts';
import { message } from '../../../protobuf.ts';

type Field = string | number | bigint | Buffer | null;

/** As `message`. A string has one character for each byte. */
export const encoded = (...fields: readonly Field[]) =>
  message(fields.map((one) => (typeof one === 'string' ? Buffer.from(one, 'latin1') : one)));

export interface NamedEtcd {
  readonly dataDir: string;
  readonly plainUrl: string;
  identityOf(client: string): Promise<TlsIdentity>;
  /** @param client null: plain HTTP */
  call(client: string | null, method: string, request?: Buffer): Promise<RawFields>;
  enableAuth(): Promise<void>;
  status(): Promise<{ readonly index: number; readonly revision: number }>;
  /** Returns the entries since its last call. */
  newEntries(): Promise<readonly LogRecord[]>;
  snapshot(): Promise<Buffer>;
  stop(): Promise<void>;
}

export async function startNamedEtcd(
  version: string,
  address: string,
  flags: readonly string[] = [],
): Promise<NamedEtcd> {
  const folder = newFolder();
  const issue = await createIssuer(address);
  const identities = new Map<string, TlsIdentity>();
  async function identityOf(client: string): Promise<TlsIdentity> {
    const identity = identities.get(client) ?? (await issue(client));
    identities.set(client, identity);
    return identity;
  }
  for (const [name, pem] of Object.entries(await issue())) writeFileSync(join(folder, name), pem, { mode: 0o600 });
  const server = { certificate: join(folder, 'certificate'), key: join(folder, 'key') };
  const dataDir = join(folder, 'data');
  const spec = {
    name: 'one',
    version,
    dataDir,
    address,
    clusterToken: 'test',
    clusterState: 'new',
    v2Api: true,
  } as const;
  const tls = { server, peer: server, trusted: join(folder, 'authorities') };
  // On a shared port, etcd 3.3 and 3.4 can pass plain gRPC to their server for TLS (a race in embed/serve.go).
  const plainUrl = `http://${address}:2378`;
  const { stop } = await startEtcd(version, address, folder, [
    ...buildEtcdArguments({ ...spec, tls, members: [{ name: 'one', peerUrl: peerUrl(address, true) }] }),
    `--listen-client-urls=${clientUrl(address, true)},${plainUrl}`,
    ...flags,
  ]);
  const requestOf = async (client: string | null, method: string, message = encoded()) => ({
    url: client === null ? plainUrl : clientUrl(address, true),
    tls: client === null ? null : await identityOf(client),
    ...{ method: `/etcdserverpb.${method}`, message, timeoutMs: 30_000, newConnection: false },
  });
  const call: NamedEtcd['call'] = async (...given) => fieldsOf(await grpcMessage(await requestOf(...given)));
  const read = () => call('root', 'KV/Range', encoded('a'));
  for (let tries = 0; !(await read().catch(() => null)); await sleep(100)) if (++tries > 600) await stop().then(read);
  async function status() {
    // Before 3.4, etcd can answer a request before it counts the entry.
    await read().catch(() => null);
    const answer = await call('root', 'Maintenance/Status');
    return { index: numberIn(answer, 5), revision: numberIn(fieldsOf(bytesIn(answer, 1)), 3) };
  }
  const tail = createLogTail(dataDir, 1);
  return {
    ...{ dataDir, plainUrl, identityOf, call, status, stop },
    async enableAuth() {
      await call('root', 'Auth/UserAdd', encoded('root', 'password'));
      await call('root', 'Auth/RoleAdd', encoded('root'));
      await call('root', 'Auth/UserGrantRole', encoded('root', 'root'));
      await call('root', 'Auth/AuthEnable');
    },
    async newEntries() {
      const entries: LogRecord[] = [];
      for (const { index } = await status(); tail.next <= index;) entries.push(...(await tail.read(index)));
      return entries;
    },
    async snapshot() {
      const chunks: Buffer[] = [];
      for await (const one of grpcMessages(await requestOf('root', 'Maintenance/Snapshot')))
        chunks.push(bytesIn(fieldsOf(one), 3));
      // The last one is the checksum.
      return Buffer.concat(chunks.slice(0, -1));
    },
  };
}

/** Returns a function that issues the certificate of a client, or without a name that of the server. */
async function createIssuer(address: string): Promise<(client?: string) => Promise<TlsIdentity>> {
  const newKey = () => generateKeyPairSync('ec', { namedCurve: 'prime256v1' });
  const spki = (key: KeyObject) => key.export({ type: 'spki', format: 'der' });
  const own = newKey();
  const signed = async (content: Uint8Array) => sign('sha256', content, own.privateKey);
  const authority = await makeCertificate(authorityContents('test', 1, Date.now()), spki(own.publicKey), null, signed);
  return async (commonName) => {
    const { publicKey, privateKey } = newKey();
    const usual = buildInstanceContents(
      commonName ? 'client' : 'server',
      { instanceId: 'one', address, domain: 'test' },
      Date.now(),
      1,
    );
    const { pem } = await makeCertificate(
      { ...usual, ...(commonName && { commonName }) },
      spki(publicKey),
      authority.pem,
      signed,
    );
    return {
      certificate: pem,
      key: String(privateKey.export({ type: 'pkcs8', format: 'pem' })),
      authorities: authority.pem,
    };
  };
}
