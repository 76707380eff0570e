/** Problems that outlast the range in which CloudWatch looks for data. alarmInvariants.ts checks the time in between. */
import { setTimeout as sleep } from 'node:timers/promises';
import { expect } from 'expect';
import { latestPatch } from '#model/versions/minors.ts';
import { listAlarms } from '../../../cluster/support/alarms.ts';
import { starterOf, stop } from '../../../cluster/support/executions.ts';
import { lockOf } from '../../../cluster/support/record.ts';
import { alarmWithinMs } from './alarmInvariants.ts';
import { disturb } from './fault.ts';
import { ofHost } from './hostFaults.ts';
import type { Stage, Story } from './scenario.ts';
import { hostsOf } from './scene.ts';
import { leaderFirst, occasion } from './storySteps.ts';
import { execute, until } from './waits.ts';

/** Shorter than the ten minutes of MetricsMissing, which would hide the end of another alarm. */
const lastsMs = 540_000;

/**
 * Expects an alarm after five minutes and at the end of a problem, and none some minutes later.
 * @param cause resolves when the problem has ended, after `lastsMs` or more
 */
function raises(id: string, cause: (stage: Stage) => Promise<unknown>): Story {
  return async (stage) => {
    const { cluster } = stage.scene;
    await until(async () => (listAlarms(cluster, 'OK').includes('NoLeader') ? null : 'no leader is reported'));
    expect(listAlarms(cluster)).toEqual([]);
    const expectOnAfter = (ms: number) => sleep(ms).then(() => expect(listAlarms(cluster)).toContain(id));
    await Promise.all([cause(stage), expectOnAfter(alarmWithinMs), expectOnAfter(lastsMs)]);
    await until(async () => (listAlarms(cluster).length > 0 ? `${listAlarms(cluster)} is on` : null), alarmWithinMs);
  };
}

export const allInstancesHang = raises('NoLeader', (stage) =>
  Promise.all(
    hostsOf(stage.scene).map((host) => ofHost.instanceHangs(host, occasion(stage, 'instanceHangs', lastsMs))),
  ),
);

/** The agents still report the leader without the table, so NoLeader is no false alarm. */
export const tableFails = raises('ArchiveLate', async (stage) => {
  const failing = occasion(stage, 'DynamoDB and S3 fail', lastsMs);
  failing.say();
  await disturb(failing, { service: 'dynamodb', kind: 'drop' }, { service: 's3', kind: 'error' });
  expect(listAlarms(stage.scene.cluster)).not.toContain('NoLeader');
});

export const quorumAndTableFail = raises('NoLeader', (stage) => {
  const [, ...followers] = leaderFirst(stage.scene);
  const failing = occasion(stage, 'DynamoDB fails, and instanceHangs', lastsMs);
  return Promise.all([
    disturb(failing, { service: 'dynamodb', kind: 'error' }),
    ...followers.map((host) => ofHost.instanceHangs(host, failing)),
  ]);
});

/** Before etcd 3.3, no other agent can take the leadership. */
export const archiverHangs = raises('ArchiveUnknown', (stage) =>
  ofHost.agentHangs(leaderFirst(stage.scene)[0], occasion(stage, 'agentHangs', lastsMs)),
);

const stopAndResume = raises('RollingUpgradeAborted', async ({ scene }) => {
  const execution = await starterOf('RollingUpgrade')(scene.cluster, { to: latestPatch('3.7') });
  await until(async () => ((await lockOf(scene.cluster))?.holder === execution ? null : 'the lock is not taken'));
  await sleep(5_000);
  await stop(scene.cluster, execution);
  await sleep(lastsMs);
  expect(await execute(scene, 'RollingUpgrade', { action: 'resume', pauseBetweenHops: true })).toBeNull();
});

/** The resumed upgrade pauses. Neither that nor a request that its lock refuses is a halt. */
export const upgradeIsStopped: Story = async (stage) => {
  const { scene } = stage;
  await stopAndResume(stage);
  expect(await execute(scene, 'RotateInstances', { reason: 'simulation' })).toMatch(/FAILED/);
  await sleep(70_000);
  expect([(await lockOf(scene.cluster))?.purpose, listAlarms(scene.cluster)]).toEqual(['RollingUpgrade', []]);
  expect(await execute(scene, 'RollingUpgrade', { action: 'abandon' })).toBeNull();
};
