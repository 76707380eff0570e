import { rootCertificates } from 'node:tls';
import { expect, test } from '@jest/globals';
import { createOldAccess } from '../../../../agent/duties/certificates/oldAccess.ts';
import { partly } from '../../../partly.ts';
import { startEtcdStub } from '../../etcdStub.ts';
import { awsAnswering } from '../context.ts';

const [ca = '', crossSigned = '', certificate = ''] = rootCertificates;

function access(secret: object, settings: object | null = { adopt: { secretArn: 'arn' } }) {
  const aws = awsAnswering(async (_service, _action, input) =>
    'SecretId' in input && input.SecretId === 'arn' ? { SecretString: JSON.stringify({ ca, ...secret }) } : {},
  );
  return createOldAccess(aws, partly({ readSettings: async () => settings }));
}

test.each<[Parameters<typeof access>, string, string]>([
  [[{ ca: `${ca}\n`, crossSigned: `${crossSigned}\n` }], ca, crossSigned],
  [[{}], ca, ''],
  [[{}, { adopt: {} }], '', ''],
  [[{}, {}], '', ''],
  [[{}, null], '', ''],
])('the agent trusts the certificates of the secret as long as the setting names it (%#)', async (given, ...pems) => {
  expect(await access(...given).trust()).toEqual({ authorities: pems[0], chain: pems[1] });
});

const identity = { certificate, key: 'key', authorities: ca };

test.each([
  [{ user: 'root', password: 'secret' }, { token: '/auth/authenticate root secret' }],
  [{ user: 'root' }, { identity }],
  [{ password: 'secret' }, { identity }],
])('a user with a password is preferred to the certificate: %j', async (secret, credentials) => {
  const address = await startEtcdStub(1, (path, { name, password }) => ({ token: `${path} ${name} ${password}` }));
  const member = { address, version: '3.5.36' };
  expect(await access({ certificate, key: 'key', ...secret }).credentials(member)).toEqual(credentials);
});

test.each([{ certificate }, { key: 'key' }])('half of a client certificate is rejected (%#)', async (secret) => {
  const credentials = access(secret).credentials({ address: '', version: '3.5.36' });
  await expect(credentials).rejects.toThrow('neither user and password, nor certificate and key');
});
