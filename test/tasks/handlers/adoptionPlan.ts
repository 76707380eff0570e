/** The task that checks whether an adoption can start. It changes nothing. */
import { beforeEach, expect, jest, test } from '@jest/globals';
import type { OldClusterSurvey } from '../../../agent/protocol.ts';
import { buildAdoptionPlan } from '../../../tasks/adoption/decide/adoptionPlan.ts';
import { type Agent, setAgents } from '../../fakes/agents.ts';
import { factsWith, group } from '../adoption/facts.ts';
import { expiredClientWarning, recordExpiredClient } from '../expiredClient.ts';
import { localAws } from '../localCluster.ts';
import { changes, executionThat, fails, given, run, setGroup } from './runTask.ts';

const { adopt, legacyNames, surveys } = factsWith();
const { endpoints } = adopt;
const surveyOldCluster = surveys[0]?.result as OldClusterSurvey;
const settings = { members: 1, quotaMiB: 2_048, compactionHours: 0, adopt, legacyNames };
const deployed = (items: object = {}) => given({ lock: null, settings, ...items });
const adopting = (more: object) => ({ settings: { ...settings, adopt: { endpoints, ...more } } });
const values = { keys: 2, largest: { key: '/small', bytes: 10 } };
const oldValues = { '': { ...values, next: null } };
const setAgent = (agent: Agent = {}) => setAgents({ surveyOldCluster, oldValues }, { 'i-7': agent });
const plan = (action = 'adopt', admitsClients = true) =>
  run('planAdoption', { request: { action, ignore: [] }, admitsClients });

/** The stack `old` has the group of the facts, and the new instances admit its members. */
function setOldStack(): void {
  const { autoscaling, ec2 } = localAws.services;
  const Instances = [...group.addresses].map(([InstanceId, PrivateIpAddress]) => ({ InstanceId, PrivateIpAddress }));
  const oldGroup = {
    AutoScalingGroupName: 'old-group',
    ...{ DefaultCooldown: 300, AvailabilityZones: ['a'], HealthCheckType: 'EC2', CreatedTime: new Date(0) },
    MinSize: 3,
    MaxSize: 3,
    DesiredCapacity: 3,
    SuspendedProcesses: [{ ProcessName: 'AZRebalance' }],
    Instances: Instances.map(({ InstanceId }) => ({
      InstanceId,
      LifecycleState: 'InService',
      AvailabilityZone: 'a',
      HealthStatus: 'Healthy',
      ProtectedFromScaleIn: false,
    })),
  };
  const describeGroups = autoscaling.operations.DescribeAutoScalingGroups;
  jest
    .spyOn(autoscaling.operations, 'DescribeAutoScalingGroups')
    .mockImplementation((input, caller) =>
      input.AutoScalingGroupNames?.[0] === 'old-group' || input.Filters?.[0].Values[0] === 'old'
        ? { AutoScalingGroups: [oldGroup] }
        : describeGroups?.(input, caller),
    );
  const IpPermissions = [{ IpProtocol: '-1', IpRanges: [{ CidrIp: '10.0.0.0/24' }] }];
  for (const [operation, output] of Object.entries({
    DescribeInstances: { Reservations: [{ Instances }] },
    DescribeLaunchTemplateVersions: { LaunchTemplateVersions: [{ LaunchTemplateData: { SecurityGroupIds: ['sg'] } }] },
    DescribeSecurityGroups: { SecurityGroups: [{ GroupId: 'sg', IpPermissions }] },
  }))
    jest.spyOn(ec2.operations, operation).mockReturnValue(output);
}

