/** Waits for executions and for the cluster, in virtual time. */
import { setTimeout as sleep } from 'node:timers/promises';
import { DescribeExecutionCommand } from '@aws-sdk/client-sfn';
import { regionOfZone } from '#model/rules/regions.ts';
import type { Description } from '../../../../agent/protocol.ts';
import { starterOf } from '../../../cluster/support/executions.ts';
import { hostsOf, type Scene } from './scene.ts';

/** The longest wait of the product is a lifecycle hook of 15 minutes. */
const usualMs = 20 * 60_000;

/** Waits until `problem` returns null. Throws an error with the last problem after `longestMs`. */
export async function until(problem: () => Promise<string | null>, longestMs = usualMs): Promise<void> {
  for (const beganAtMs = Date.now(); ; await sleep(1_000 + (Date.now() - beganAtMs) / 20)) {
    const found = await problem();
    if (found === null) return;
    if (Date.now() > beganAtMs + longestMs) throw new Error(`after ${longestMs / 60_000} minutes, ${found}`);
  }
}

/** Waits for the end of an execution. Returns why it did not succeed; null if it did. */
export async function failureOf(scene: Scene, executionArn: string): Promise<string | null> {
  const { cluster, watch, successes, recoveries } = scene;
  for (;;) {
    const {
      status,
      error = '',
      cause = '',
      output = '',
      input = '',
      startDate,
    } = await cluster.states.send(new DescribeExecutionCommand({ executionArn }));
    if (status !== 'RUNNING') {
      watch.say('OPERATOR', `sees ${status} ${output || `${error}: ${cause}`}`);
      if (cause.includes('Details: Step failed') && scene.faults === 0)
        watch.violated(`the explanation of a nested execution was not read: ${cause}`);
      if (status !== 'SUCCEEDED') return `${status} ${error} ${cause}`;
      const machine = executionArn.split(':').at(-2)?.split('-').at(-1) ?? '';
      const isDryRun = input.includes('"dryRun":true');
      successes.add({ machine, isDryRun, startedAtMs: Number(startDate), seenAtMs: Date.now() });
      if (machine === 'RecoverCluster' && !isDryRun) recoveries.set(executionArn, JSON.parse(output));
      return null;
    }
    await sleep(1_000);
  }
}

/**
 * Runs an execution.
 * @returns as `failureOf`
 */
export async function execute(scene: Scene, machine: string, input: object): Promise<string | null> {
  scene.watch.say('OPERATOR', `starts ${machine}`, input);
  return failureOf(scene, await starterOf(machine)(scene.cluster, input));
}

/** Waits until every instance is a healthy voter that lists exactly the instances. */
export async function converged(scene: Scene): Promise<readonly Description[]> {
  let statuses: readonly Description[] = [];
  await until(async () => {
    const members = (await scene.cluster.members()).filter(
      ({ status }) => regionOfZone(status?.zone ?? '') !== scene.darkRegion,
    );
    statuses = members.flatMap(({ status }) => status ?? []);
    const names = members
      .map(({ instanceId }) => instanceId)
      .sort()
      .join();
    const problems = members.flatMap(({ instanceId, status }) => {
      const listed = status?.member?.members.map(({ name, isLearner }) => (isLearner ? 'a learner' : name)).sort();
      if (status?.health.verdict === 'healthy') return listed?.join() === names ? [] : `${instanceId} lists ${listed}`;
      return `${instanceId} is ${status?.phase} (${status?.reason ?? status?.health.reasons})`;
    });
    if (hostsOf(scene).some((host) => host.targetLifecycleState === 'Terminated')) problems.push('an instance leaves');
    if (members.length < scene.size) problems.push(`there are ${members.length} instances`);
    return problems.join('; ') || null;
  });
  return statuses;
}
