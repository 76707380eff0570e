/** The tasks that check whether an operation can start. They change nothing. */

import { beforeEach, expect, test } from '@jest/globals';
import { beginPause, toPauseRecord } from '#model/record/pause.ts';
import { planText } from '../../../infra/cli/shared/form.ts';
import { upgradePlan } from '../../../infra/cli/upgrade/view.ts';
import { nameHolder } from '../../../tasks/lock/decide/lockRules.ts';
import type { TaskName } from '../../../tasks/operations.ts';
import { type Agent, setAgents } from '../../fakes/agents.ts';
import { expiredClientWarning, recordExpiredClient } from '../expiredClient.ts';
import { changeRecord } from '../regions/decide/regionFacts.ts';
import { changes, executionThat, fails, given, home, refuse, run, second, setGroup } from './runTask.ts';

const bootstrap = { createdAt: 'then', etcdVersion: '3.5.36' };
const [running, failed] = [{ holder: executionThat('RUNNING') }, { holder: executionThat('FAILED') }];
const created = (lock: object = {}, more: object = {}) => given({ bootstrap, lock: { token: 2, ...lock }, ...more });
const authorities = { authorities: [{ generation: 1, fingerprint: 'a' }], deployed: [1, 2], clients: [] };
const requests = {
  planRotation: { reason: 'new image', instances: 'all' },
  planUpgrade: { action: 'upgrade', to: '3.5.36', strategy: 'inPlace', v2Keys: 'keep' },
  planTlsMigration: { action: 'migrate', to: 'tls' },
  planAuthorityRotation: { action: 'rotate', sign: 'now', drop: 'now' },
  planRegionChange: { action: 'leave', region: second, homeMembers: 3, secondMembers: 0, maxRoundTripMs: 200 },
} satisfies Partial<Record<TaskName, object>>;
type Planning = keyof typeof requests;
const tasks = Object.keys(requests) as Planning[];
const halted = {
  regions: changeRecord({ home, second, from: { home: 3, second: 0 }, to: { home: 2, second: 1 } }),
  upgrade: { token: 2, from: '3.5.35', to: '3.5.99', beganAt: 'then', done: [] },
  transport: { settled: 'both', moving: 'tls' },
};

function plan<Name extends Planning>(task: Name, more: object = {}) {
  if (task === 'planRegionChange') setGroup([], { region: second });
  return run(task, { request: { ...requests[task], ...more }, authorities });
}

/** The cluster has one member, because each query of an agent takes two requests. */
function setMember(agent: Agent = {}): void {
  const security = { transport: 'tls', trusted: ['a'], issuer: 'a', endsAt: null } as const;
  setAgents({ lists: ['i-2'], leader: 'i-2', security }, { 'i-2': agent });
}

