/** A rotation of the certificate authority, step by step, with the deployed signer and without members. */
import { X509Certificate } from 'node:crypto';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { latestPatch } from '#model/versions/minors.ts';
import type { AuthorityStep } from '../../../tasks/certificates/tasks.ts';
import { toFailure } from '../../../tasks/executions/decide/explainError.ts';
import { authorityName, deployGeneration, invokeSigner, pemsIn } from '../support/authority.ts';
import { clientIdentity } from '../support/clientIdentity.ts';
import { openTestCluster, type TestCluster } from '../support/cluster.ts';
import { auditTrail, putItem } from '../support/record.ts';

const size = { members: 1, etcd: latestPatch('3.5') };
const holder = 'arn:aws:states:eu-west-1:123456789012:execution:etcd-etcd-RotateCertificateAuthority:test';
const held = { execution: holder, token: 7, leaseSeconds: 60 };
let cluster: TestCluster;
beforeAll(async () => {
  cluster = await openTestCluster({
    ...size,
    beforeBoot() {
      throw new Error('no agent here');
    },
  });
  await putItem(cluster, { cluster: 'etcd', item: 'lock', token: 7, holder, purpose: 'RotateCertificateAuthority' });
});
afterAll(() => cluster?.close());

const deploy = (generation: number) => deployGeneration(cluster, size, generation, { tls: false });
const run = (task: string, input: object) =>
  invokeSigner(cluster, { task, input, state: 'of a test', redrives: 0, execution: holder }).catch(
    ({ name, message }: Error) => {
      // The message of a task's fault is JSON.
      throw Object.assign(new Error(toFailure({ Error: name, Cause: message }).text), { name });
    },
  );
const read = () => run('readAuthorities', {});
const generations = async () =>
  (await read()).authorities.map(({ generation }: { generation: number }) => generation) as number[];
const move = (step: AuthorityStep, generation = 2, more = {}) =>
  run('moveAuthority', { step, generation, when: 'now', ...held, ...more });
const commonNames = (pems: string) => pemsIn(pems).map(({ subject }) => subject);
const [first, second] = [authorityName(1), authorityName(2)];

test('a deployment of the next generation does not change the trusted authorities', async () => {
  expect((await read()).authorities).toEqual([]);
  const { authorities: before } = await clientIdentity(cluster, 'early');
  expect(commonNames(before)).toEqual([first]);
  await deploy(2);
  expect(await read()).toMatchObject({ authorities: [{ generation: 1 }], deployed: [1, 2] });
  expect((await clientIdentity(cluster, 'app')).authorities).toBe(before);
});

test('a deployment that would delete the key in use fails and lists the allowed generations', async () => {
  await expect(deploy(3)).rejects.toThrow(
    /certificateAuthorityGeneration is 3, which would remove the key of generation 1\. .* Allowed now: 1 or 2\./,
  );
  // CloudFormation rolls back. The local AWS does not.
  await deploy(2);
  expect(commonNames((await clientIdentity(cluster, 'later')).authorities)).toEqual([first]);
});

test('the signer rejects a step that is malformed, out of order or without the lock', async () => {
  await expect(move('trust', 2, { token: 6 })).rejects.toThrow(expect.objectContaining({ name: 'LockHeld' }));
  await expect(move('trust', 2, { execution: `${holder}-2` })).rejects.toThrow(/current token 7, held by .*:test\)/);
  for (const [field, value] of Object.entries({ step: 'x', generation: '2', when: 'soon', leaseSeconds: 0 }))
    await expect(move('trust', 2, { [field]: value })).rejects.toThrow(new RegExp(`^the field ${field} of a step`));
  for (const step of ['sign', 'trustOnly'] as const)
    await expect(move(step)).rejects.toThrow(expect.objectContaining({ name: 'RecordConflict' }));
  await expect(move('trust', 3)).rejects.toThrow('the deployment does not have the key of generation 3');
  expect(await generations()).toEqual([1]);
});

test('after "trust" both authorities are trusted, the old one signs, and "sign" waits for older clients', async () => {
  const { verdict, trusted, issuer, certificates } = await move('trust');
  expect([verdict, trusted.length, trusted[0]]).toEqual(['moved', 2, issuer]);
  expect(commonNames(certificates)).toEqual([first, second]);
  const [, root] = trusted as [string, string];
  expect(root).toMatch(/^[0-9a-f]{64}$/);
  expect(await move('trust')).toMatchObject({ verdict: 'moved', trusted });
  const aware = await clientIdentity(cluster, 'app');
  expect(commonNames(aware.authorities)).toEqual([first, second]);
  expect(new X509Certificate(aware.certificate).issuer).toBe(first);
  const waiting = await move('sign', 2, { when: 'whenTrusted' });
  expect(waiting).toMatchObject({ verdict: 'waiting', issuer, clients: { count: 3 } });
  expect(waiting.clients.first.map(({ name, renewed }: { name: string; renewed: boolean }) => [name, renewed])).toEqual(
    [
      ['early', false],
      ['app', true],
      ['later', false],
    ],
  );
  expect(await generations()).toEqual([1, 2]);
});

test('after "sign" the new authority signs, and the old one can sign again', async () => {
  expect(await move('sign')).toMatchObject({ verdict: 'moved' });
  const app = await clientIdentity(cluster, 'app');
  expect(new X509Certificate(app.certificate).issuer).toBe(second);
  expect(commonNames(app.authorities)).toEqual([second, first]);
  await move('sign', 1);
  expect(new X509Certificate((await clientIdentity(cluster, 'back')).certificate).issuer).toBe(first);
  await move('sign');
  const { clients } = await read();
  expect(clients).toMatchObject([
    { generation: 1, withoutNewAuthority: { count: 0 }, withOldCertificate: { count: 1 } },
    { generation: 2, withoutNewAuthority: { count: 3 }, withOldCertificate: { count: 5 } },
  ]);
  await expect(deploy(3)).rejects.toThrow('Allowed now: 2.');
  await deploy(2);
});

test('"trustOnly" waits for clients of the old authority unless forced, and cannot be reverted', async () => {
  expect(await move('trustOnly', 2, { when: 'whenUnused' })).toMatchObject({
    verdict: 'waiting',
    clients: { count: 5 },
  });
  const { trusted, issuer } = await move('trustOnly');
  expect(trusted).toEqual([issuer]);
  expect(await generations()).toEqual([2]);
  await expect(move('sign', 1)).rejects.toThrow('the CA of generation 1 is not trusted yet');
  await expect(deploy(1)).rejects.toThrow('Allowed now: 2 or 3.');
  await deploy(3);
  expect(await read()).toMatchObject({ authorities: [{ generation: 2 }], deployed: [2, 3] });
});

test('the audit trail has one entry for each step', async () => {
  const entries = (await auditTrail(cluster)).filter(({ who }) => who === holder);
  expect(entries.map(({ what, before, after }) => [what, before, after])).toEqual([
    ['the certificate authority of generation 2 is trusted in addition', [1], [1, 2]],
    ['the certificate authority of generation 2 signs from now on', [1, 2], [2, 1]],
    ['the certificate authority of generation 1 signs from now on', [2, 1], [1, 2]],
    ['the certificate authority of generation 2 signs from now on', [1, 2], [2, 1]],
    ['the certificate authority of generation 2 is the only trusted one', [2, 1], [2]],
  ]);
});
