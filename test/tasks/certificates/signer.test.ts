/** The functions that sign certificates and change the certificate authority, against the local AWS. */
import { hash, X509Certificate } from 'node:crypto';
import { beforeAll, beforeEach, expect, test, vi } from 'vitest';
import { signedKeys } from '#etcd/certificates.ts';
import { awsAs, keysFor } from '../../cluster/certificateSigner.ts';
import { testInAll } from '../../inAll.ts';
import {
  at,
  deny,
  fault,
  held,
  inGroup,
  instance,
  item,
  items,
  localAws,
  lock,
  now,
  one,
  record,
  useLocalCluster,
} from '../localCluster.ts';

const role = 'arn:aws:sts::123456789012:assumed-role/members';
useLocalCluster({ INSTANCE_ROLES: role, DOMAIN: 'etcd.internal', CERTIFICATE_DAYS: '30' });
const load = async () => ({
  ...(await import('../../../tasks/certificates/authority.ts')),
  ...(await import('../../../tasks/certificates/moveAuthority.ts')),
  ...(await import('../../../tasks/certificates/signClient.ts')),
  certify: (await import('../../../tasks/certificates/certifyInstance.ts')).handler,
});
let signer: Awaited<ReturnType<typeof load>>;
let arns: readonly [string, string];
beforeAll(async () => {
  signer = await load();
  arns = [localAws.services.kms.keys.create().arn, localAws.services.kms.keys.create().arn];
});
beforeEach(() => {
  deploy(1, arns[0]);
  for (const level of ['log', 'error'] as const) vi.spyOn(console, level).mockImplementation(() => {});
});

function deploy(generation: number, ...keys: readonly string[]): void {
  vi.stubEnv('CERTIFICATE_GENERATION', String(generation)).stubEnv('CERTIFICATE_KEYS', keys.join());
}
const { keys } = keysFor('server', 'peer');
const open = (days = 30) => signer.openAuthority({ cluster: 'etcd', keys: [{ generation: 1, arn: arns[0] }], days });
const signClient = (more: object = {}) =>
  signer.signClient({ clientCertificate: { name: 'app', key: keys.peer, days: 30, askedBy: 'operator', ...more } });
const move = (step: 'trust' | 'sign' | 'trustOnly', when: 'whenTrusted' | 'now' = 'whenTrusted') =>
  signer.moveAuthority({ ...held, step, generation: 2, when });
const putAuthorities = (certificates: readonly object[], revision = 1) =>
  record({ certificates: { cluster: 'etcd/authority', revision, certificates } });

type Asked = { readonly caller?: string; readonly sent?: object; readonly signed?: object };
async function certify({ caller = `${role}/${one}`, sent = keys, signed = sent }: Asked = {}) {
  const identity = await awsAs(localAws, caller).proveIdentity(hash('sha256', signedKeys(signed)));
  return signer.certify({ keys: sent, identity });
}

test('an instance of the group gets certificates for its address, 60 times an hour', async () => {
  instance(one);
  inGroup(one);
  await record({ [`certificates#${one}`]: { hour: now, requests: 59 } });
  expect(await certify()).toMatchObject({ certificates: { server: {}, peer: {} }, trusted: [expect.any(String)] });
  expect(await item('audit#')).toMatchObject({
    who: one,
    after: { peer: { addresses: expect.arrayContaining(['10.0.0.1']) } },
  });
  vi.setSystemTime(at(7_199));
  expect(await certify()).toMatchObject({ refused: 'tooMany' });
});

test.each<[string, string, Asked, (() => unknown)?]>([
  ['no keys', 'malformed', { sent: {} }],
  ['a proof for other keys', 'wrongCaller', { signed: { peer: keys.server } }],
  ['another role', 'wrongCaller', { caller: `${role}-other/${one}` }],
  ['an invalid key', 'wrongKey', { sent: { peer: 'no key' } }],
  ['an unknown instance', 'notRunning', { caller: `${role}/i-00000009` }],
  ['an instance outside the group', 'notInCluster', {}],
  ['an error of KMS', 'failed', {}, () => [inGroup(one), deny('kms')]],
])('a request with %s is refused and counted', async (_what, refused, request, prepare) => {
  instance(one);
  prepare?.();
  expect(await certify(request)).toMatchObject({ refused });
  expect(await items('audit#')).toMatchObject([{ refusals: 1, at: now }]);
});

