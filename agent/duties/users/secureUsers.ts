/** Turns auth on in restored data, before that serves a client. */
import type { DormantRecord } from '#model/record/dormant.ts';
import { listEntries } from '#model/users/authEntries.ts';
import { identifyLastRestore } from '#model/users/distrust.ts';
import type { UserSettings } from '#model/users/openAccess.ts';
import { listWithdrawnRights, planSuspension, withSuspended } from '#model/users/suspension.ts';
import type { EtcdAuth } from '../../clients/etcd/etcdAuth.ts';
import { openAccessWriter } from './accessWriter.ts';
import { type AuthWriter, createAuthWriter, type UsersContext } from './authWriter.ts';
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
  const [dormant, access] = await Promise.all([record.read('dormant'), openAccessWriter(context, settings)]);
  const restore = identifyLastRestore(dormant);
  // The users of another cluster, or of a time that the record does not know.
  if (restore !== undefined && writer.state().noted === undefined)
    await writer.save({ ...writer.state(), distrust: 'wasOff' });
  await suspendWithdrawnRights(etcd, writer, settings, dormant);
  const { passwords } = await readGatewayPasswords(context, settings.users ?? {}, secretsWaitMs);
  const check = createUserCheck({ context, etcd, writer, access, settings, passwords, restore, memory: {} });
  if (!(await etcd.status()).enabled) {
    await check.prepare();
    await check.ensureAdministrators();
    await writer.switchAuth(true);
  }
  if (!(await check.match()).enabled) throw new Error('auth is off in the restored data');
  await access.completeUnserved();
}

async function suspendWithdrawnRights(
  etcd: EtcdAuth,
  writer: AuthWriter,
  settings: UserSettings,
  dormant: DormantRecord | null,
): Promise<void> {
  const { noted } = writer.state();
  if (noted === undefined) return;
  // The newest data can have rights that the agents had no time to note.
  const isEarlier = dormant?.data.raisesRevisionsTo !== undefined;
  if (!isEarlier && Number((await etcd.status()).revision) >= Number(noted.revision)) return;
  const rights = listWithdrawnRights(listEntries(await etcd.readAllUsers()), writer.state(), settings);
  if (rights.length === 0) return;
  await writer.save({
    ...writer.state(),
    noted: withSuspended(noted, rights),
    distrust: 'wasOff',
    accepted: undefined,
  });
  for (const change of planSuspension(rights, noted)) await writer.change(change, new Map());
}
