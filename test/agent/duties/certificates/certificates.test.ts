/**
 * Certificates of an instance: requested, renewed at half of their lifetime, and kept if the signer does not respond.
 */
import { hash, X509Certificate } from 'node:crypto';
import { readdirSync, readFileSync, rmSync, statSync, truncateSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeEach, expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import {
  type CertificateRefusal,
  type CertificateRequest,
  isRenewalDue,
  notRenewedProblem,
  signedKeys,
} from '#model/security/certificates.ts';
import { type Certificates, createCertificates } from '../../../../agent/duties/certificates/certificates.ts';
import type { DataVolume } from '../../../../agent/host/dataVolume.ts';
import { newFolder } from '../../../folders.ts';
import { forAll } from '../../../forAll.ts';
import { onTestFinished } from '../../../jest/lifecycle.ts';
import { createOpenssl } from '../../../openssl.ts';
import { createTestAuthority, type TestAuthority } from '../../../tasks/certificates/testAuthority.ts';
import { mountedVolume } from '../../host/mountedVolume.ts';
import { contextWith } from '../context.ts';

type Answer = { certificates: Record<string, unknown>; trusted: string[] };

const dayMs = 86_400_000;
const print = (pem: string) => hash('sha256', new X509Certificate(pem).raw);
let folder: string;
let authority: TestAuthority;
let nowMs: number;
let requests: CertificateRequest[];
let refuses: CertificateRefusal | null;
/** Setting of the signer. */
let domain: string;
/** Changes the signer's answer. */
let changed: (answer: Answer) => object;

beforeEach(async () => {
  folder = newFolder();
  authority = await createTestAuthority();
  nowMs = Date.now();
  requests = [];
  refuses = null;
  changed = (answer) => answer;
  domain = 'etcd.etcd.internal';
});

function certificates(
  address = instance.address,
  volume: Pick<DataVolume, 'use'> = { use: (work) => work() },
): Certificates {
  return createCertificates(
    contextWith({
      identity: { instanceId: 'i-1', address, signerArn: 'arn:aws:lambda:eu-west-1:123456789012:function:signer' },
      layout: { tls: join(folder, 'tls') },
      volume,
      clock: { awsMs: () => nowMs },
      aws: {
        proveIdentity: async (signature) => ({ accessKeyId: '', sessionToken: '', date: '', signature }),
        async invoke(_arn, payload) {
          requests.push(payload as CertificateRequest);
          return { ...(refuses ?? (await answerTo(payload as CertificateRequest))) };
        },
      },
    }),
  );
}

const instance = { instanceId: 'i-1', address: '10.0.0.1' };

/** Issues a certificate for seven days for each requested use. */
async function answerTo({ keys }: CertificateRequest): Promise<object> {
  const issued = await Promise.all(
    Object.entries(keys).map(async ([use, key]) => {
      const certificate = await authority.certify(key, use as 'server', { ...instance, domain }, nowMs);
      return [use, { certificate, serial: use, notBefore: '', notAfter: '' }] as const;
    }),
  );
  return changed({ certificates: Object.fromEntries(issued), trusted: [authority.certificate] });
}

test('certificates are renewed when the hosted zone changes, and only once', async () => {
  const own = certificates();
  await own.ensure(['etcd.etcd.internal']);
  expect(await own.ensure(['etcd.etcd.internal'])).toBe(false);
  domain = 'etcd.other.internal';
  expect(await own.ensure([domain])).toBe(true);
  expect(await own.ensure([domain])).toBe(false);
  expect(requests).toHaveLength(2);
  refuses = { refused: 'failed', why: 'the key is disabled' };
  // The old names are better than none.
  expect(await own.ensure(['etcd.third.internal'])).toBe(false);
});

/** Returns certificates that are on a data volume. */
async function onVolume() {
  const host = mountedVolume();
  folder = host.layout.dataVolume;
  const own = certificates(undefined, host.volume);
  await own.ensure();
  return { ...host, own, before: own.identity() };
}

test.each(['missing', 'EIO'])('without their volume (%s), new certificates are kept in memory', async (fault) => {
  const { own, before, unmount, mount, fail } = await onVolume();
  fault === 'missing' ? unmount() : fail(fault);
  expect([own.endsAtMs(), own.problems()]).toEqual([null, []]);
  expect([await own.ensure(), await own.ensure()]).toEqual([true, false]);
  expect(own.identity().key).not.toBe(before.key);
  fault === 'missing' ? mount() : fail(null);
  expect(own.identity()).toEqual(before);
});

test('certificates for the keys in memory do not replace those of a volume that returns', async () => {
  const { own, before, unmount, mount } = await onVolume();
  unmount();
  changed = (answer) => mount() ?? answer;
  await expect(own.ensure()).rejects.toThrow('the keys have changed');
  expect(own.identity()).toEqual(before);
});

test('certificates are requested once, with keys that no other user can read', async () => {
  const own = certificates();
  expect(() => own.identity()).toThrow('no client certificate');
  expect(await own.ensure()).toBe(true);
  expect(await own.ensure()).toBe(false);
  expect(requests).toHaveLength(1);
  const [{ keys, identity } = { keys: {}, identity: null }] = requests;
  expect(Object.keys(keys)).toEqual(['server', 'peer', 'client']);
  expect(identity?.signature).toBe(hash('sha256', signedKeys(keys)));
  expect(JSON.stringify(requests)).not.toContain('PRIVATE KEY');
  for (const name of readdirSync(join(folder, 'tls')).filter((file) => file.endsWith('.key')))
    expect(statSync(join(folder, 'tls', name)).mode & 0o077).toBe(0);
  expect(own.identity()).toMatchObject({ authorities: authority.certificate });
  expect(own.serverSerial()).toMatch(/^[0-9A-F]+$/);
});

test('a damaged certificate or key is replaced', async () => {
  const own = certificates();
  await own.ensure();
  const damage = (name: string) => {
    const file = join(folder, 'tls', name);
    const content = readFileSync(file, 'utf8');
    writeFileSync(file, `${content.slice(0, 60)}${'x'.repeat(20)}${content.slice(80)}`);
  };
  for (const [index, name] of ['server.crt', 'peer.key', 'trusted.crt'].entries()) {
    damage(name);
    expect(own.endsAtMs() === null).toBe(name !== 'trusted.crt');
    expect(own.onDisk()).toBeNull();
    expect(await own.ensure()).toBe(true);
    expect(requests).toHaveLength(index + 2);
  }
  expect(await own.ensure()).toBe(false);
});

test('an emptied certificate or key is replaced', async () => {
  const own = certificates();
  await own.ensure();
  for (const [index, name] of ['server.crt', 'peer.key', 'trusted.crt'].entries()) {
    truncateSync(join(folder, 'tls', name));
    expect(await own.ensure()).toBe(true);
    expect(requests).toHaveLength(index + 2);
  }
  expect(await own.ensure()).toBe(false);
});

test('certificates are renewed at half of their lifetime, for the same keys', async () => {
  const own = certificates();
  await own.ensure();
  const before = { key: readFileSync(own.files.server.key, 'utf8'), serial: own.serverSerial() };
  nowMs += 3 * dayMs;
  expect(await own.ensure()).toBe(false);
  nowMs += dayMs;
  expect(await own.ensure()).toBe(true);
  expect(readFileSync(own.files.server.key, 'utf8')).toBe(before.key);
  expect(own.serverSerial()).not.toBe(before.serial);
});

test('valid certificates are enough if the signer does not respond; expired ones are not', async () => {
  const own = certificates();
  await own.ensure();
  refuses = { refused: 'notInCluster', why: 'i-1 is not in the group' };
  nowMs += 5 * dayMs;
  expect(await own.ensure()).toBe(false);
  nowMs += 3 * dayMs;
  await expect(own.ensure()).rejects.toThrow('rejected the request: notInCluster: i-1 is not in the group');
  refuses = null;
  expect(await own.ensure()).toBe(true);
});

test('certificates and keys from the disk of another instance are not used', async () => {
  const own = certificates();
  await own.ensure();
  const before = readFileSync(own.files.server.key, 'utf8');
  await certificates('10.0.0.2').ensure();
  expect(readFileSync(own.files.server.key, 'utf8')).not.toBe(before);
});

test('an agent requests certificates again after an interrupted write', async () => {
  await certificates().ensure();
  rmSync(join(folder, 'tls', 'peer.crt'));
  expect(await certificates().ensure()).toBe(true);
});

test('an incomplete answer is an error, and leaves certificates of two issuers that are both trusted', async () => {
  const own = certificates();
  expect(() => own.serverSerial()).toThrow('no server certificate');
  await own.ensure();
  const previous = authority.certificate;
  expect(own.onDisk()).toMatchObject({ issuer: print(previous), serials: { 0: own.serverSerial(), length: 3 } });
  const endsAtMs = own.endsAtMs() ?? 0;
  authority = await createTestAuthority();
  nowMs += dayMs;
  changed = ({ certificates: { client: _, ...certificates }, trusted }) => ({
    certificates,
    trusted: [...trusted, previous],
  });
  await expect(own.renew()).rejects.toThrow('returned no certificate for client');
  expect(own.onDisk()).toMatchObject({ issuer: '', trusted: [previous, authority.certificate].map(print).sort() });
  // The certificate that ends first decides.
  expect(own.endsAtMs()).toBe(endsAtMs);
  nowMs += 3 * dayMs;
  await own.ensure();
  expect(requests).toHaveLength(3);
  nowMs = endsAtMs - 1;
  refuses = { refused: 'failed', why: 'the key is disabled' };
  expect(await own.ensure()).toBe(false);
  nowMs = endsAtMs;
  await expect(own.ensure()).rejects.toThrow('the key is disabled');
});

test.each(['client.crt', 'client.key', 'trusted.crt'])('the agent has no identity without %s', async (name) => {
  const own = certificates();
  await own.ensure();
  rmSync(join(folder, 'tls', name));
  expect(() => own.identity()).toThrow('no client certificate');
});

test('missing certificates are not late, and those of an authority that is not trusted have no issuer', async () => {
  const own = certificates();
  expect(own.problems()).toEqual([]);
  await own.ensure();
  writeFileSync(own.files.trusted, (await createTestAuthority()).certificate);
  expect(own.onDisk()?.issuer).toBe('');
});

test('a certificate that does not match its key is replaced', async () => {
  const own = certificates();
  await own.ensure();
  writeFileSync(own.files.peer.key, readFileSync(own.files.server.key));
  expect(await own.ensure()).toBe(true);
});

test('renewal is due from exactly half of the lifetime on', () => {
  forAll(fc.nat(), fc.integer({ min: 2, max: 1e9 }), fc.nat(), (notBeforeMs, lifeMs, sinceMs) => {
    const validity = { notBeforeMs, notAfterMs: notBeforeMs + lifeMs };
    expect(isRenewalDue(validity, notBeforeMs + sinceMs)).toBe(sinceMs >= lifeMs / 2);
  });
});

test('certificates that are not renewed are a problem before they expire, with the signer’s error', async () => {
  const own = certificates();
  await own.ensure();
  refuses = { refused: 'notInCluster', why: 'i-1 is not in the group' };
  nowMs += 4 * dayMs;
  await own.ensure();
  expect(own.problems()).toEqual([]);
  nowMs += dayMs;
  await own.ensure();
  expect(own.problems()).toMatchObject([
    {
      text: expect.stringMatching(
        /^the certificates of i-1 expire at \d{4}-.*rejected the request: notInCluster: i-1 is not in the group$/,
      ),
      heading: 'certificates-not-renewed',
      code: 'other',
    },
  ]);
  nowMs += 3 * dayMs;
  expect(own.problems()[0]?.text).toMatch(/^i-1 refuses new connections of clients and members: .* expired at \d{4}-/);
  refuses = null;
  await own.ensure();
  expect(own.problems()).toEqual([]);
  // The error from before the renewal no longer counts.
  nowMs += 6 * dayMs;
  expect(own.problems()).toEqual([]);
});

test('the authority and the chain of an adopted cluster stay through restarts, until they are withdrawn', async () => {
  const old = await createTestAuthority();
  const trust = { authorities: old.certificate.trim(), chain: (await createTestAuthority()).certificate.trim() };
  const own = certificates();
  await own.ensure();
  refuses = { refused: 'failed', why: 'the key is disabled' };
  expect(await own.ensure([], trust)).toBe(false);
  refuses = null;
  expect([await own.ensure(), await own.ensure([], trust)]).toEqual([true, false]);
  await certificates().renew();
  const trusted = [print(authority.certificate)];
  expect(own.onDisk()).toMatchObject({ trusted, issuer: trusted[0], trustedOld: [print(old.certificate)] });
  const { certificate, authorities } = own.identity('peer');
  expect([certificate, authorities]).toEqual(
    [trust.chain, trust.authorities].map((pem) => expect.stringContaining(pem)),
  );
  expect(await own.ensure([], { authorities: '', chain: '' })).toBe(true);
  expect(own.onDisk()).not.toHaveProperty('trustedOld');
  expect(own.identity().authorities).toBe(authority.certificate);
});

test('the user of etcd can read the certificates, and only the agent can change them', async () => {
  const umask = process.umask(0);
  onTestFinished(() => void process.umask(umask));
  await certificates().ensure();
  const modes = ['', 'trusted.crt', 'peer.crt'].map((name) => statSync(join(folder, 'tls', name)).mode & 0o777);
  expect(modes).toEqual([0o755, 0o644, 0o644]);
});

test('certificates with a lifetime of minutes are no problem while they are renewed', () => {
  const at = (nowMs: number, failure: string | null) =>
    notRenewedProblem({ name: 'i-1', validity: { notBeforeMs: 0, notAfterMs: 580_000 }, nowMs, failure })?.text;
  expect(at(347_999, 'refused')).toBeUndefined();
  expect(at(348_001, 'refused')).toContain('expire at 1970-01-01T00:09:40.000Z');
  expect(at(579_999, null)).toBeUndefined();
  expect(at(580_000, null)).toContain('expired at 1970-01-01T00:09:40.000Z');
});

test('the key of the old CA that release 1.4 has stored is removed, also without the signer', async () => {
  const old = createOpenssl().issue('old-ca', { constraints: 'CA:TRUE' });
  const first = certificates();
  await first.ensure([], { authorities: old.certificate.trim(), chain: old.certificate.trim() });
  const files = ['trusted', 'server', 'peer', 'client'].map((name) => join(folder, 'tls', `${name}.crt`));
  const read = () => files.map((file) => readFileSync(file, 'utf8'));
  const clean = read();
  refuses = { refused: 'failed', why: 'the key is disabled' };
  for (const use of [(own: Certificates) => own.ensure(), (own: Certificates) => own.removeOldKeys()]) {
    for (const file of files) writeFileSync(file, readFileSync(file, 'utf8').replace('cluster\n', `$&${old.key}`));
    expect(read().join()).toContain(old.key);
    await use(certificates());
    expect(read()).toEqual(clean);
  }
});
