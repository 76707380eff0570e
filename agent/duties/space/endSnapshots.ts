/**
 * Restarts this member to end a snapshot stream that fills its database. etcd has no call that ends a stream, and a
 * defragmentation of the running member would wait for it, and block all requests meanwhile (backend: defrag).
 */
import { getDefragmentationTimeoutMs, whyNoSpaceToDefragment } from '#model/data/fragmentation.ts';
import { type SizeFinding, withoutHeldPages } from '#model/data/oversize.ts';
import { defragmentationArguments } from '#model/process/flags.ts';
import type { StopPurpose } from '#model/rules/stopping.ts';
import type { Draining } from '../dns/drain.ts';
import type { AgentContext } from '../runtime/context.ts';
import { readFreeSpace } from '../runtime/view/freeSpace.ts';
import type { Observation } from '../runtime/view/observe.ts';
import { readPauseReason } from '../runtime/view/operationLock.ts';
import { decideRestartStep, restartAndUndrain, waitBecause } from '../stopping/restartForDuty.ts';
import type { Restart, RestartContext } from '../stopping/restartMember.ts';

/** Returns why the member was not restarted; null if it was. */
export async function endSnapshots(
  { text: why, oversize }: SizeFinding,
  { database: reported, status }: Observation,
  context: AgentContext & Draining & Pick<RestartContext, 'uptimeSeconds'>,
): Promise<string | null> {
  const { identity, record, readClusterView, observe, supervisor, tuning, clock } = context;
  const { instanceId } = identity;
  const database = reported && withoutHeldPages(reported, oversize);
  const purpose: StopPurpose = status.alarms.includes('NOSPACE') ? 'snapshotStreamWithoutSpace' : 'snapshotStream';
  const progress = { handedOver: false, drained: false };

  const next: Restart['next'] = async () => {
    const view = await readClusterView();
    const reason = tuning.isTrying()
      ? 'this member tries new flags'
      : await readPauseReason('freeSpace', record, clock.awsMs());
    if (reason !== null) return { view, step: waitBecause(reason) };
    return { view, step: decideRestartStep(purpose, view, { instanceId, handedOver: progress.handedOver }) };
  };

  async function restart(): Promise<void> {
    // Also without a defragmentation, the file stops growing.
    const lack = whyNoSpaceToDefragment(instanceId, database, (await readFreeSpace(context, instanceId))?.bytes);
    const flags = lack === null && supervisor.version !== null ? defragmentationArguments(supervisor.version) : [];
    await tuning.onceWith(flags, () => supervisor.restart(purpose));
    await record.audit({ what: `etcd on ${instanceId} restarted`, why, before: reported });
  }

  const plan = { purpose: `restart ${instanceId}`, why, next, restart, observe };
  return restartAndUndrain({ ...plan, extraMs: getDefragmentationTimeoutMs(database) }, progress, context);
}
