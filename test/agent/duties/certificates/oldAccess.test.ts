/** What the agents take from the secret of an adoption, however its files were made and pasted. */
import { describe, expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import type { AdoptionPhase } from '#model/record/adoption.ts';
import { createOldAccess } from '../../../../agent/duties/certificates/oldAccess.ts';
import { forAll } from '../../../forAll.ts';
import { createOpenssl } from '../../../openssl.ts';
import { withRead } from '../../../partly.ts';
import { startEtcdStub } from '../../etcdStub.ts';
import { awsAnswering } from '../context.ts';

const { run, issue, sign } = createOpenssl();
const root = issue('root-ca', { constraints: 'CA:TRUE' });
const issuing = issue('issuing-ca', { constraints: 'CA:TRUE', by: root });
const client = issue('root', { by: issuing, isRsa: true });
const other = issue('other', { by: issuing });
const ca = root.certificate;
const crossSigned = sign(issue('new-ca', { constraints: 'CA:TRUE' }).certificate, root);
const { certificate, key } = client;
const encrypted = run('pkey -aes256 -passout pass:word', key);
const request = run('req -new -key root.key -subj /CN=root');
const member = { address: '', version: '3.5.36' };
const joined = (...pems: readonly string[]) => pems.join('').trim();

interface Situation {
  readonly settings?: object | null;
  readonly phase?: AdoptionPhase;
  readonly logged?: unknown[];
}

function access(secret: object, { settings = { adopt: { secretArn: 'arn' } }, phase, logged = [] }: Situation = {}) {
  const aws = awsAnswering(async (_service, _action, input) =>
    'SecretId' in input && input.SecretId === 'arn' ? { SecretString: JSON.stringify({ ca, ...secret }) } : {},
  );
  return createOldAccess(
    aws,
    withRead({ settings: async () => settings, adoption: async () => (phase ? { phase } : null) }),
    (...line) => void logged.push(line),
  );
}

const identityOf = async (secret: object) => access(secret).credentials(member);
const identity = { certificate: joined(certificate), key, authorities: joined(ca) };

test.each<[Parameters<typeof access>, string, string]>([
  [[{ crossSigned }], ca, crossSigned],
  [[{}], ca, ''],
  [[{}, { settings: { adopt: {} } }], '', ''],
  [[{}, { settings: {} }], '', ''],
  [[{}, { settings: null }], '', ''],
])('the agent trusts the certificates of the secret as long as the setting names it (%#)', async (given, ...pems) => {
  expect(await access(...given).trust()).toEqual({ authorities: joined(pems[0]), chain: joined(pems[1]) });
});

test.each([
  [{ user: 'root', password: ' secret' }, { token: '/auth/authenticate root  secret' }],
  [{ user: 'root', password: 'secret', key: encrypted }, { token: '/auth/authenticate root secret' }],
  [{ user: 'root' }, { identity }],
  [{ password: 'secret' }, { identity }],
  [{ user: '', password: '', crossSigned: '' }, { identity }],
  [{ user: null, password: null, crossSigned: ' \n' }, { identity }],
])('a user with a password is preferred to the certificate (%#)', async (secret, credentials) => {
  const address = await startEtcdStub(1, (path, { name, password }) => ({ token: `${path} ${name} ${password}` }));
  expect(await access({ certificate, key, ...secret }).credentials({ ...member, address })).toEqual(credentials);
});

test.each([{ certificate }, { key }, { certificate: '', key: '' }])(
  'half of a client certificate is enough only without auth (%#)',
  async (secret) => {
    expect(await access(secret).trust()).toMatchObject({ authorities: joined(ca) });
    await expect(identityOf(secret)).rejects.toThrow('neither user and password, nor certificate and key');
  },
);

describe('a secret with the private key of a CA', () => {
  const secrets: [field: string, secret: object][] = [
    ['ca', { ca: root.key + ca }],
    ['ca', { ca: ca + run('pkey -traditional', root.key) }],
    ['ca', { ca: (ca + root.key).replaceAll('\n', ' ') }],
    ['ca', { ca: ca + run('pkey -aes256 -passout pass:word', root.key) }],
    ['ca', { ca: ca + root.key.slice(0, -40) }],
    ['ca', { ca: ca + issuing.key }],
    ['crossSigned', { crossSigned: crossSigned + root.key }],
    ['certificate', { certificate: certificate + issuing.certificate + issuing.key, key }],
    ['key', { certificate, key: key + root.key }],
    ['key', { certificate: ca, key: root.key }],
    ['key', { certificate, key: key + issuing.key }],
    ['key', { key: root.key, user: 'root', password: 'secret' }],
  ];
  const quotesKey = (text: string) => [root, issuing].some((one) => text.includes(one.key.split('\n')[2] ?? ''));

  test.each(secrets)('is refused, with the step to remove it from %s (%#)', async (field, secret) => {
    for (const situation of [{}, { phase: 'rolledBack' } as const]) {
      const message = await access(secret, situation).trust().then(String, String);
      expect(message).toMatch(new RegExp(`field ${field} .*private key.*remove`));
      expect(quotesKey(message)).toBe(false);
    }
  });

  test.each(secrets)(
    'does not stop an adoption that has begun, and only certificates leave %s (%#)',
    async (_, secret) => {
      for (const phase of ['preparing', 'adopted', 'releasing'] as const) {
        const logged: unknown[] = [];
        const trust = await access(secret, { phase, logged }).trust();
        expect(trust).toEqual({ authorities: joined(ca), chain: 'crossSigned' in secret ? joined(crossSigned) : '' });
        expect(JSON.stringify(logged)).toMatch(/private key/);
        expect(quotesKey(JSON.stringify(logged))).toBe(false);
      }
    },
  );
});

test.each<[RegExp, object]>([
  [/field key .*encrypted.*openssl pkey/, { certificate, key: encrypted }],
  [/field key .*encrypted/, { certificate, key: run('pkey -traditional -aes256 -passout pass:word', key) }],
  [/field key .*encrypted/, { certificate, key: encrypted.replaceAll('\n', ' ') }],
  [/field key .*key of another certificate/, { certificate, key: other.key }],
  [/field key .*no private key/, { certificate, key: run('pkey -pubout', key) }],
  [/field key .*damaged/, { certificate, key: key.replace(/\n.*\n/, '\n') }],
  [/field certificate .*no certificate/, { certificate: request, key }],
  [/field ca .*damaged/, { ca: ca + issuing.certificate.slice(0, 200) }],
  [/field ca .*no certificate.*base64/, { ca: Buffer.from(ca).toString('base64') }],
  [/field crossSigned .*no certificate/, { crossSigned: 'cross.crt' }],
])('a file that cannot work is named when the secret is read: %s', async (message, secret) => {
  await expect(access(secret).trust()).rejects.toThrow(message);
});

test('an expired certificate beside a valid one does no harm', async () => {
  const [oldCa, oldClient] = [
    sign(ca, root, -1),
    run('x509 -req -CA issuing-ca.crt -CAkey issuing-ca.key -days -1', request),
  ];
  expect(await access({ ca: oldCa + ca }).trust()).toMatchObject({ authorities: joined(oldCa, ca) });
  for (const both of [oldClient + certificate, certificate + oldClient])
    expect(await identityOf({ certificate: both, key })).toEqual({ identity });
});

test('a client certificate that OpenSSL has marked as a CA by default is accepted', async () => {
  const marked = issue('marked', { by: root, constraints: 'CA:TRUE' });
  expect(await identityOf({ certificate: marked.certificate, key: marked.key })).toMatchObject({
    identity: { key: marked.key },
  });
});

test('the key of a root without extensions is refused too', async () => {
  const bare = run('x509 -req -signkey root.key', request);
  await expect(access({ ca: bare + key }).trust()).rejects.toThrow('private key of a CA');
});

test('one file with the key and the certificate can be in either field, or in both', async () => {
  const file = key + certificate;
  for (const secret of [{ certificate: file }, { key: file }, { certificate: file, key: file }])
    expect(await identityOf(secret)).toEqual({ identity });
});

test('the same certificates give the same result in every ordinary spelling', async () => {
  const rewrap = (width: number) => (pem: string) =>
    pem.replace(/(?<=-----\n)[^-]+(?=-----END)/g, (body) =>
      body.replaceAll('\n', '').replace(new RegExp(`.{1,${width}}`, 'g'), '$&\n'),
    );
  const lineEnds = ['\n', '\r\n', '\r', ' ', '', '\\n', '\\r\\n', '\n\n', ' \n', '\n    ', '\n\t', '\u00a0'];
  const spelled = (blocks: fc.Arbitrary<readonly string[]>) =>
    fc
      .tuple(blocks, fc.constantFrom(64, 76, 9_999), fc.constantFrom(...lineEnds), fc.constantFrom('', '\ufeff', '\n'))
      .map(([pems, width, end, start]) => start + pems.map(rewrap(width)).join('').replaceAll('\n', end));
  const formsOf = (pem: string) =>
    fc.constantFrom(
      pem,
      run('x509 -text', pem),
      run('x509 -trustout -addtrust serverAuth', pem),
      `Bag Attributes\n    localKeyID: 01 00\n${run('x509 -subject -issuer', pem)}`,
      `# -------- CA --------\n${pem}`,
    );
  const further = fc.constantFrom('', run('pkey -pubout', key), run('ecparam -name prime256v1'));
  const chain = [certificate, issuing.certificate, ca];
  const unused = fc.constantFrom(undefined, '', null);
  const secrets = fc.record({
    ca: spelled(fc.tuple(formsOf(ca), further, formsOf(issuing.certificate))),
    crossSigned: spelled(fc.tuple(further, formsOf(crossSigned))),
    certificate: spelled(
      fc
        .tuple(...chain.map(formsOf), fc.constantFrom('', key))
        .chain((pems) => fc.shuffledSubarray(pems, { minLength: pems.length })),
    ),
    key: spelled(fc.tuple(further, fc.constantFrom(key, run('pkey -traditional', key), run('pkey -text', key)))),
    user: unused,
    password: unused,
  });
  const authorities = joined(ca, issuing.certificate);
  const drawn: object[] = [];
  forAll(secrets, (secret) => drawn.push(secret));
  for (const secret of drawn) {
    const results = [access(secret).trust(), identityOf(secret)].map((result) => result.catch(String));
    expect([secret, ...(await Promise.all(results))]).toEqual([
      secret,
      { authorities, chain: joined(crossSigned) },
      { identity: { certificate: joined(...chain), key, authorities } },
    ]);
  }
});
