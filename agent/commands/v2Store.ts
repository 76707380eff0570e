/**
 * Checks and deletes keys of the v2 API. etcd 3.6 does not start if the v2 store or the log still contains client data.
 */

import { execFile } from 'node:child_process';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import { Fault } from '#model/reports/faults.ts';
import { selectFirstNames, summarizeNames } from '#model/reports/shortTexts.ts';
import { toAmend } from '#model/reports/wayOut.ts';
import { compareVersions } from '#model/versions/versions.ts';
import { hiddenKeysInSnapshot, v2KeysInSnapshot } from '#storage/snap/v2Store.ts';
import { connectToRunningEtcd } from '../clients/etcd/currentClient.ts';
import { awaitAll } from '../host/awaitAll.ts';
import { describeError } from '../host/errors.ts';
import { findInstalled } from '../host/releases.ts';
import type { Commands } from '../protocol.ts';
import { type CommandContext, requireLock } from './commandContext.ts';

const run = promisify(execFile);

const longestCheckMs = 120_000;
/** The check can read a record that etcd is writing, so it is retried. */
const tries = 3;
const pauseMs = 1_000;
const mostNames = 20;

/**
 * Runs `etcdutl check v2store` (3.5.32 and later) on the newest snapshot and the log after it.
 * @throws Fault `V2StoreNotEmpty` with the remaining keys; `ReleaseUnavailable` if the release has no etcdutl
 */
export async function checkV2Store(context: CommandContext): Promise<Commands['checkV2Store']['result']> {
  const { identity, layout, disk } = context;
  const version = disk.member()?.version;
  if (version === undefined) throw new Fault('CommandFailed', `${identity.instanceId} is not a member`);
  // etcd 3.6 starts only without v2 keys, and its etcdutl no longer has this check.
  if (compareVersions(version, '3.6.0') >= 0) return { member: identity.instanceId };
  await context.install(version);
  const etcdutl = findInstalled(layout.releases).tool(version, 'etcdutl');
  if (etcdutl === null)
    throw new Fault(
      'ReleaseUnavailable',
      `the tarball of etcd ${version} that ${identity.instanceId} has installed does not contain etcdutl, which the check for keys of the v2 API needs. Upload the official one to the bucket, and replace the instance, which keeps what it has installed`,
    );
  let output = '';
  for (let attempt = 0; attempt < tries; attempt++) {
    if (attempt > 0) await sleep(pauseMs);
    const found = await run(etcdutl, ['check', 'v2store', `--data-dir=${layout.dataDir}`], {
      timeout: longestCheckMs,
    }).then(
      () => null,
      (error: { stderr?: string; message: string }) => (error.stderr || describeError(error)).trim(),
    );
    if (found === null) return { member: identity.instanceId };
    output = found;
    if (found.includes('custom')) break;
  }
  const names = selectFirstNames(v2KeysInSnapshot(layout.dataDir, mostNames));
  const which =
    names.length === 0 ? 'etcd does not report which keys' : `keys of the v2 API are left: ${summarizeNames(names)}`;
  throw new Fault(
    'V2StoreNotEmpty',
    `${identity.instanceId} cannot be upgraded to etcd 3.6: ${which} (etcdutl: ${output.split('\n').at(-1)?.slice(0, 300)}). Move what is still needed to the v3 API`,
    { ways: [toAmend('delete the v2 keys after that', { v2Keys: 'delete' })] },
  );
}

/** Hidden keys with known names: health checks and locks of this product and of its predecessor. */
const hiddenKeys = ['/_etcd-appliance', '/_self_maintenance_lock'];
/** One call lists or deletes a whole folder. */
const largeFolderMs = 60_000;
/** Deletions at the same time share a sync of the log. */
const deletionsAtOnce = 64;

/**
 * Deletes every key of the v2 store through this member: the listed ones, and hidden ones that are known or in its
 * newest snapshot. Idempotent.
 * @throws Fault `CommandFailed` if this member does not serve the v2 API
 */
export async function deleteV2Keys(context: CommandContext): Promise<Commands['deleteV2Keys']['result']> {
  const { identity, layout, record, log } = context;
  await requireLock(context);
  const { client } = await connectToRunningEtcd(identity.address, largeFolderMs);
  const keys = await client.v2Keys();
  if (keys === null)
    throw new Fault(
      'CommandFailed',
      `etcd on ${identity.instanceId} does not serve the v2 API, so its keys were not deleted. Change no flag: a resumed upgrade plans again`,
    );
  const all = [...new Set([...keys, ...hiddenKeys, ...hiddenKeysInSnapshot(layout.dataDir)])];
  for (let at = 0; at < all.length; at += deletionsAtOnce)
    await awaitAll(all.slice(at, at + deletionsAtOnce).map((key) => client.deleteV2Key(key)));
  const deleted = selectFirstNames(all);
  log('v2 keys deleted', { count: all.length, deleted });
  await record.audit({
    what: `${all.length} keys of the v2 store deleted recursively`,
    why: 'requested by the upgrade',
    before: deleted,
    after: [],
  });
  return { deleted };
}