export function adoptionPlanTests(): void {
  beforeEach(() => {
    setGroup(['i-7']);
    setAgent();
    setOldStack();
  });

  test.each([
    [{ stack: 'old' }, [group]],
    [{ group: 'old-group' }, [group]],
    [{}, []],
  ])('the plan has the old group that %j names, also after a rollback', async (named, oldGroups) => {
    await deployed({ ...adopting(named), adoption: { phase: 'rolledBack' }, bootstrap: { adopted: true } });
    const facts = factsWith(
      {},
      {
        cluster: process.env.CLUSTER ?? '',
        members: 1,
        values: { ...values, problem: '' },
        oldGroups,
        adopt: { endpoints, ...named },
      },
    );
    expect([await plan(), changes]).toEqual([buildAdoptionPlan(facts), []]);
  });

  test('a value above maxRequestBytes is refused, in whichever part of the keys it is', async () => {
    const large = { keys: 3, largest: { key: '/large', bytes: 1_800_000 }, next: 'Yg==' };
    setAgent({ oldValues: { '': { ...values, next: 'YQ==' }, 'YQ==': large, 'Yg==': oldValues[''] } });
    await deployed();
    await fails(plan(), 'PreflightFailed', 'the key /large has 1800000 bytes');
    await deployed({ settings: { ...settings, flags: ['max-request-bytes=2000000'] } });
    expect((await plan()).comparison).toContain('largest of 7 values: 1800000 bytes with its key /large');
  });

  test('the plan warns of expired client certificates, after its own warnings', async () => {
    await deployed();
    const { warnings } = await plan();
    await recordExpiredClient();
    expect((await plan()).warnings).toEqual([...warnings, expect.stringMatching(expiredClientWarning)]);
  });

  test('the plan waits for a transient problem, and is refused while it lasts', async () => {
    await deployed();
    setAgent({ silent: true, forMs: 30_000 });
    await fails(plan(), 'PreflightFailed', 'has changed nothing: on i-7, the agent cannot query the old cluster');
    expect(await plan()).toHaveProperty('old.clusterId', 'c1');
  });

  test('the refusal has all lasting problems', async () => {
    await deployed(adopting({ group: 'other' }));
    await fails(plan('adopt', false), 'PreflightFailed', 'has no such Auto Scaling group; no client may connect');
  });

  test.each([
    ['adopt', 'PreflightFailed', 'has held the operation lock', { lock: { holder: executionThat('RUNNING') } }],
    ['resume', 'PreflightFailed', 'no adoption is under way', {}],
    ['adopt', 'PreflightFailed', 'ClusterBootstrap has created cluster', { bootstrap: {} }],
    ['adopt', 'Error', 'does not have the setting adopt', { settings: {} }],
  ] as const)('%s fails with %s: %s', async (action, fault, message, items) => {
    await deployed(items);
    await fails(plan(action), fault, message);
  });

  test('the adoption of an ended execution continues without the preflight', async () => {
    await deployed({ lock: { holder: executionThat('FAILED') }, adoption: { phase: 'adopted', old: {} } });
    setAgent({ silent: true });
    expect(await plan('resume')).toMatchObject({ steps: ['Continue from the phase adopted.'], old: null });
  });

  test.each([
    [{ stack: 'old' }, undefined, 'set the size of old-group to 0'],
    [{ group: 'old-group' }, undefined, 'Leave the instances of old-group running'],
    [{ group: 'old-group' }, true, 'set the size of old-group to 0'],
  ])('with %j and emptyGroup %s, the plan ends with: %s', async (named, emptyGroup, text) => {
    await deployed(adopting(named));
    const request = { action: 'adopt', ignore: [], emptyGroup };
    expect((await run('planAdoption', { request, admitsClients: true })).steps.at(-1)).toContain(text);
  });

  test('emptyGroup needs a group', async () => {
    await deployed(adopting({}));
    const request = { action: 'adopt', ignore: [], emptyGroup: true };
    await fails(run('planAdoption', { request, admitsClients: true }), 'PreflightFailed', 'names no stack or group');
  });

  test.each(['adopted', 'finished'])(
    'finish in the phase %s needs a member list without old members',
    async (phase) => {
      await deployed({ adoption: { phase, old: { members: [{ name: 'old-1' }] } } });
      setAgent({ lists: ['i-7', 'old-1'] });
      await fails(plan('finish'), 'PreflightFailed', 'the old member old-1 is still in the member list');
      setAgent({ lists: ['i-7'] });
      expect(await plan('finish')).toMatchObject({ old: null });
    },
  );

  test('only the name of this cluster confirms the adoption', async () => {
    const check = (confirm = process.env.CLUSTER) => run('checkAdoption', { request: { confirm } });
    expect(await check()).toMatchObject({ isConfirmed: true });
    await fails(check('other'), 'InvalidInput');
  });
}
