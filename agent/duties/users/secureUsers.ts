/** Turns auth on in restored data, before that serves a client. */
import { identifyLastRestore } from '#model/users/distrust.ts';
import type { EtcdAuth } from '../../clients/etcd/etcdAuth.ts';
import { createAuthWriter, type UserSettings, type UsersContext } from './authWriter.ts';
import { readGatewayPasswords } from './gatewayPasswords.ts';
import { createUserCheck } from './userCheck.ts';

const secretsWaitMs = 10_000;

/**
 * Makes the users of restored data match the settings and the record, and turns auth on. No client may reach this etcd,
 * and `etcd` must call it as the agents' user. It can be repeated, also with a new copy of the data.
 * @throws Error unless auth is on and the users match. A secret that cannot be read is no reason
 */
export async function secureRestoredUsers(
  context: UsersContext,
  etcd: EtcdAuth,
  settings: UserSettings,
): Promise<void> {
  const { record } = context;
  const writer = createAuthWriter(context, etcd, settings, await record.readAuth());
  const restore = identifyLastRestore(await record.readDormant());
  // The users of another cluster, or of a time that the record does not know.
  if (restore !== undefined && writer.state().noted === undefined)
    await writer.save({ ...writer.state(), distrust: 'wasOff' });
  const { passwords } = await readGatewayPasswords(context, settings.users ?? {}, secretsWaitMs);
  const check = createUserCheck({ context, etcd, writer, settings, passwords, restore, memory: {} });
  if (!(await etcd.status()).enabled) {
    await check.prepare();
    await writer.switchAuth(true);
  }
  if (!(await check.match()).enabled) throw new Error('auth is off in the restored data');
}
