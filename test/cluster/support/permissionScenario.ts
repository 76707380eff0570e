/**
 * A scenario with one member that needs every permission of the stack. It runs, stops and resumes each operation. Tasks
 * that run only after a failure are invoked directly.
 */

import { Readable } from 'node:stream';
import {
  ResumeProcessesCommand,
  SetDesiredCapacityCommand,
  SuspendProcessesCommand,
} from '@aws-sdk/client-auto-scaling';
import { expect } from '@jest/globals';
import { latestPatch } from '#model/versions/minors.ts';
import { createdResources } from '../../../infra/local/aws/cloudformation/resources.ts';
import type { Operation, operations } from '../../../tasks/operations.ts';
import { gated } from './alarmGate.ts';
import { deployGeneration } from './authority.ts';
import { askSigner, instanceSession, invokeCertifier, keysFor } from './certificateSigner.ts';
import { clientIdentity } from './clientIdentity.ts';
import { eventually, succeeds, type TestCluster, within } from './cluster.ts';
import { drill } from './drills.ts';
import {
  bootstrap,
  entered,
  migrate,
  recover,
  restoreKeys,
  rotate,
  rotateAuthority,
  startAuthorityRotation,
  startBootstrap,
  startMigration,
  startRecovery,
  startUpgrade,
  stopAt,
  testRestore,
  upgrade,
} from './executions.ts';
import { groupOf, settled, withGroup } from './group.ts';
import { backedUp, foundLongAgo, maintain, publishImage, startMaintenance } from './maintenance.ts';
import type { Recording } from './permissions.ts';
import { clearLock, lockOf, putItem, rotationOf } from './record.ts';

type Step = (cluster: TestCluster, recording: Recording) => Promise<void>;

export const firstEtcd = '3.5.31';
export const deployed = {
  memberHealthyTimeoutSeconds: 60,
  recordTtlSeconds: 1,
  maintenanceWindow: 'sun 15:00-15:30',
  patchEtcd: true,
  ...gated,
} as const;

const creation: Step = async (cluster) => {
  const { firstExecution } = cluster;
  // The second execution finds a cluster that is recorded but not created.
  await entered(cluster, firstExecution, 'Wait until every member is healthy');
  const second = await startBootstrap(cluster, { cluster: cluster.outputs.ClusterName });
  for (const execution of [firstExecution, second]) await succeeds(cluster.ended(execution));
  expect(await bootstrap(cluster, { cluster: 'another' })).toMatchObject({ error: 'InvalidInput' });
};

/** Sends one valid and one invalid request. */
const certificates: Step = async ({ localAws, members }) => {
  const [member] = await members();
  const caller = instanceSession(localAws, member?.instanceId ?? '');
  expect(await askSigner(localAws, caller, keysFor('server', 'peer', 'client'))).toHaveProperty('certificates');
  expect(await invokeCertifier(localAws, caller, {})).toHaveProperty('refused');
};

/** Stops a rotation and starts it again. Resumes a process that the second one has suspended. */
const rotation: Step = async (cluster) => {
  await startRotationAndStop(cluster, 'new image');
  const again = await rotate(cluster, { reason: 'new image' });
  await entered(cluster, again, 'Add an instance');
  await withGroup(cluster, (client, AutoScalingGroupName) =>
    client.send(new ResumeProcessesCommand({ AutoScalingGroupName, ScalingProcesses: ['AZRebalance'] })),
  );
  await succeeds(cluster.ended(again));
};

/** Patches etcd and the image, each with a stop on the way. */
const maintenance: Step = async (cluster) => {
  await backedUp(cluster);
  await settled(cluster, 1);
  await foundLongAgo(cluster, latestPatch('3.5'));
  await stopAt(cluster, await startMaintenance(cluster, {}), 'Choose the next hop');
  publishImage(cluster.localAws);
  await stopAt(cluster, await startMaintenance(cluster, {}), 'Plan the rotation');
  // It refuses while the instance of the stopped rotation is leaving.
  await eventually('maintenance', () => succeeds(maintain(cluster, {})));
  await settled(cluster, 1);
};

