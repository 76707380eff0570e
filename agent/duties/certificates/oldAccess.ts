/** Certificates and credentials for an old cluster with TLS, from the secret in the setting `adopt`. */
import type { Aws } from '../../clients/aws/aws.ts';
import { type OldSecret, readOldSecret } from '../../clients/aws/oldSecret.ts';
import type { ClusterRecord } from '../../clients/aws/record.ts';
import type { EtcdCall, EtcdCredentials } from '../../clients/etcd/etcdCall.ts';
import { authenticate } from '../../clients/etcd/etcdUsers.ts';
import type { OldTrust } from './certificates.ts';

export interface OldAccess {
  /**
   * Returns empty texts once the setting is removed.
   * @throws Error if the record or the secret cannot be read
   */
  trust(): Promise<OldTrust>;
  /**
   * Returns the credentials of an administrator, for calls to this member.
   * @throws Error if there are none
   */
  credentials(member: Pick<EtcdCall, 'address' | 'version'>): Promise<EtcdCredentials>;
}

export function createOldAccess(aws: Pick<Aws, 'call'>, record: Pick<ClusterRecord, 'readSettings'>): OldAccess {
  async function read(): Promise<Partial<OldSecret>> {
    const arn = (await record.readSettings())?.adopt?.secretArn;
    return arn === undefined ? {} : readOldSecret(aws, arn);
  }

  return {
    async trust() {
      const { ca = '', crossSigned = '' } = await read();
      return { authorities: ca.trim(), chain: crossSigned.trim() };
    },
    async credentials(member) {
      const { ca: authorities = '', certificate, key, user, password } = await read();
      if (user !== undefined && password !== undefined) return { token: await authenticate(member, user, password) };
      if (certificate !== undefined && key !== undefined) return { identity: { certificate, key, authorities } };
      throw new Error('the secret in adopt.secretArn has neither user and password, nor certificate and key');
    },
  };
}
