/**
 * The additional permissions of a cluster in two regions: all are needed, and none is missing. For the others see
 * permissions.long.test.ts.
 */

import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import { latestPatch } from '#model/versions/minors.ts';
import type { GrantedStatement } from '../../../infra/local/aws/iam/roles.ts';
import { setRoundTrip } from '../../../infra/local/start/deploy.ts';
import { eventually, openTestCluster, succeeds, type TestCluster, testRegions } from '../support/cluster.ts';
import { runRotation, stopAt, upgrade } from '../support/executions.ts';
import { maintain } from '../support/maintenance.ts';
import { expectPlaced } from '../support/multiregion.ts';
import { invoke } from '../support/permissionScenario.ts';
import {
  callsOfMachines,
  type Granted,
  grantsOf,
  isNeeded,
  nameOf,
  type Recording,
  recordAccess,
} from '../support/permissions.ts';
import { elsewhere } from '../support/permissionsElsewhere.ts';
import { lockOf } from '../support/record.ts';
import { changeRegions, gatheredAtHome, membersByRegion, spread, startRegionChange } from '../support/regionMembers.ts';

const stacks = { home: 'etcd-etcd', other: `etcd-etcd-${testRegions[1]}`, peering: 'etcd-etcd-peering' } as const;
/** Roles that only a cluster in two regions has. */
const ownRoles = /^(MultiregionMigration|RegionsTasks)Role/;
function ofTwoRegions({ role, action, resource }: Granted): boolean {
  if (ownRoles.test(role) || resource.includes(testRegions[1])) return true;
  // Each sender of a command first finds the region of the instance.
  return action === 'autoscaling:DescribeAutoScalingGroups';
}

/** Permissions that this scenario does not use, in addition to `elsewhere`. */
const unused: typeof elsewhere = [
  {
    of: /^RecoveryTasksRole\w* /,
    why: 'A recovery: test/cluster/deployment/permissions.long.test.ts, in one region.',
  },
  {
    of: /^MemberRole\w* autoscaling:(ResumeProcesses|CompleteLifecycleAction) on arn:aws:autoscaling:eu-central-1:/,
    why: "The leader's agent resumes suspended processes, and completes the hook of lost instances: regionFaults.long.test.ts.",
  },
  {
    of: /^UpgradeTasksRole\w* autoscaling:\w+ on arn:aws:autoscaling:eu-central-1:/,
    why: 'An upgrade that replaces the instances. For one region tested in permissions.long.test.ts.',
  },
  {
    of: /^TlsTasksRole\w* (ssm:SendCommand|autoscaling:(DescribeAutoScalingGroups|(Suspend|Resume)Processes)) on /,
    why: 'MigrateToTls and RotateCertificateAuthority, which the scenario omits.',
  },
];

describe('a cluster in two regions', () => {
  let cluster: TestCluster;
  let recording: Recording;
  /** Permissions before the deletion of the stacks. */
  let granted: readonly { readonly grant: Granted; readonly statements: readonly GrantedStatement[] }[] = [];
  let calls: ReturnType<typeof callsOfMachines>;
  beforeAll(async () => {
    cluster = await openTestCluster({
      members: [2, 1],
      etcd: '3.5.31',
      tls: true,
      roundTripMs: 10,
      settings: { memberHealthyTimeoutSeconds: 60 },
      opened(localAws) {
        recording = recordAccess(localAws);
      },
    });
  });
  afterAll(() => cluster?.close());

  const moved = (input: unknown) => succeeds(changeRegions(cluster, input));
  const stoppedAt = async (input: unknown, state: string) =>
    stopAt(cluster, await startRegionChange(cluster, input), state);
  const remoteInstance = async () => (await membersByRegion(cluster))[1]?.[0]?.instanceId ?? '';

  test('is created', () => succeeds(cluster.ended(cluster.firstExecution)));

  test('changes its regions, with a refusal, an abandoned change and a resumed one', async () => {
    await moved(gatheredAtHome(3));
    await setRoundTrip(cluster.localAws, 100);
    expect(await changeRegions(cluster, { ...spread(2, 1), maxRoundTripMs: 50 })).toMatchObject({
      error: 'RegionsTooFar',
    });
    await setRoundTrip(cluster.localAws, 10);
    await stoppedAt(spread(2, 1), 'Set the timing for two regions');
    await moved({ action: 'abandon' });
    await expectPlaced(cluster, [3, 0]);
    await stoppedAt(spread(2, 1), 'Remove an instance');
    await moved({ action: 'resume' });
    await expectPlaced(cluster, [2, 1]);
  });

  test('replaces the instance of the second region', async () =>
    succeeds(runRotation(cluster, { reason: 'new image', instances: [await remoteInstance()] })));

  test('is upgraded', async () => {
    await succeeds(upgrade(cluster, { to: latestPatch('3.5') }));
  });

  test('looks for new images in both regions', () => succeeds(maintain(cluster, { dryRun: true })));

  test('runs the tasks that follow failures', async () => {
    const member = await remoteInstance();
    const { token = 0 } = (await lockOf(cluster)) ?? {};
    const held = { execution: cluster.firstExecution, token, leaseSeconds: 60 };
    await invoke(cluster, 'rotation', 'judgeCluster', held);
    await invoke(cluster, 'bootstrap', 'describeMember', {
      ...held,
      attempt: 0,
      member: { name: member, instanceId: member },
    });
  });

  test('deletes its stacks, the second region first', async () => {
    const { localAws } = cluster;
    const other = await localAws.region(testRegions[1]);
    granted = [localAws, other].flatMap((region) =>
      grantsOf(region).map((grant) => ({
        grant,
        statements: localAws.services.roles.statementsOf(grant.roleName) ?? [],
      })),
    );
    calls = callsOfMachines(localAws);
    for (const stack of Object.values(stacks)) localAws.protectStack(stack, false);
    await localAws.destroyStack(stacks.other);
    await localAws.destroyStack(stacks.peering);
    await eventually('the home region serves', async () => (await cluster.members()).length === 2);
  });

  test('is refused no request, except for missing objects in S3', () => {
    expect(recording.refused().filter((one) => !one.includes(' s3:ListBucket '))).toEqual([]);
  });

  test('needs every additional action and resource', () => {
    const unneeded = granted.filter(
      ({ grant, statements }) =>
        ofTwoRegions(grant) &&
        !isNeeded(grant, statements, [...recording.needed(grant.roleName), ...(calls.get(grant.roleName) ?? [])]),
    );
    const odd = unneeded.filter(({ grant }) => ![...elsewhere, ...unused].some(({ of }) => of.test(nameOf(grant))));
    expect(odd.map(({ grant }) => nameOf(grant))).toEqual([]);
    // The list has no entry that is no longer granted, or that the scenario needs.
    expect(unused.filter(({ of }) => !unneeded.some(({ grant }) => of.test(nameOf(grant))))).toEqual([]);
  });
});
