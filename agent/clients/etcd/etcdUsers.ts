/** The agents' user in a cluster that has auth on. From 3.2 on. */
import { randomBytes } from 'node:crypto';
import { commonNames } from '#model/security/certificates.ts';
import { requireSuccess } from './etcdAnswers.ts';
import { callEtcd, type EtcdCall, type EtcdCredentials } from './etcdCall.ts';

type Target = Pick<EtcdCall, 'address' | 'version' | 'credentials'>;

const name = commonNames.client;
/** etcd hashes a password with bcrypt, which takes long on a small instance. */
const timeoutMs = 3_000;

/** Returns a token for further calls. Throws etcd's message. */
export async function authenticate(target: Target, user: string, password: string): Promise<string> {
  const answer = await callEtcd({ ...target, path: '/auth/authenticate', body: { name: user, password }, timeoutMs });
  return String(requireSuccess(answer, `the user ${user}`).token);
}

/** Creates the user with the role root, unless it exists. Agents use their certificate, so the password is discarded. */
export async function addAgentUser(target: Target, credentials: () => Promise<EtcdCredentials>): Promise<void> {
  const password = randomBytes(24).toString('hex');
  await change(target, await credentials(), '/auth/user/add', { name, password }, /already exists/);
  // A JWT is not valid after a change of the users.
  await change(target, await credentials(), '/auth/user/grant', { user: name, role: 'root' });
}

/** Succeeds if the user does not exist. */
export async function deleteAgentUser(target: Target, credentials: EtcdCredentials): Promise<void> {
  await change(target, credentials, '/auth/user/delete', { name }, /user name not found/);
}

async function change(target: Target, credentials: EtcdCredentials, path: string, body: object, done?: RegExp) {
  const answer = await callEtcd({ ...target, credentials, path, body, timeoutMs });
  if (!done?.test(answer.body)) requireSuccess(answer, `the user ${name}`);
}
