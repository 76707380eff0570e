/** Makes etcd's users those of the settings, and enables auth if they ask for it. */
import type { ClusterSettings } from '#model/record/clusterSettings.ts';
import type { Problem } from '#model/reports/problems.ts';
import { listDifferenceProblems, listSuspensionProblems } from '#model/users/differences.ts';
import { identifyLastRestore } from '#model/users/distrust.ts';
import { listObstaclesToAuth, listUnusedPasswords, toNotAppliedProblem } from '#model/users/userProblems.ts';
import type { AuthStatus } from '../../clients/etcd/etcdAuth.ts';
import { describeError } from '../../host/errors.ts';
import { readPauseReason } from '../runtime/view/operationLock.ts';
import { readGatewayPasswords } from './gatewayPasswords.ts';
import { type CheckParts, createUserCheck, type UserCheck } from './userCheck.ts';

export interface SettingsParts extends Pick<CheckParts, 'context' | 'etcd' | 'writer' | 'access' | 'memory'> {
  readonly settings: ClusterSettings;
}

export interface Applied {
  readonly problems: readonly Problem[];
  /** At the last read. */
  readonly status: AuthStatus;
}

/** With auth on, etcd rejects a write that it received before the last change of a user, and applies after it. */
const settleMs = 1_000;
/** Less than a round, so that the next one sees in time whether auth is off. */
const secretsWaitMs = 4_000;
/** While auth is off and must be on. With the round of 5 s and `settleMs`, it is on again within 10 s. */
const urgent = { secretsWaitMs: 1_000, prepareMs: 1_500 };
const turnedOff = 'a client has turned auth off again';

/** For a cluster in which auth need not be on yet. If the setting is true, auth waits until no client is locked out. */
export async function applyAndWait(parts: SettingsParts): Promise<Applied> {
  const { check, toResult } = await beginCheck(parts, secretsWaitMs);
  const before = await check.match();
  if (parts.settings.auth !== true || before.enabled) return toResult(before, []);
  const waits = await enableFirst(parts, check);
  const after = await check.match();
  if (waits.length === 0 && !after.enabled) throw new Error(turnedOff);
  return toResult(after, waits);
}

/**
 * For a cluster in which auth waits for no client.
 * @param readObstacle returns `whyAuthMustStayOff`
 */
export async function applyAndEnable(
  parts: SettingsParts,
  readObstacle: () => Promise<string | null>,
): Promise<Applied> {
  const { etcd, writer } = parts;
  const { enabled } = await etcd.status();
  // In a new cluster without a note, it was not the operator who enabled auth.
  if (!enabled || writer.token() === 0)
    await writer.save({ ...writer.state(), distrust: 'wasOff', accepted: undefined });
  const { check, toResult } = await beginCheck(parts, enabled ? secretsWaitMs : urgent.secretsWaitMs);
  const obstacle = enabled ? null : await enableAgain(parts, check, readObstacle);
  const after = await check.match();
  if (obstacle === null && !after.enabled) throw new Error(turnedOff);
  return toResult(after, after.enabled ? [] : [toNotAppliedProblem(`auth is off, because ${obstacle}`)]);
}

async function beginCheck(parts: SettingsParts, waitMs: number) {
  const { context, settings, writer } = parts;
  const [{ passwords, unread }, dormant] = await Promise.all([
    readGatewayPasswords(context, settings.users ?? {}, waitMs),
    context.record.read('dormant'),
  ]);
  function toResult(reading: Awaited<ReturnType<UserCheck['match']>>, ofAuth: readonly Problem[]): Applied {
    const { facts, enabled, revision } = reading;
    const differences = settings.auth === true ? listDifferenceProblems(writer.state()) : [];
    return {
      problems: [
        ...unread,
        ...listUnusedPasswords(facts),
        ...ofAuth,
        ...listSuspensionProblems(writer.state()),
        ...differences,
      ],
      status: { enabled, revision },
    };
  }
  return { check: createUserCheck({ ...parts, passwords, restore: identifyLastRestore(dormant) }), toResult };
}

/** Returns why auth stays off; null if it was enabled. What is not undone in time is undone with auth on. */
async function enableAgain(
  { context: { clock, log }, writer }: SettingsParts,
  check: UserCheck,
  readObstacle: () => Promise<string | null>,
): Promise<string | null> {
  const obstacle = await readObstacle();
  if (obstacle !== null) return obstacle;
  await check
    .prepare(clock.monotonicMs() + urgent.prepareMs)
    .catch((error: Error) => log('auth is enabled before the users match', { error: describeError(error) }, 'warn'));
  await clock.sleep(settleMs);
  const since = await readObstacle();
  if (since !== null) return since;
  await check.ensureAdministrators();
  await writer.switchAuth(true);
  return null;
}

/** Returns what auth waits for; empty if it was enabled. */
async function enableFirst(
  { context: { record, clock }, writer, settings }: SettingsParts,
  check: UserCheck,
): Promise<readonly Problem[]> {
  const ofSettings = { deployedAt: settings.writtenAt, trustsOldAuthority: settings.adopt?.secretArn !== undefined };
  const readWaits = async () => {
    const { facts } = await check.match();
    const clients = await record.readCertifiedClients();
    return listObstaclesToAuth({
      ...facts,
      ...ofSettings,
      clients,
      paused: await readPauseReason('switchAuth', record),
    });
  };
  const waits = await readWaits();
  if (waits.length > 0) return waits;
  await check.prepare();
  await clock.sleep(settleMs);
  const since = await readWaits();
  if (since.length > 0) return since;
  // Before the switch: after a crash between the two, auth must not wait again.
  await writer.save({ ...writer.state(), hasBeenOn: true });
  await check.ensureAdministrators();
  await writer.switchAuth(true);
  return [];
}
