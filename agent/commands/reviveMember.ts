/**
 * Rolls back a member whose etcd exits repeatedly. A step of `upgradeMember` needs all other members to be healthy, so
 * two such members would wait for each other.
 */

import { toStart, withStart } from '#model/process/arguments.ts';
import { Fault } from '#model/reports/faults.ts';
import { stepTimeoutMs } from '#model/rules/deadlines.ts';
import { whyNoWayBack } from '#model/versions/hops.ts';
import { dataSize } from '#storage/dataDir.ts';
import { judge } from '../duties/runtime/view/observe.ts';
import { poll } from '../host/poll.ts';
import type { Commands } from '../protocol.ts';
import type { CommandContext } from './commandContext.ts';
import { installRelease } from './installRelease.ts';
import { swapWhenSafe } from './restoreRelease.ts';

const pollMs = 500;

/** @throws Fault `MemberNotUpgraded` if it does not become healthy; `UpgradeNotPossible`; `StaleToken`; `ReleaseUnavailable` */
export async function reviveMember(
  { version, timeoutMs }: Commands['reviveMember']['input'],
  context: CommandContext,
): Promise<Commands['reviveMember']['result']> {
  const { disk, identity, layout, supervisor, transport } = context;
  await installRelease({ version }, context);
  const runs = disk.member();
  if (runs === null) throw new Fault('CommandFailed', `${identity.instanceId} is not a member`);
  if (runs.version !== version) {
    // A member that runs again takes its usual step, with a drain.
    if (!supervisor.crashLooping && !supervisor.keepsFailing) return { version };
    const closed = whyNoWayBack(runs.version, version);
    if (closed !== null) throw new Fault('UpgradeNotPossible', closed);
    await swapWhenSafe(runs, withStart(runs, { ...toStart(runs), version }, transport.files), context, {
      mayLackQuorum: true,
    });
  }
  const toFault = (why: string): Fault =>
    new Fault('MemberNotUpgraded', `${identity.instanceId} did not become healthy with etcd ${version}: ${why}`);
  const checkHealth = async (): Promise<string | null> => {
    if (supervisor.crashLooping) throw toFault('it exits repeatedly');
    const health = judge(await context.observe(), { version });
    return health.verdict === 'healthy' ? null : health.reasons.join('; ');
  };
  await poll({ everyMs: pollMs, withinMs: stepTimeoutMs(timeoutMs, dataSize(layout.dataDir)) }, checkHealth, toFault);
  return { version };
}