test('a client certificate is recorded for rotations and audited, and an invalid request is not', async () => {
  for (const wrong of [{ days: 0 }, { key: 'no key' }]) expect(await signClient(wrong)).toHaveProperty('refused');
  await signClient();
  expect(await items('client#')).toMatchObject([{ name: 'app', signedBy: arns[0], trusts: [arns[0]] }]);
  expect(await items('audit#')).toMatchObject([{ who: 'operator', what: 'issued a client certificate: app' }]);
});

test.each(['trust', 'sign'] as const)(
  'a client certificate is not issued if the step "%s" ends meanwhile',
  async (step) => {
    await open();
    deploy(2, ...arns);
    await record({ lock });
    if (step === 'sign') await move('trust');
    const { operations } = localAws.services.kms;
    const { Sign } = operations;
    vi.spyOn(operations, 'Sign').mockImplementationOnce((...call) => move(step).then(() => Sign?.(...call)));
    await expect(signClient()).rejects.toThrow('the certificate authority changed during the request');
    expect(await items('client#')).toHaveLength(1);
  },
);

test('an authority that expires soon gets another certificate, and the first is trusted until its end', async () => {
  const { certificate: first } = await open();
  const endMs = Date.parse(new X509Certificate(first).validTo);
  vi.setSystemTime(endMs - 1);
  const { certificate: second, trusted } = await open();
  expect([second === first, trusted]).toEqual([false, [second, first]]);
  vi.setSystemTime(endMs);
  expect((await open()).trusted).toEqual([second]);
});

test('a certificate in the record is not trusted unless its key in KMS has signed it', async () => {
  await open();
  const [own] = (await item('certificates'))?.certificates ?? [];
  const forged = Buffer.from(new X509Certificate(own.certificate).raw);
  forged.writeUInt8(forged.readUInt8(forged.length - 1) ^ 1, forged.length - 1);
  const invalid = ['no PEM', new X509Certificate(forged).toString()].map((certificate) => ({ ...own, certificate }));
  await putAuthorities([...invalid, { ...own, keyArn: arns[1], generation: 2 }, own]);
  deploy(2, ...arns);
  expect((await signer.authorityState()).authorities).toMatchObject([{ generation: 1 }]);
  deploy(2, arns[1]);
  await expect(signer.authorityState()).rejects.toThrow('generation 1, but this deployment does not have its key');
});

test('a step of a rotation needs the lock, and cannot be skipped', async () => {
  deploy(2, ...arns);
  await expect(move('trust')).rejects.toMatchObject({ name: 'LockHeld' });
  await record({ lock });
  await expect(move('sign')).rejects.toMatchObject(fault('RecordConflict', 'is not trusted yet'));
});

testInAll('a rotation waits for clients and audits each change once', async () => {
  await signClient();
  deploy(2, ...arns);
  await record({ lock });
  const [old, next] = (await move('trust')).trusted;
  expect(await move('sign')).toMatchObject({ verdict: 'waiting', issuer: old, clients: { count: 1 } });
  expect(await move('sign', 'now')).toMatchObject({ verdict: 'moved', issuer: next, trusted: [next, old] });
  expect(await move('trustOnly', 'now')).toMatchObject({ verdict: 'moved', trusted: [next] });
  const audited = await items(`audit#${now}#authority`);
  expect(audited.map(({ before, after }) => `${before} to ${after}`)).toEqual(['1 to 1,2', '1,2 to 2,1', '2,1 to 2']);
});

testInAll('a record that changes during each attempt ends a step without an audit entry', async () => {
  await open();
  deploy(2, ...arns);
  await record({ lock });
  const { certificates } = (await item('certificates')) ?? {};
  const { operations } = localAws.services.kms;
  const { Sign } = operations;
  let revision = 1;
  vi.spyOn(operations, 'Sign').mockImplementation((...call) =>
    putAuthorities(certificates, ++revision).then(() => Sign?.(...call)),
  );
  await expect(move('trust')).rejects.toThrow('changed during each of 5 attempts');
  expect([revision, await items('audit#')]).toEqual([6, []]);
});
