/** The members of a bench as an `AuthRig`. */
import { commonNames } from '#model/security/certificates.ts';
import { createEtcdAuth } from '../../../../agent/clients/etcd/etcdAuth.ts';
import { authRefusal, callEtcd, type EtcdCredentials } from '../../../../agent/clients/etcd/etcdCall.ts';
import { authenticate } from '../../../../agent/clients/etcd/etcdUsers.ts';
import type { TlsIdentity } from '../../../../agent/clients/http.ts';
import { eventually } from '../../../cluster/support/cluster.ts';
import type { AuthClient, AuthRig } from './authModel.ts';
import { base64, type UsersBench } from './usersBench.ts';

/** @param names get a certificate, as the agents do */
export async function realRig(
  { cluster, identityOf }: UsersBench,
  version: string,
  names: readonly string[],
): Promise<AuthRig> {
  const [{ address }] = cluster.members;
  const withoutName = await identityOf(null);

  function clientWith(credentials: EtcdCredentials): AuthClient {
    return {
      ...createEtcdAuth({ address, version, credentials }),
      async may(access, key) {
        const path = access === 'read' ? '/kv/range' : '/kv/put';
        const request = { address, version, path, body: { key: base64(key) }, credentials, timeoutMs: 30_000 };
        const { message } = JSON.parse((await callEtcd(request)).body);
        if (message !== undefined && !authRefusal.test(message)) throw new Error(message);
        return message === undefined;
      },
    };
  }

  async function untilServing(): Promise<void> {
    await eventually(
      'an answer',
      () =>
        clientWith({ identity: withoutName })
          .may('write', 'a')
          .then(
            () => true,
            () => false,
          ),
      60_000,
    );
  }

  const identities = new Map<string, TlsIdentity>();
  for (const name of [commonNames.client, ...names]) identities.set(name, await identityOf(name));
  return {
    as: (user) => clientWith({ identity: identities.get(user) ?? withoutName }),
    async login(user, password) {
      const token = await authenticate({ address, version }, user, password).catch((error: Error) =>
        /authentication (failed|is not enabled)/.test(error.message) ? null : Promise.reject(error),
      );
      return token === null ? null : clientWith({ token, identity: withoutName });
    },
    async backUp() {
      const restore = await cluster.backUp();
      await untilServing();
      return () => restore().then(untilServing);
    },
  };
}