/** Upgrades with both strategies, each with a stop and a resume. */
const upgrades: Step = async (cluster) => {
  const replacing = await startUpgrade(cluster, { to: latestPatch('3.6'), strategy: 'replace' });
  await stopAt(cluster, replacing, 'Install the release');
  await succeeds(upgrade(cluster, { action: 'resume' }));
  await stopAt(cluster, await startUpgrade(cluster, { to: latestPatch('3.7') }), 'Upgrade by one hop');
  await succeeds(upgrade(cluster, { action: 'resume' }));
};

/** Migrates from TLS and back, with a stop on the way. */
const migration: Step = async (cluster) => {
  await stopAt(cluster, await startMigration(cluster, { to: 'both' }), 'Reconfigure the members');
  for (const to of ['both', 'tls']) await succeeds(migrate(cluster, { to }));
};

/** Rotates to the authority of the next generation, with a stop on the way. */
const authority: Step = async (cluster) => {
  await deployGeneration(cluster, { members: 1, etcd: firstEtcd }, 2, deployed);
  await clientIdentity(cluster, 'app');
  const input = { sign: 'now', drop: 'now' };
  const state = 'Renew every member certificate with the target authority';
  await stopAt(cluster, await startAuthorityRotation(cluster, input), state);
  await succeeds(rotateAuthority(cluster, input));
};

/** Restores keys and an earlier state, with a stop on the way, and undoes it. */
const recovery: Step = async (cluster) => {
  await eventually('a backup', async () => (await testRestore(cluster, {})).status === 'SUCCEEDED');
  await succeeds(restoreKeys(cluster, { prefix: '', put: true }));
  const confirm = cluster.outputs.ClusterName;
  const bucket = cluster.outputs.BucketName ?? '';
  await cluster.localAws.services.s3.store.put(bucket, 'snapshots/etcd.db', Readable.from(['text']));
  const { cause } = await recover(cluster, { snapshot: `s3://${bucket}/snapshots/etcd.db`, dryRun: true });
  expect(cause).toContain('no file of etcdctl');
  const to = new Date().toISOString();
  await stopAt(cluster, await startRecovery(cluster, { to, confirm }), 'Store the data of all members');
  // The member still serves if the execution was stopped before it got its command.
  await succeeds(recover(cluster, { confirm }));
  await settled(cluster, 1, 300_000);
  await succeeds(recover(cluster, { action: 'undo', confirm }));
  await settled(cluster, 1, 300_000);
};

/** A drill reads whether the group can launch, before it finds too few members. */
const refusedDrill: Step = async (cluster) => {
  expect((await drill(cluster, { failure: 'crash' })).cause).toContain('at least 3 members');
};

/** Invokes the tasks that run after failures or delete v2 keys. The agent may reject their commands. */
const failures: Step = async (cluster, recording) => {
  const [member] = await cluster.members();
  const name = member?.instanceId ?? '';
  const hop = {
    kind: 'patch',
    from: latestPatch('3.7'),
    to: latestPatch('3.7'),
    clusterVersion: '9.9.0',
    snapshotCount: 0,
    v2Api: false,
  };
  // An invalid token. Sending the result needs the permission anyway.
  const taskToken = 'A'.repeat(128);
  const [execution, leaseSeconds] = [cluster.firstExecution, 60];
  await invoke(cluster, 'upgrade', 'takeLock', { execution, purpose: 'RollingUpgrade', leaseSeconds });
  const { token = 0 } = (await lockOf(cluster)) ?? {};
  const held = { execution, token, leaseSeconds };
  const input = { ...held, hop, member: name, taskToken };
  await invoke(cluster, 'rotation', 'judgeCluster', held);
  await invoke(cluster, 'bootstrap', 'describeMember', { ...held, attempt: 0, member: { name, instanceId: name } });
  await invoke(cluster, 'upgrade', 'deleteV2Keys', input);
  await invoke(cluster, 'upgrade', 'upgradeMember', input);
  await invoke(cluster, 'upgrade', 'awaitClusterVersion', input);
  await agentCalls(cluster, recording, 'states:SendTaskHeartbeat', 'states:SendTaskFailure');
  await clearLock(cluster);
};

