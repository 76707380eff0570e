/** Reads etcd's users and roles from its database file. Its API takes an entry of the log for each of them. */

import { root } from '#model/users/declaredUsers.ts';
import type { EtcdUsers } from '#model/users/userChanges.ts';
import { withDefaults } from '../../clients/etcd/etcdAuth.ts';
import { permission } from '../../clients/etcd/etcdMethods.ts';
import { readBucketValues } from '../bbolt/database.ts';
import { Role, User } from '../protobuf/messages.ts';
import { decode, repeatedIn } from '../protobuf/wire.ts';

/**
 * Returns what `readAllUsers` of the API returns, as of a revision of the auth store. No client may change users meanwhile.
 * @returns null if the file has another revision, because etcd has not written the last change yet
 * @throws like `readBucketValues`
 */
export function readStoredUsers(database: string, revision: string): EtcdUsers | null {
  const stored = readBucketValues(database, 'auth').find(({ key }) => String(key) === 'authRevision');
  if (String(stored?.value.readBigUInt64BE()) !== revision) return null;
  const rolesOf = readUsers(database);
  const permissionsOf = new Map(
    readBucketValues(database, 'authRoles').map(({ key, value }) => [
      String(key),
      repeatedIn(value, Role.keyPermission).map((one) => withDefaults(decode(permission, one))),
    ]),
  );
  const roles = [...permissionsOf.keys()];
  permissionsOf.delete(root);
  return { users: [...rolesOf.keys()], roles, rolesOf, permissionsOf };
}

/** Returns the roles of each user, by name. Throws like `readBucketValues`. */
export function readUsers(database: string): ReadonlyMap<string, readonly string[]> {
  return new Map(
    readBucketValues(database, 'authUsers').map(({ key, value }) => [
      String(key),
      repeatedIn(value, User.roles).map(String),
    ]),
  );
}
