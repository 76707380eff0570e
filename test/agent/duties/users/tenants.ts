/** Many users that an operator has made through etcd's API, each with a role for its own prefix. */
import type { UserChange } from '#model/users/userChanges.ts';
import type { EtcdAuth } from '../../../../agent/clients/etcd/etcdAuth.ts';
import { onPrefix } from './authModel.ts';

export const nameTenant = (index: number) => `tenant-of-the-platform-${index}`;

export async function addTenants(etcd: EtcdAuth, count: number): Promise<void> {
  const tenants = Array.from({ length: count }, (_, index) => ({
    user: nameTenant(index),
    role: `role-of-${nameTenant(index)}`,
  }));
  // The grants come last, since each one makes all later changes slower.
  const changes = [
    ...tenants.flatMap(({ user, role }): UserChange[] => [
      { verb: 'addRole', role },
      { verb: 'grantPermission', role, permission: onPrefix('READWRITE', `/${user}/`) },
    ]),
    ...tenants.map(({ user }): UserChange => ({ verb: 'addUser', user })),
    ...tenants.map((tenant): UserChange => ({ verb: 'grantRole', ...tenant })),
  ];
  for (const change of changes) await etcd.change(change, new Map());
}
