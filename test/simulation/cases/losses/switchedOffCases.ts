/** An operator switches the cluster off during an operation, and then follows the advice. */

import { setTimeout as sleep } from 'node:timers/promises';
import { AutoScaling } from '@aws-sdk/client-auto-scaling';
import { expect, test } from '@jest/globals';
import type { WayOut } from '#model/reports/wayOut.ts';
import { latestPatch } from '#model/versions/minors.ts';
import { findWaysOut } from '../../../../infra/cli/status/problems/haltedOperation.ts';
import { deployCluster } from '../../../../infra/local/start/deploy.ts';
import { stateNames } from '../../../../workflows/states/stateNames.ts';
import { createCluster, expectAtRest, readVersions } from '../../../cluster/maintenance/maintainedCluster.ts';
import {
  prepareTestCluster,
  sdkOptions,
  succeeds,
  type TestCluster,
  type TestClusterOptions,
  testRegions,
  within,
} from '../../../cluster/support/cluster.ts';
import { readStatusHere } from '../../../cluster/support/console.ts';
import { starterOf } from '../../../cluster/support/executions.ts';
import { beforeState } from '../../../cluster/support/lambdas.ts';
import { lockOf } from '../../../cluster/support/record.ts';
import { spread } from '../../../cluster/support/regionMembers.ts';
import { lostAt, startTraffic, type TrafficResult } from '../../../cluster/support/traffic.ts';
import { minuteMs, to as patch, readFindings } from './support.ts';

const settings = { events: false, memberHealthyTimeoutSeconds: 300 };
const next = latestPatch('3.6');
/** The agents' promise to replace a member "if one were lost" calls no instance lost. */
const ofLoss = /(?<!if one) (was|were) lost|InstanceLost|instance-lost|RecoverCluster/;
const ofCapacity = /raise the desired capacity/;

/** Sets the capacity in the home region. The group of a second region gets none. */
async function setCapacity({ localAws, outputs }: TestCluster, size: number): Promise<void> {
  for (const region of testRegions.slice(0, localAws.regions().length)) {
    const capacity = region === localAws.context.region ? size : 0;
    const client = new AutoScaling(sdkOptions(localAws, region));
    await client.updateAutoScalingGroup({
      AutoScalingGroupName: outputs.GroupName,
      MinSize: 0,
      DesiredCapacity: capacity,
    });
    client.destroy();
  }
}

const run = async (cluster: TestCluster, machine: string, input: unknown) =>
  cluster.ended(await starterOf(machine)(cluster, input));

/** Reads the status until its ways are the awaited ones. None of its texts may speak of a loss. */
async function awaitWays(
  cluster: TestCluster,
  isAwaited: (ways: readonly WayOut[]) => Promise<boolean>,
): Promise<readonly WayOut[]> {
  for (let reads = 0; ; reads++) {
    expect(reads).toBeLessThan(120);
    expect(await readFindings(cluster)).not.toMatch(ofLoss);
    const ways = findWaysOut(await readStatusHere(cluster));
    if (await isAwaited(ways)) return ways;
    await sleep(5_000);
  }
}

function awaitThreeMembers(cluster: TestCluster): Promise<unknown> {
  return within(10 * minuteMs, 'three healthy members', async () => {
    const members = await cluster.members();
    return members.length === 3 && members.every(({ status }) => status?.health.verdict === 'healthy');
  });
}

async function expectAllWrites(cluster: TestCluster, written: TrafficResult): Promise<void> {
  expect(written.acknowledged).not.toEqual([]);
  for (const { address } of await cluster.members()) expect(await lostAt(address, patch, written)).toEqual([]);
}

interface Case {
  readonly machine: string;
  readonly input: object;
  /** The capacity becomes 0 before this state. */
  readonly state: string;
  readonly options?: Partial<TestClusterOptions>;
  /** The release at the end. Default: `patch`. */
  readonly release?: string;
  /** No member can join under its lock, so it is abandoned and begins again. */
  readonly beginsAgain?: true;
}

