/** An operator who ends a halt with the inputs that `status` prints, and knows nothing else. */

import { setTimeout as sleep } from 'node:timers/promises';
import { formatFinding } from '#model/reports/findings.ts';
import { problemsOf } from '../../../../infra/cli/status/problems/findProblems.ts';
import { describeHalt } from '../../../../infra/cli/status/problems/haltedOperation.ts';
import { isUnlock } from '../../../../tasks/advice/decide/wayOut.ts';
import { type AdvisedStart, listAdvisedStarts } from '../../../cluster/support/advisedStarts.ts';
import { readStatusHere } from '../../../cluster/support/console.ts';
import { clearLock, itemOf, lockOf } from '../../../cluster/support/record.ts';
import type { Scene } from './scene.ts';
import { restarting } from './storySteps.ts';
import { execute } from './waits.ts';

/** The guarantee for the successor of a lost instance. */
const patienceMs = 600_000;
const pollMs = 15_000;

interface Advice {
  readonly starts: readonly AdvisedStart[];
  readonly offersUnlock: boolean;
}

/** Returns the advice once the members are repaired, or at once if it does not wait for that. */
async function readAdvice({ cluster }: Scene): Promise<Advice> {
  for (const untilMs = Date.now() + patienceMs; ; await sleep(pollMs)) {
    const facts = await readStatusHere(cluster);
    const { holder, purpose } = facts.lock ?? {};
    const halt = problemsOf(facts).find(
      ({ heading }) => holder !== undefined && heading === describeHalt(facts).heading,
    );
    const starts = listAdvisedStarts(formatFinding(halt ?? ''));
    const offersUnlock = halt?.ways?.some(isUnlock) ?? false;
    // An instance that the lock keeps from joining, such as one that measures, waits for the operator.
    const instances = facts.group.instances.filter(({ agent }) => agent?.code !== 'lockHeld');
    const desired = facts.group.desired - (facts.group.instances.length - instances.length);
    const isRepaired =
      instances.length === desired &&
      instances.every(({ agent }) => agent?.health.verdict === 'healthy' && agent.member?.members.length === desired);
    const action = starts[0]?.input.action;
    const curesCrash = action === 'rollBack' && instances.some(({ agent }) => agent?.phase === 'crashLooping');
    const createsMembers = purpose === 'RecoverCluster' || purpose === 'AdoptCluster';
    const waits = starts.length > 0 && !createsMembers && action !== 'abandon' && !curesCrash;
    if (isRepaired || !waits || Date.now() > untilMs) return { starts, offersUnlock };
  }
}

/**
 * Takes the first advice, after a dry run of every other. Returns whether `status` has named a way out.
 * @throws Error if one of them fails without a new fault, or the lock stays held
 */
export async function followAdvice(scene: Scene): Promise<boolean> {
  const { faults } = scene;
  const { starts, offersUnlock } = await readAdvice(scene);
  const [first, ...others] = starts;
  if (first !== undefined) await startAsAdvised(scene, faults, first, others);
  else if (offersUnlock) await unlock(scene);
  else return false;
  scene.watch.count('advice followed');
  if (faults === scene.faults && (await lockOf(scene.cluster))?.holder !== undefined)
    throw new Error(`the lock is still held after the advice ${JSON.stringify(first ?? 'unlock')}`);
  return true;
}

async function unlock({ cluster, watch }: Scene): Promise<void> {
  watch.say('OPERATOR', 'frees the lock');
  await clearLock(cluster);
}

/** @param faults how many had occurred before the advice was read */
async function startAsAdvised(
  scene: Scene,
  faults: number,
  first: AdvisedStart,
  others: readonly AdvisedStart[],
): Promise<void> {
  const run = async ({ machine, input }: AdvisedStart, more: object = {}): Promise<void> => {
    if (faults !== scene.faults) return;
    const failure = await execute(scene, machine, { ...input, ...more });
    if (failure !== null && faults === scene.faults)
      throw new Error(`status advises ${machine} with ${JSON.stringify(input)}, which ends with ${failure}`);
  };
  // The plan of a recovery tries its restore, which the model lacks for etcd 2.
  const canRestore = !(await itemOf(scene.cluster, 'bootstrap'))?.etcdVersion.startsWith('2.');
  for (const other of others) if (canRestore || other.machine !== 'RecoverCluster') await run(other, { dryRun: true });
  await run(first);
  // The advice for a recovery leads to its plan, which the operator then confirms.
  if (first.input.dryRun) {
    const confirmation = 'to' in first.input && { confirm: scene.cluster.outputs.ClusterName };
    await restarting(scene, () => run(first, { dryRun: false, ...confirmation }));
  }
}
