/** What happens to a cluster in three regions before an operation. */

import { setTimeout as sleep } from 'node:timers/promises';
import { runAws } from '../../../cluster/support/console.ts';
import { hasFullStrength, regionFaultNames, regionFaults } from './regionFaults.ts';
import type { Story } from './scenario.ts';
import { hostsOf, type Scene } from './scene.ts';
import { occasion, restarting } from './storySteps.ts';
import { until } from './waits.ts';

/** Each outage occurs once, in the order of the seed. They share one cluster, whose creation takes much of the CPU time. */
export const eachOutageInTurn: Story = async (stage) => {
  const { scene, random } = stage;
  for (let left = regionFaultNames; left.length > 0;) {
    const name = random.pick(left);
    left = left.filter((other) => other !== name);
    await until(async () => (hasFullStrength(scene) ? null : 'the cluster is not at full strength'));
    await regionFaults[name](occasion(stage, name, random.between(1_000, 15_000)));
  }
};

async function setEachCapacity({ cluster, watch }: Scene, size: number): Promise<void> {
  watch.say('OPERATOR', `sets the capacity of each region to ${size}`);
  const options = `--auto-scaling-group-name ${cluster.outputs.GroupName} --min-size ${size} --desired-capacity ${size}`;
  for (const region of cluster.localAws.links.regions())
    await runAws(cluster, `autoscaling update-auto-scaling-group ${options} --region ${region}`);
}

/** The last member of 1 + 1 + 1 stores the data, with which the next instances start. */
export const capacityReturnsEverywhere: Story = ({ scene }) =>
  restarting(scene, async () => {
    await setEachCapacity(scene, 0);
    await until(async () => (hostsOf(scene).length > 0 ? 'instances run' : null));
    await sleep(10_000);
    await setEachCapacity(scene, 1);
  });
