/** Data volumes that are removed, missing at a boot, or fail. */
import { mkdirSync, readdirSync, renameSync, rmdirSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { volumeFaultHeading } from '#model/rules/volumeFault.ts';
import { writeDurably } from '../../../../agent/host/files.ts';
import { layoutBelow } from '../../../../agent/host/layout.ts';
import { ofHost } from './hostFaults.ts';
import type { Stage, Story } from './scenario.ts';
import { type Host, hostsOf } from './scene.ts';
import { expectReplaced, leaderFirst, occasion } from './storySteps.ts';
import { converged, until } from './waits.ts';

const volumeOf = ({ machine }: Host) => layoutBelow(machine.root).dataVolume;

/** Local instances have only a folder. */
async function addMounts(stage: Stage): Promise<void> {
  for (const host of hostsOf(stage.scene)) {
    writeDurably(layoutBelow(host.machine.root).fstab, 'UUID=1 /var/lib/etcd xfs nofail 0 2\n');
    stage.scene.weather.mounts.set(volumeOf(host), 'works');
    ofHost.agentCrashes(host, occasion(stage, 'agentCrashes', 0));
  }
  await sleep(5_000);
  await converged(stage.scene);
}

/** etcd ends with its volume. Returns a function that ends the fault. */
function remove(stage: Stage, host: Host): () => void {
  const [volume, { mounts }] = [volumeOf(host), stage.scene.weather];
  ofHost.etcdCrashes(host, occasion(stage, `the data volume of ${host.instanceId} is removed`, 0));
  mounts.delete(volume);
  renameSync(volume, `${volume}.away`);
  mkdirSync(volume);
  return () => {
    if (readdirSync(volume).length > 0) throw new Error(`${readdirSync(volume)} were written below the mount point`);
    rmdirSync(volume);
    renameSync(`${volume}.away`, volume);
    mounts.set(volume, 'works');
  };
}

function fail(stage: Stage, host: Host): () => void {
  ofHost.etcdCrashes(host, occasion(stage, `the data volume of ${host.instanceId} fails`, 0));
  stage.scene.weather.mounts.set(volumeOf(host), 'fails');
  return () => stage.scene.weather.mounts.set(volumeOf(host), 'works');
}

/** When all volumes fail, each instance waits for its own. One that fails alone is replaced. */
export const volumesFail: Story = async (stage) => {
  const { scene } = stage;
  const reboot = (host: Host) => ofHost.instanceCrashes(host, occasion(stage, 'instanceCrashes', 0));
  await addMounts(stage);
  const [failing, removed, late] = leaderFirst(scene);
  const ends = [fail(stage, failing), remove(stage, removed), remove(stage, late)];
  await reboot(late);
  // Longer than local instances wait for a volume.
  await sleep(70_000);
  const reporting = (await scene.cluster.members()).filter(({ status }) =>
    status?.problems.some(({ heading }) => heading === volumeFaultHeading),
  );
  if (reporting.length !== 3) throw new Error(`${reporting.length} of 3 agents report their volume`);
  if (hostsOf(scene).some((host) => host.targetLifecycleState === 'Terminated')) throw new Error('an instance leaves');
  for (const end of ends) end();
  await expectReplaced(scene, []);

  // Its new agent has no certificate, and the earlier fault does not count.
  const first = hostsOf(scene).map(({ instanceId }) => instanceId);
  fail(stage, late);
  await reboot(late);
  const successors = () => hostsOf(scene).filter(({ instanceId }) => !first.includes(instanceId));
  await until(async () => (successors().length === 0 ? 'the instance is not replaced' : null), 90_000);
  // Sooner than the timeout of the lifecycle hook.
  const isThere = () => hostsOf(scene).some(({ instanceId }) => instanceId === late.instanceId);
  await until(async () => (isThere() ? 'the member has not left' : null), 60_000);
  await expectReplaced(scene, successors());
};