const upgrade = { machine: 'RollingUpgrade', input: { to: next }, release: next };
const cases: readonly Case[] = [
  { ...upgrade, state: 'Wait until the cluster is healthy (after 1 of 3)' },
  { ...upgrade, state: 'Upgrade member 2 of 3' },
  { ...upgrade, input: { to: next, strategy: 'replace' }, state: stateNames.awaitNewMemberHealth },
  {
    machine: 'RollingUpgrade',
    input: { to: patch },
    state: 'Upgrade member 2 of 3',
    options: { etcd: next },
    beginsAgain: true,
  },
  {
    machine: 'MultiregionMigration',
    input: spread(2, 1),
    state: 'Choose the next move',
    options: { members: [3, 0], roundTripMs: 25 },
  },
  { machine: 'MigrateToTls', input: { to: 'both' }, state: 'Reconfigure the member', beginsAgain: true },
  {
    machine: 'RotateCertificateAuthority',
    input: { sign: 'now', drop: 'now' },
    state: 'Reconfigure the member',
    options: { tls: true },
    beginsAgain: true,
  },
];

test.each(cases)('$machine with $input is switched off at $state', async (one) => {
  const { machine, input, state, options, release = patch, beginsAgain } = one;
  const cluster = await createCluster(settings, { etcd: patch, ...options });
  if (machine === 'RotateCertificateAuthority') {
    const withNewKey = { ...settings, certificateAuthorityGeneration: 2 };
    await deployCluster(
      cluster.localAws,
      await prepareTestCluster({ members: 3, etcd: patch, tls: true, settings: withNewKey }),
    );
  }
  const traffic = startTraffic({ cluster, etcd: patch, everyMs: 1_000 });
  void beforeState(cluster.localAws, state, () => setCapacity(cluster, 0));
  const { error, cause } = await run(cluster, machine, input);
  expect([error, cause]).toEqual(['ClusterSwitchedOff', expect.stringMatching(ofCapacity)]);
  expect(cause).not.toMatch(ofLoss);
  const [first, second] = await awaitWays(cluster, async () => (await cluster.members()).length === 0);
  expect([first?.command?.join(' '), second?.machine]).toEqual([
    expect.stringMatching(/--desired-capacity \d/),
    machine,
  ]);
  const written = await traffic.stop();

  await setCapacity(cluster, 3);
  await awaitWays(cluster, async ([best]) => best?.kind !== 'wait');
  if (!beginsAgain) await awaitThreeMembers(cluster);
  const [way] = findWaysOut(await readStatusHere(cluster));
  expect([way?.kind, way?.input]).toEqual([beginsAgain ? 'abandon' : 'resume', second?.input]);
  await succeeds(run(cluster, machine, way?.input));
  await awaitThreeMembers(cluster);
  await expectAllWrites(cluster, written);

  if (beginsAgain) await succeeds(run(cluster, machine, input));
  expect(await readVersions(cluster)).toEqual([release, release, release]);
  expect((await lockOf(cluster))?.holder).toBeUndefined();
});

test.each([stateNames.addInstance, stateNames.awaitNewMemberHealth])(
  'a rotation that is switched off at "%s" leaves the cluster off, and releases the lock',
  async (state) => {
    const cluster = await createCluster(settings, { etcd: patch });
    const traffic = startTraffic({ cluster, etcd: patch, everyMs: 1_000 });
    const rotate = () => run(cluster, 'RotateInstances', { reason: 'a test' });
    void beforeState(cluster.localAws, state, () => setCapacity(cluster, 0));
    const { error, cause } = await rotate();
    expect([error, cause]).toEqual(['ClusterSwitchedOff', expect.stringMatching(ofCapacity)]);
    expect(cause).not.toMatch(ofLoss);
    await awaitWays(cluster, async () => (await cluster.members()).length === 0);
    expect(await readFindings(cluster)).toContain('capacity of the Auto Scaling group is raised');
    const written = await traffic.stop();

    await setCapacity(cluster, 3);
    await awaitThreeMembers(cluster);
    await expectAllWrites(cluster, written);
    await succeeds(rotate());
    await expectAtRest(cluster);
  },
);
