/** Many users that an operator has made through etcd's API, each with a role for its own prefix. */
import type { UserChange } from '#model/users/userChanges.ts';
import type { EtcdAuth } from '../../../../agent/clients/etcd/etcdAuth.ts';
import { onPrefix } from './authModel.ts';

export const nameTenant = (index: number) => `tenant-of-the-platform-${index}`;

export async function addTenants(etcd: EtcdAuth, count: number): Promise<void> {
  for (let index = 0; index < count; index++) {
    const user = nameTenant(index);
    const role = `role-of-${user}`;
    const changes: readonly UserChange[] = [
      { verb: 'addRole', role },
      { verb: 'grantPermission', role, permission: onPrefix('READWRITE', `/${user}/`) },
      { verb: 'addUser', user },
      { verb: 'grantRole', user, role },
    ];
    for (const change of changes) await etcd.change(change, new Map());
  }
}
