/** Finds out whether auth is on, for every minor. It adds no entry to etcd's log, which AuthStatus would. */
import { knowsUsersByCertificate } from '#model/rules/lockedOut.ts';
import { commonNames } from '#model/security/certificates.ts';
import type { HttpAnswer } from '../http.ts';
import { requireSuccess } from './etcdAnswers.ts';
import { authRefusal, callEtcd, callGateway, type EtcdCall } from './etcdCall.ts';
import { exchangeWithEtcd, presentedToEtcd } from './etcdHttp.ts';

type Member = Pick<EtcdCall, 'address' | 'version' | 'timeoutMs'>;

/** Any key will do. */
const read = { path: '/kv/range', body: { key: Buffer.from('etcd-appliance/health/').toString('base64') } };

/** @throws Error if etcd does not answer */
export async function readAuthEnabled(member: Member, dataApi: 'v2' | 'v3'): Promise<boolean> {
  if (dataApi === 'v2') return readByV2(member);
  const isAnonymous = presentedToEtcd() === null || !knowsUsersByCertificate(member.version);
  if (isAnonymous) return isRefused(await callEtcd({ ...member, ...read }));
  // With a certificate, only the gateway is anonymous. Its clients can block it, and a failed login then tells. That
  // comes second, because etcd logs it as a warning if auth is on.
  const answer = await callGateway({ ...member, ...read }).catch(() => null);
  return answer === null ? readByLogin(member) : isRefused(answer);
}

function isRefused(answer: HttpAnswer): boolean {
  if (answer.status >= 400 && authRefusal.test(answer.body)) return true;
  requireSuccess(answer, read.path);
  return false;
}

/** etcd tests whether auth is on before it tests the user (auth/store.go: CheckPassword). */
async function readByLogin(member: Member): Promise<boolean> {
  const path = '/auth/authenticate';
  const answer = await callEtcd({ ...member, path, body: { name: commonNames.client, password: '-' } });
  if (/authentication is not enabled/.test(answer.body)) return false;
  if (!/authentication failed/.test(answer.body)) requireSuccess(answer, path);
  return true;
}

async function readByV2({ address, timeoutMs }: Member): Promise<boolean> {
  const { status, body } = await exchangeWithEtcd({ address, method: 'GET', path: '/v2/auth/enable', timeoutMs });
  // 2.0 has no auth, and 2.1 has none until all members run it (etcdhttp/capability.go).
  if (status === 404 || /not capable/i.test(body)) return false;
  if (status !== 200) throw new Error(`/v2/auth/enable: ${status} ${body.slice(0, 300)}`);
  return (JSON.parse(body) as { enabled?: boolean }).enabled === true;
}
