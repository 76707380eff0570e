/**
 * Lets a scenario begin at the same second of a minute, however long its deployment takes. The agents' duties run at
 * multiples of their periods, so another second would change which of them comes first.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import type { LocalAws } from '../../../../infra/local/aws/localAws.ts';
import type { TestClusterOptions } from '../../../cluster/support/cluster.ts';

/** Waits until the virtual time is a multiple of the period, plus the offset. */
function sleepUntilNext(periodMs: number, offsetMs = 0): Promise<void> {
  return sleep(periodMs - ((performance.now() + periodMs - offsetMs) % periodMs));
}

/** Waits for a moment at which no duty is due, soon after the one that makes the first backup. */
export const awaitFixedStart = (): Promise<void> => sleepUntilNext(10_000, 1_750);

/** Returns options with which the instances of a deployment boot, and its first execution starts, at a full minute. */
export function deployAtFixedTimes(options: TestClusterOptions): TestClusterOptions {
  let deployment: { fullMinute?: Promise<void> } | null = null;

  async function awaitFullMinute(): Promise<void> {
    if (deployment === null) return;
    deployment.fullMinute ??= sleepUntilNext(60_000);
    await deployment.fullMinute;
  }

  function holdDeployments(localAws: LocalAws): void {
    const { deploy, services } = localAws;
    const { invoke } = services.lambda;
    services.lambda.invoke = async (name, event) => {
      const { RequestType, ResourceType } = event as Readonly<Record<string, unknown>>;
      if (RequestType === 'Create' && ResourceType === 'Custom::FirstBootstrap') await awaitFullMinute();
      return invoke(name, event);
    };
    localAws.deploy = async (...given) => {
      deployment = {};
      try {
        const outputs = await deploy(...given);
        await deployment.fullMinute;
        await sleepUntilNext(1_000, 900);
        return outputs;
      } finally {
        deployment = null;
      }
    };
  }

  return {
    ...options,
    opened(localAws) {
      holdDeployments(localAws);
      return options.opened?.(localAws);
    },
    beforeBoot: (instance, root) => awaitFullMinute().then(() => options.beforeBoot?.(instance, root)),
  };
}