/** Stops a rotation. The task restores the group. */
const restoredByTask: Step = async (cluster) => {
  const execution = await startRotationAndStop(cluster, 'stopped');
  await eventually('the new member is launched', async () => (await groupOf(cluster)).instances.length === 2);
  const { token = 0 } = (await lockOf(cluster)) ?? {};
  const held = { execution, token, leaseSeconds: 60 };
  await invoke(cluster, 'rotation', 'restoreGroup', held);
  await eventually('the new member is terminated', async () => (await groupOf(cluster)).instances.length === 1);
  // Simulates a rotation that was stopped before it chose an instance, and an operator who then raised the capacity.
  const { current: _, restoredAt: __, ...begun } = (await rotationOf(cluster)) ?? {};
  await putItem(cluster, begun);
  await withGroup(cluster, async (client, AutoScalingGroupName) => {
    // With a second instance, Auto Scaling could choose the only voter, so the task would keep the capacity.
    await client.send(new SuspendProcessesCommand({ AutoScalingGroupName, ScalingProcesses: ['Launch'] }));
    await client.send(new SetDesiredCapacityCommand({ AutoScalingGroupName, DesiredCapacity: 2 }));
  });
  await invoke(cluster, 'rotation', 'restoreGroup', held);
  expect(await groupOf(cluster)).toMatchObject({ desired: 1 });
};

/** Stops a rotation and clears its lock. The leader's agent restores the group. */
const restoredByAgent: Step = async (cluster) => {
  await startRotationAndStop(cluster, 'lock cleared');
  await clearLock(cluster);
  await eventually('the processes are resumed', async () => (await groupOf(cluster)).suspended.length === 0);
};

async function startRotationAndStop(cluster: TestCluster, reason: string): Promise<string> {
  const execution = await rotate(cluster, { reason });
  await stopAt(cluster, execution, 'Wait until a new member has joined');
  return execution;
}

const deletion: Step = async (cluster, recording) => {
  await agentCalls(cluster, recording, 'logs:CreateLogStream', 'logs:PutLogEvents');
  const { localAws } = cluster;
  const records = createdResources(localAws.context).find(({ type }) => type === 'Custom::ClusterRecords');
  if (records === undefined) throw new Error('the stack has no Custom::ClusterRecords');
  await localAws.services.customResources.provider.delete?.(records, records);
};

type Scene = readonly [what: string, step: Step];

export const scenario: readonly [Scene, ...Scene[]] = [
  ['two bootstraps at once', creation],
  ['certificate requests', certificates],
  ['a drill that is refused', refusedDrill],
  ['a rotation', rotation],
  ['maintenance', maintenance],
  ['upgrades with both strategies', upgrades],
  ['migrations from and to TLS', migration],
  ['a rotation of the certificate authority', authority],
  ['a recovery', recovery],
  ['tasks that follow failures', failures],
  ['a rotation whose lock is cleared', restoredByAgent],
  ['a rotation that is stopped', restoredByTask],
  ['the deletion of the record', deletion],
];

/** Waits until an agent has called all of these actions. It sends metrics once a minute. */
async function agentCalls(cluster: TestCluster, recording: Recording, ...actions: readonly string[]): Promise<void> {
  const role = roleNamed(cluster, 'MemberRole');
  await within(70_000, actions.join(), async () => {
    const called = recording.needed(role).map(({ action }) => action);
    return actions.every((action) => called.includes(action));
  });
}

/** Returns the physical id of the role whose logical id has this prefix. */
function roleNamed({ localAws }: TestCluster, name: string): string {
  const found = createdResources(localAws.context).find(
    ({ type, logicalId }) => type === 'AWS::IAM::Role' && logicalId.startsWith(name),
  );
  return found?.physicalId ?? '';
}

/** Invokes a task of an operation and ignores its result. */
export async function invoke<Name extends Operation>(
  { localAws }: TestCluster,
  operation: Name,
  task: keyof (typeof operations)[Name],
  input: object,
): Promise<void> {
  const named = new RegExp(`^${operation}Tasks[0-9A-F]{8}$`, 'i');
  const found = createdResources(localAws.context).find(
    ({ type, logicalId }) => type === 'AWS::Lambda::Function' && named.test(logicalId),
  );
  const event = { task, input, state: 'of a test', redrives: 0, execution: 'of a test' };
  await localAws.services.lambda.invoke(found?.physicalId ?? '', event);
}
