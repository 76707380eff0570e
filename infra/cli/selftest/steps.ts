/** The steps of the selftest between the deployment and the clean-up. Each returns what it has shown. */
import { setTimeout as sleep } from 'node:timers/promises';
import { output } from '../shared/outputs.ts';
import { startAndEndAlarm } from './alarm.ts';
import { awaitEvents, awaitMetrics } from './arrivals.ts';
import { useAsClient } from './client.ts';
import { awaitHealthy, awaitSuccess, type Cluster, operate, readMemberIds } from './cluster.ts';
import { drill } from './drill.ts';
import { expectIntact, expectKeys, keysEach, newKeys, writeKeys } from './keys.ts';
import { watchingDrains } from './loadBalancer.ts';
import { measureMembers, measurePropagation } from './measure.ts';
import { migrate } from './migration.ts';
import { members, upgrade } from './plan.ts';
import { until } from './progress.ts';
import { upgradeWithRedrive } from './redrive.ts';
import { passWindow, readFirstInstances, rotate } from './replacement.ts';
import type { Step } from './sequence.ts';
import { stopAndStart } from './stopAndStart.ts';

/** @param hasPassed whether an earlier step has passed */
export function stepsOf(cluster: Cluster, hasPassed: (name: string) => boolean): readonly Step[] {
  const withMembers: readonly Step[] = [
    { name: 'write keys', isChange: true, run: () => writeFirstKeys(cluster) },
    ...cluster.plan.regions
      .slice(1)
      .map((region): Step => ({ name: 'migrate', isChange: true, run: () => migrate(cluster, region) })),
    { name: 'gateway user', run: () => useAsClient(cluster) },
    { name: 'measure members', run: () => measureMembers(cluster) },
    // Before the upgrade, because Maintenance reports the older minor in an event.
    { name: 'window', isChange: true, run: () => passWindow(cluster) },
    {
      name: 'rotate',
      isChange: true,
      skip: async () => (await readFirstInstances(cluster)).length === 0 && 'the window has rotated every instance',
      run: () => rotate(cluster),
    },
    { name: 'upgrade', isChange: true, run: () => upgradeEtcd(cluster) },
    ...(['crash', 'freeze', 'terminate'] as const).map(
      (failure): Step => ({ name: `drill ${failure}`, isChange: true, run: () => drill(cluster, failure) }),
    ),
    { name: 'restore', isChange: true, run: () => restore(cluster) },
    {
      name: 'gateway user again',
      skip: () => !hasPassed('restore') && 'the cluster was not restored',
      run: () => useAsClient(cluster),
    },
    { name: 'metrics', run: () => awaitMetrics(cluster) },
    { name: 'alarm', run: () => startAndEndAlarm(cluster, cluster.plan.cluster) },
    {
      name: 'events',
      skip: () => !['window', 'rotate', 'upgrade'].some(hasPassed) && 'no operation has passed',
      run: () =>
        awaitEvents(cluster, {
          maintenance: hasPassed('window'),
          membership: hasPassed('rotate') || (hasPassed('window') && cluster.earlierImage !== null),
          version: hasPassed('upgrade'),
          lock: hasPassed('rotate') || hasPassed('upgrade'),
        }),
    },
    // Last, because the outage fires the alarms.
    { name: 'stop and start', isChange: true, run: () => stopAndStart(cluster) },
  ];
  const onlyIfCreated = (step: Step): Step => ({
    ...step,
    skip: () => (cluster.firstInstances.length === 0 ? 'the cluster was not created' : (step.skip?.() ?? false)),
  });
  return [
    { name: 'create', run: () => create(cluster) },
    { name: 'measure DNS', run: () => measurePropagation(cluster) },
    ...withMembers.map(onlyIfCreated),
  ];
}

async function create(cluster: Cluster): Promise<string> {
  await awaitSuccess(cluster, output(cluster.outputs, 'FirstExecutionArn'));
  cluster.firstInstances = await readMemberIds();
  await expectVersion(cluster, upgrade.from);
  return `${members} healthy members run etcd ${upgrade.from}`;
}

async function expectVersion(cluster: Cluster, version: string): Promise<void> {
  const other = (await awaitHealthy(cluster)).find(({ agent }) => agent?.etcd.version !== version);
  if (other !== undefined)
    throw new Error(`${other.instanceId} runs etcd ${other.agent?.etcd.version}, not ${version}`);
}

async function writeFirstKeys(cluster: Cluster): Promise<string> {
  const keys = await newKeys(cluster, '/selftest/first/');
  await writeKeys(cluster, keys);
  cluster.firstKeys = keys;
  return `each member has ${keysEach} keys, which the later steps compare`;
}

async function upgradeEtcd(cluster: Cluster): Promise<string> {
  await watchingDrains(cluster, () => upgradeWithRedrive(cluster, upgrade.to));
  await expectVersion(cluster, upgrade.to);
  return `halted, redriven, and upgraded to etcd ${upgrade.to}; ${await expectIntact(cluster)}`;
}

/** A restore to a time is exact within a second (docs/runbook.md), and S3 rounds its time down by up to one. */
const marginMs = 3_000;
/** Agents upload the log every 5 s. */
const uploadMs = 6_000;

/** Restores a time between two writes. The earlier one is newer than every backup, so it comes from the archived log. */
async function restore(cluster: Cluster): Promise<string> {
  const pause = (ms: number) => sleep(ms, undefined, { signal: cluster.signal });
  const recent = await newKeys(cluster, '/selftest/recent/');
  await writeKeys(cluster, recent);
  await pause(marginMs);
  const [overwritten, later] = [await newKeys(cluster, recent.prefix), await newKeys(cluster, '/selftest/later/')];
  await pause(marginMs);
  for (const keys of [overwritten, later]) await writeKeys(cluster, keys);
  await pause(uploadMs);
  const request = { to: later.at.toISOString(), confirm: cluster.plan.cluster };
  await until(cluster, 2, () =>
    operate(cluster, 'RecoverCluster', request).then(
      () => null,
      // The plan refuses a time that is not in the archive yet, and changes nothing.
      (error: Error) => (error.cause === 'PreflightFailed' ? error.message : Promise.reject(error)),
    ),
  );
  const intact = await expectIntact(cluster);
  await expectKeys(cluster, recent, 'unchanged');
  await expectKeys(cluster, later, 'created');
  return `restored ${request.to} from the WAL, without the ${2 * keysEach} later writes; ${intact}`;
}