export function planTests(): void {
  beforeEach(() => {
    setGroup(['i-2']);
    setMember();
  });

  test.each(tasks)('%s waits for a transient problem, and refuses while a member is unhealthy', async (task) => {
    await created();
    setMember({ unwell: 'i-2 lags', forMs: 30_000 });
    await fails(plan(task), 'PreflightFailed', ': i-2 lags');
    expect(await plan(task)).toHaveProperty('steps');
    expect(changes).toEqual([]);
  });

  test.each(tasks)('%s refuses a cluster that is not created, and a lock in use', async (task) => {
    await created(running, { bootstrap: {} });
    await fails(plan(task), 'PreflightFailed', `is not marked as created; ${nameHolder(running)} has held`);
  });

  test.each(tasks)('%s warns of expired client certificates, and plans also if it cannot read them', async (task) => {
    await created();
    const first = await plan(task);
    expect(first).not.toHaveProperty('warnings');
    const planned = { ...first, ...('summary' in first && { summary: expect.stringContaining('Warning') }) };
    await recordExpiredClient();
    expect(await plan(task)).toEqual({ ...planned, warnings: [expect.stringMatching(expiredClientWarning)] });
    refuse('dynamodb', 'Query');
    expect(await plan(task)).toEqual({ ...planned, warnings: [expect.stringMatching(/unknown whether.*Refused/)] });
  });

  test('etcd-appliance upgrade shows the warning with the plan', async () => {
    await Promise.all([created(), recordExpiredClient()]);
    expect(planText(upgradePlan(await plan('planUpgrade', { to: '3.5.34' }), {}, String))).toMatch(
      expiredClientWarning,
    );
  });

  test.each(tasks.slice(2))('%s resumes with an unhealthy member', async (task) => {
    await created(failed);
    setMember({ unwell: 'i-2 lags' });
    expect(await plan(task)).toHaveProperty('steps');
  });

  test('a new upgrade looks for its own release, and its estimate includes the TTL and the load balancer', async () => {
    await created(
      {},
      { upgrade: { ...halted.upgrade, endedAt: 'then' }, settings: { loadBalancer: {}, recordTtlSeconds: 200 } },
    );
    expect(
      await plan('planUpgrade', { to: '3.5.34', strategy: 'replace', pauseBetweenMembersSeconds: 0 }),
    ).toMatchObject({
      releases: [{ version: '3.5.34', from: 'official' }],
      estimatedSeconds: 521,
    });
  });

  test('an upgrade resumes with an unhealthy member, to the recorded release', async () => {
    await created(failed, { upgrade: halted.upgrade, backup: { last: { key: 'backup', at: 'then' } } });
    setMember({ unwell: 'i-2 lags' });
    expect(await plan('planUpgrade', { action: 'resume', to: '' })).toMatchObject({
      releases: [{ version: '3.5.99', from: 'official' }],
      lastBackup: { key: 'backup', at: 'then' },
    });
  });

  test('a rollback looks for the previous release if a member has not installed it', async () => {
    await created(failed, { upgrade: { ...halted.upgrade, to: '3.5.36', current: { from: '3.5.35', to: '3.5.36' } } });
    expect(await plan('planUpgrade', { action: 'rollBack', to: '' })).toMatchObject({
      releases: [{ version: '3.5.35', from: 'official' }],
    });
  });

  test.each([
    ['planUpgrade', { from: '3.5.35', to: '3.5.99' }],
    ['planTlsMigration', { from: 'both', to: 'tls', transports: [] }],
    ['planAuthorityRotation', { wanted: 1, members: [] }],
    ['planRegionChange', { action: 'abandon', to: { home: 2, second: 1 } }],
  ] as const)('%s abandons without groups and agents, but not a running execution', async (task, planned) => {
    refuse('autoscaling', 'DescribeAutoScalingGroups');
    await created(running, halted);
    await fails(plan(task, { action: 'abandon' }), 'PreflightFailed', `${nameHolder(running)} has held`);
    await created(failed);
    expect(await plan(task, { action: 'abandon' })).toMatchObject(planned);
  });

  test('without a halted operation, only a lock that was left behind can be abandoned', async () => {
    const abandon = { action: 'abandon' };
    await created({}, { regions: { ...halted.regions, endedAt: 'then' } });
    await fails(plan('planUpgrade', abandon), 'UpgradeNotPossible', 'no halted upgrade to abandon');
    await fails(plan('planRegionChange', abandon), 'PreflightFailed', 'no halted region change to abandon');
    await created(failed);
    expect(await plan('planRegionChange', abandon)).toMatchObject({ to: { home: 1, second: 0 } });
  });

  test.each([
    ['planRotation', { instances: ['i-9'] }, 'InvalidInput', 'instances contains i-9'],
    ['planUpgrade', { to: '3.4.45' }, 'UpgradeNotPossible', 'does not support a downgrade'],
    ['planAuthorityRotation', { action: 'rollBack' }, 'PreflightFailed', 'generation 1'],
    ['planRegionChange', { region: 'us-east-1' }, 'PreflightFailed', 'us-east-1 is not a second region'],
  ] as const)('%s refuses the request %j', async (task, request, fault, message) => {
    await created();
    await fails(plan(task, request), fault, message);
  });

  test.each([
    [{ unwell: 'i-2 lags' }, {}, 'UpgradeNotPossible', 'i-2 lags'],
    [{ silent: true }, {}, 'PreflightFailed', 'the agent of i-2 does not answer'],
    [{ silent: true }, { action: 'resume' }, 'UpgradeNotPossible', 'no halted upgrade to resume'],
  ] as const)('an impossible upgrade with a member that is %j and %j is %s', async (agent, more, fault, message) => {
    await created();
    setGroup(['i-1', 'i-2']);
    setMember(agent);
    await fails(plan('planUpgrade', { to: '3.4.45', ...more }), fault, message);
  });

  test('a rotation warns of a paused instance that it replaces', async () => {
    const pause = toPauseRecord(beginPause({ minutes: 60, who: 'on call', reason: 'debugging' }, Date.now()));
    await created({}, { 'pause#i-2': pause, 'pause#i-9': pause });
    expect(await plan('planRotation')).toHaveProperty('warnings', [expect.stringContaining('i-2 is paused')]);
  });

  test('a rotation resumes that of an ended execution', async () => {
    const rotation = { reason: 'new image', beganAt: 'then', instances: ['i-2'], desiredCapacity: 1, replaced: [] };
    await created(failed, { rotation });
    expect(await plan('planRotation')).toMatchObject({ resumedFrom: 'then' });
  });

  test('members move to a second region only after its network was checked', async () => {
    const add = { action: 'add', homeMembers: 2, secondMembers: 1 };
    await created();
    await fails(plan('planRegionChange', add), 'PreflightFailed', 'the DynamoDB table lacks the settings');
    await created({}, { settings: { hostedZone: { id: 'Z1' } } });
    refuse('ec2', 'DescribeSubnets');
    await fails(plan('planRegionChange', add), 'Refused');
  });

  test.each(['checkRotation', 'checkUpgrade', 'checkTlsMigration', 'checkAuthorityRotation', 'checkRegionChange'])(
    '%s rejects an unknown field',
    (task) => fails(run(task as TaskName, { request: { unknown: 1 } }), 'InvalidInput'),
  );
}
