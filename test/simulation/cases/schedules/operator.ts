/** An operator who completes an operation with the repairs of the runbook, and ends each halt as `status` advises. */

import { setTimeout as sleep } from 'node:timers/promises';
import { paginateListExecutions } from '@aws-sdk/client-sfn';
import { hasReached } from '#model/record/adoption.ts';
import { listed } from '../../../../tasks/aws/pages.ts';
import { lockOf } from '../../../cluster/support/record.ts';
import { followAdvice } from './advice.ts';
import { sleepUntilFullStrength, watchHaltedHop } from './autoScaling.ts';
import { adoptionOf, afterRollback, repairOldCluster } from './oldCluster.ts';
import type { Scenario, Stage } from './scenario.ts';
import { scenarios } from './scenarios.ts';
import { hostsOf, type Scene } from './scene.ts';
import { converged, execute, failureOf } from './waits.ts';

type Operation = Pick<Scenario, 'machine' | 'request' | 'reached'>;

/** Attempts without a new fault, after which the runbook counts as insufficient. */
const attempts = 3;

/** Returns the ARNs of the running executions that operators have started. */
export async function running({ cluster: { states, outputs } }: Scene): Promise<readonly string[]> {
  const arns = new Set(Object.values(scenarios).flatMap(({ machine }) => outputs[`${machine}Arn`] ?? []));
  const lists = await Promise.all(
    [...arns].map((stateMachineArn) =>
      listed(
        paginateListExecutions({ client: states }, { stateMachineArn, statusFilter: 'RUNNING' }),
        (page) => page.executions,
      ),
    ),
  );
  return lists.flat().map(({ executionArn = '' }) => executionArn);
}

/** Waits until all faults and executions have ended. */
export async function calm(scene: Scene): Promise<void> {
  for (let arns = await running(scene); arns.length + scene.lasting.size > 0; arns = await running(scene))
    await Promise.all([...scene.lasting, ...arns.map((arn) => failureOf(scene, arn))]);
}

/**
 * Resumes or abandons what has halted, and starts the operation again until it has its result.
 * @param failed as `failureOf`, for the first execution
 * @param first ids of the first instances
 * @throws Error if that does not help although no further fault occurs
 */
export async function complete(stage: Stage, scenario: Operation, failed: string | null, first: readonly string[]) {
  const { scene } = stage;
  for (let [failure, left, faults] = [failed, attempts, 0]; ; left--) {
    await calm(scene);
    await sleepUntilFullStrength(scene);
    await watchHaltedHop(scene);
    if (faults !== scene.faults) [left, faults] = [attempts, scene.faults];
    const seen = await situationOf(scene, scenario, failure);
    if (seen.holder === undefined && seen.exists) {
      const members = await converged(scene);
      if (scenario.reached?.(members, first, scene.cluster) ?? (failure === null || seen.isRecovered)) return;
    }
    if (left < 0) throw new Error(`the runbook does not complete the operation: ${failure ?? 'it has no result'}`);
    failure = await tryAgain(stage, scenario, seen, left);
  }
}

type Situation = Awaited<ReturnType<typeof situationOf>>;

/** `exists`: whether there is the cluster that the operation works on or creates. */
async function situationOf(scene: Scene, { machine }: Operation, failure: string | null) {
  const { holder, purpose } = (await lockOf(scene.cluster)) ?? {};
  const recovers = machine === 'RecoverCluster';
  const isRecovered = recovers && scene.serving !== scene.clusters[0];
  const adoption = machine === 'AdoptCluster' ? await adoptionOf(scene) : undefined;
  const isCreated =
    adoption === undefined ? machine !== 'ClusterBootstrap' || failure === null : hasReached(adoption, 'adopted');
  return { failure, holder, purpose, adoption, isRecovered, exists: recovers ? isRecovered : isCreated };
}

/**
 * Repairs what the runbook names, and runs one more execution.
 * @param left number of attempts that are left
 * @returns as `failureOf`
 */
async function tryAgain(stage: Stage, scenario: Operation, seen: Situation, left: number): Promise<string | null> {
  const { scene } = stage;
  const { machine, request } = scenario;
  if (!seen.exists) await terminateWithoutDisk(scene, seen.failure ?? '');
  if (seen.adoption !== undefined) await repairOldCluster(scene);
  await sleep((attempts - left) * 15_000);
  if (seen.holder === undefined) return execute(scene, machine, afterRollback(seen.adoption) ?? request);
  // Only a later execution with the request shows the result.
  if (await followAdvice(scene)) return 'it had halted';
  throw new Error(`status names no way out of the halted ${seen.purpose}`);
}

/** docs/runbook.md#bootstrap-failed */
async function terminateWithoutDisk(scene: Scene, failure: string): Promise<void> {
  const [, instanceId] = /(i-[0-9a-f]+) was started before, on a disk that no longer exists/.exec(failure) ?? [];
  const host = hostsOf(scene).find((one) => one.instanceId === instanceId);
  if (host === undefined) return;
  scene.watch.say('OPERATOR', `terminates ${host.instanceId}`);
  await host.region.services.ec2.lose(host.instanceId);
}
