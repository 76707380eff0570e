/** Certificates and credentials for an old cluster with TLS, from the secret in the setting `adopt`. */
import type { Aws } from '../../clients/aws/aws.ts';
import { type OldSecret, readOldSecret } from '../../clients/aws/oldSecret.ts';
import type { ClusterRecord } from '../../clients/aws/record.ts';
import type { EtcdCall, EtcdCredentials } from '../../clients/etcd/etcdCall.ts';
import { authenticate } from '../../clients/etcd/etcdUsers.ts';
import type { Log } from '../../host/log.ts';
import type { OldTrust } from './certificates.ts';

export interface OldAccess {
  /**
   * Returns empty texts once the setting is removed.
   * @throws Error if the record or the secret cannot be read, or if no adoption may begin with the secret
   */
  trust(): Promise<OldTrust>;
  /**
   * Returns the credentials of an administrator, for calls to this member.
   * @throws Error if there are none
   */
  credentials(member: Pick<EtcdCall, 'address' | 'version'>): Promise<EtcdCredentials>;
}

export function createOldAccess(aws: Pick<Aws, 'call'>, record: Pick<ClusterRecord, 'read'>, log: Log): OldAccess {
  let logged: string | null = null;

  async function read(): Promise<OldSecret | null> {
    const arn = (await record.read('settings'))?.adopt?.secretArn;
    if (arn === undefined) return null;
    const secret = await readOldSecret(aws, arn);
    const { refusal } = secret;
    if (refusal !== null) {
      const adoption = await record.read('adoption');
      if (adoption === null || adoption.phase === 'rolledBack') throw new Error(refusal);
      // Once an adoption has begun, joins and the rollback depend on the usable parts of the secret.
      if (refusal !== logged) log('the secret of the adoption must be corrected', { refusal }, 'error');
    }
    logged = refusal;
    return secret;
  }

  return {
    async trust() {
      const { ca = '', crossSigned = '' } = (await read()) ?? {};
      return { authorities: ca, chain: crossSigned };
    },
    async credentials(member) {
      const { ca: authorities = '', login, client, refusal } = (await read()) ?? {};
      if (login) return { token: await authenticate(member, login.user, login.password) };
      if (client) return { identity: { ...client, authorities } };
      throw new Error(
        refusal ?? 'the secret in adopt.secretArn has neither user and password, nor certificate and key',
      );
    },
  };
}
