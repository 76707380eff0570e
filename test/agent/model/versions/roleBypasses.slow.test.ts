/** The table of bypasses against real etcd. */
import { expect, test } from '@jest/globals';
import { clientUrl } from '#model/dns/addresses.ts';
import { listRoleBypasses } from '#model/versions/roleBypasses.ts';
import { bytesIn, field, fieldsOf, repeatedIn } from '#storage/protobuf/wire.ts';
import { callGateway } from '../../../../agent/clients/etcd/etcdCall.ts';
import { grpcMessage } from '../../../../agent/clients/etcd/grpc.ts';
import { write } from '../../../../infra/local/rehearse/kv.ts';
import { eventually } from '../../../cluster/support/cluster.ts';
import { currentReleases, started } from '../../../etcdVersions.ts';
import { newFolder } from '../../../folders.ts';
import { onTestFinished } from '../../../jest/lifecycle.ts';
import { ownAddress } from '../../../loopback.ts';
import { startEtcd } from '../../etcdServer.ts';

const address = ownAddress(1);
const base64 = (text: string) => Buffer.from(text).toString('base64');

/** Turns auth on. Returns the token of a user that may read only `/a/`. */
async function createReader(version: string): Promise<string> {
  const call = async (path: string, body: object) => {
    const answer = await callGateway({ address, version, path, body, timeoutMs: 30_000 });
    expect([path, answer.status, answer.body]).toEqual([path, 200, expect.any(String)]);
    return JSON.parse(answer.body);
  };
  for (const name of ['root', 'reader']) {
    await call('/auth/user/add', { name, password: 'secret' });
    await call('/auth/role/add', { name });
    await call('/auth/user/grant', { user: name, role: name });
  }
  await call('/auth/role/grant', { name: 'reader', perm: { key: base64('/a/'), range_end: base64('/a0') } });
  await call('/auth/enable', {});
  return (await call('/auth/authenticate', { name: 'reader', password: 'secret' })).token;
}

/** Sends a RangeRequest of these fields, and returns the keys of the response. */
async function readKeys(token: string, ...fields: readonly Buffer[]): Promise<readonly string[]> {
  const response = await grpcMessage({
    url: clientUrl(address, false),
    tls: null,
    method: '/etcdserverpb.KV/Range',
    message: Buffer.concat(fields),
    metadata: { token },
    timeoutMs: 30_000,
    newConnection: true,
  });
  return repeatedIn(response, 2).map((keyValue) => bytesIn(fieldsOf(keyValue), 1).toString());
}

const versions = started('3.0.17', '3.3.27', '3.4.15', '3.5.31', '3.5.36', '3.6.17', ...currentReleases);

test.each(versions)('an empty range end reads foreign keys of etcd %s only if the table says so', async (version) => {
  const etcd = await startEtcd(version, address, newFolder());
  onTestFinished(() => etcd.stop());
  await eventually('a write', () => write(address, version, '/a/own', 'x').then(() => true), 60_000);
  await write(address, version, '/b/other', 'x');
  const token = await createReader(version);
  const key = (name: string) => field(1, Buffer.from(name));
  const emptyRangeEnd = Buffer.from([0x12, 0x00]);
  // 3.0 sends other reads through the log, which drops the empty field.
  const serializable = field(7, 1);

  await expect(readKeys(token, key('/b/other'))).rejects.toThrow('permission denied');
  expect(await readKeys(token, key('/a/own'), serializable)).toEqual(['/a/own']);
  const isListed = listRoleBypasses(version).some(({ fault }) => fault.includes('range request'));
  expect(await readKeys(token, key('/a/own'), emptyRangeEnd, serializable)).toEqual(
    isListed ? ['/a/own', '/b/other'] : ['/a/own'],
  );
});
