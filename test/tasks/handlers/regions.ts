/** The tasks of a region change. */

import { expect, jest, test } from '@jest/globals';
import { findInstances } from '../../../tasks/bootstrap/steps.ts';
import { terminateUnjoined } from '../../../tasks/regions/terminateUnjoined.ts';
import { stubVariable, unstubVariables } from '../../environment.ts';
import { setAgents } from '../../fakes/agents.ts';
import { now, pass } from '../../fakes/time.ts';
import { localAws } from '../localCluster.ts';
import { changeRecord } from '../regions/decide/regionFacts.ts';
import {
  before,
  changes,
  fails,
  given,
  groupIn,
  home,
  refuse,
  run,
  runTwice,
  second,
  setGroup,
  stored,
  three,
} from './runTask.ts';

const record = changeRecord({ token: 3, home, second, from: { home: 3, second: 0 }, to: { home: 2, second: 1 } });
/** Sets the second region's group, and records a change that moves one of three members there. */
function changing(instances: readonly string[], desired = instances.length, more: object = {}) {
  setGroup(instances, { region: second, desired });
  return given({ regions: { ...record, ...more } });
}
const measuredAt = (ms: number | null) => [{ member: 'i-1', roundTrips: [{ address: '10.1.0.1', ms }] }];
const slow = { heartbeatIntervalMs: 500, electionTimeoutMs: 5_000 };
const ended = (how: string) => ['write regions', `audit: region change ${how}: ${home} 2, ${second} 1`];

/** Gives a region the VPC `vpc-N` with one subnet, or no subnet. Returns the queries for peering connections. */
async function setNetwork(region: string, n: number, exists = true) {
  const { operations } = (await localAws.region(region)).services.ec2;
  const answer = (name: string, output: object) => jest.spyOn(operations, name).mockReturnValue(output);
  const VpcId = `vpc-${n}`;
  answer('DescribeSubnets', { Subnets: exists ? [{ SubnetId: 'subnet-a', VpcId, CidrBlock: `10.${n}.1.0/24` }] : [] });
  answer('DescribeVpcs', { Vpcs: [{ VpcId, CidrBlock: `10.${n}.0.0/16` }] });
  answer('DescribeRouteTables', { RouteTables: [{ RouteTableId: `rtb-${n}`, Associations: [{ Main: true }] }] });
  for (const name of ['DescribeLaunchTemplateVersions', 'DescribeInstances']) answer(name, {});
  return answer('DescribeVpcPeeringConnections', {});
}

export function regionTests(): void {
  test('a region is added only if its network is connected, and the refusal names each problem', async () => {
    await given({ bootstrap: { createdAt: 'then' }, lock: null, settings: { hostedZone: { id: 'Z1' } } });
    setGroup(['i-2']);
    setGroup([], { region: second });
    setAgents({ lists: ['i-2'], leader: 'i-2' });
    const request = { action: 'add', region: second, homeMembers: 2, secondMembers: 1, maxRoundTripMs: 200 };
    const problems = () =>
      run('planRegionChange', { request }).catch(({ message }) =>
        message
          .split(/cannot be changed: |; /)
          .slice(1)
          .map((problem: string) => problem.split(':')[0]),
      );
    const [peerings] = await Promise.all([setNetwork(home, 1), setNetwork(second, 2)]);
    expect(await problems()).toEqual([
      `there is no peering connection between vpc-1 in ${home} and vpc-2 in ${second}`,
      `the route table rtb-1 in ${home} has no route to 10.2.1.0/24 (members in ${second})`,
      `the route table rtb-2 in ${second} has no route to 10.1.1.0/24 (members in ${home})`,
      `members in ${home} have no security group`,
      `members in ${second} have no security group`,
      'the hosted zone Z1 does not exist',
    ]);
    expect(peerings).toHaveBeenCalledTimes(2);
    for (const missing of [home, second]) {
      await Promise.all([setNetwork(home, 1, missing !== home), setNetwork(second, 2, missing !== second)]);
      expect(await problems()).toEqual([`the VPC of the members in ${missing} does not exist`]);
    }
  });

  test('round trips are not measured without instances, and the error names each empty region', async () => {
    for (const region of [home, second]) setGroup([], { region });
    await fails(run('chooseMeasuringInstances'), 'InstanceNotReachable', `in service yet in ${home}, ${second}`);
  });

  test('a new cluster in two regions waits until each region has its number of instances with addresses', async () => {
    const find = () => {
      stubVariable('REGION_MEMBERS', '2,1');
      return findInstances({ deadline: '2999-01-01T00:00:00Z' }).finally(unstubVariables);
    };
    const setAddresses = async (region: string, ...ids: string[]) => {
      const Instances = ids.map((InstanceId) => ({ InstanceId, PrivateIpAddress: `10.0.0.${InstanceId.at(-1)}` }));
      const { operations } = (await localAws.region(region)).services.ec2;
      jest.spyOn(operations, 'DescribeInstances').mockReturnValue({ Reservations: [{ Instances }] });
    };
    await Promise.all([setAddresses(home, 'i-1', 'i-2'), setAddresses(second)]);
    for (const instances of [[], ['i-8']]) {
      setGroup(instances, { region: second });
      expect(await find()).toMatchObject({ verdict: 'waiting', instances: [] });
    }
    await setAddresses(second, 'i-8');
    const instances = [1, 2, 8].map((n) => ({ instanceId: `i-${n}`, address: `10.0.0.${n}` }));
    expect(await find()).toMatchObject({ verdict: 'ready', instances });
  });

  test('there is no change to abandon in a cluster that never had one', async () => {
    await fails(run('planRegionChange', { request: { action: 'abandon' } }), 'PreflightFailed', 'no halted region');
  });

  test.each([
    ['has no member', three, undefined],
    ['has got a member since the plan', [...three, 'i-8'], true],
  ])('a resumed change whose second region %s allows only measured joins', async (_, lists, allowsJoining) => {
    await changing(['i-8']);
    setAgents({ lists });
    const plan = { ...record, cluster: process.env.CLUSTER, action: 'add', origin: record.from };
    await run('beginRegionChange', { plan });
    const lock = await stored('lock');
    expect([lock?.allowsRepairs, lock?.allowsJoining]).toEqual([true, allowsJoining]);
  });

  test('the start and the end of a change are recorded once', async () => {
    await changing(['i-8'], 1, { token: 2, endedAt: 'then' });
    const plan = { ...record, cluster: process.env.CLUSTER, action: 'add' };
    const beganAt = now();
    const started = await runTwice('beginRegionChange', { plan });
    expect(started).toEqual({ output: { beganAt }, changes: ['write lock', 'write lock', ...ended('started')] });
    const report = { beganAt, endedAt: now(), abandoned: false, done: ['step'], next: [expect.any(String)] };
    const finished = await runTwice('finishRegionChange', { steps: ['step'] });
    expect(finished).toMatchObject({ output: report, changes: ['write lock', ...ended('ended')] });
  });

  test.each([
    [0, 1, ['SetDesiredCapacity 1', 'write lock']],
    [2, 2, []],
  ])('enableRegion changes a capacity of %d to %d, once', async (desired, desiredCapacity, calls) => {
    await changing([], desired);
    expect(await runTwice('enableRegion')).toEqual({ output: { desiredCapacity }, changes: ['write lock', ...calls] });
    expect(groupIn(second).desired).toBe(desiredCapacity);
  });

  test('members may restart for a new timing until instances may join', async () => {
    await changing(['i-8']);
    const timing = await run('changeTiming', { measured: measuredAt(200), maxRoundTripMs: 200 });
    const { heartbeatIntervalMs, electionTimeoutMs } = timing;
    expect(timing).toMatchObject({ roundTripMs: 200, members: three });
    expect(heartbeatIntervalMs).toBeGreaterThan(300);
    expect(changes).toEqual(['write lock', 'write timing', expect.stringMatching(/^audit: heartbeat of/)]);
    expect(await stored('timing')).toMatchObject({ heartbeatIntervalMs, electionTimeoutMs, roundTripMs: 200 });
    expect(await stored('lock')).toMatchObject({ allowsRestarts: true });
    expect(await stored(`audit#${now()}#timing-3`)).toMatchObject({ why: 'a round trip takes 200 ms' });
    expect(await run('allowJoining')).toEqual({ open: true });
    const { allowsJoining, allowsRestarts } = (await stored('lock')) ?? {};
    expect([allowsJoining, allowsRestarts]).toEqual([true, undefined]);
  });

  test.each([
    ['3.5.36', 1_000, 'all members are in one region'],
    ['3.4.45', 5_000, 'etcd before 3.5 cannot get a shorter election timeout safely'],
  ])('back in one region, etcd %s gets an election timeout of %d ms', async (version, electionTimeoutMs, why) => {
    await given({ timing: slow });
    setAgents({ version });
    const timing = await run('changeTiming', { measured: [], maxRoundTripMs: 200 });
    expect(timing).toMatchObject({ electionTimeoutMs, roundTripMs: 0 });
    expect(await stored(`audit#${now()}#timing-3`)).toMatchObject({ why });
  });

  test('a round trip that is too long or fails changes nothing', async () => {
    await given();
    await fails(run('changeTiming', { measured: measuredAt(201), maxRoundTripMs: 200 }), 'RegionsTooFar', '201 ms');
    expect(changes).toEqual([]);
    await fails(run('recordTiming', { measured: measuredAt(null) }), 'PreflightFailed', 'cannot reach 10.1.0.1');
    expect(changes).toEqual([]);
  });

  test.each([
    ['has not started', { timing: slow }, 5_000, ['write timing']],
    ['has no timing', { bootstrap: {} }, 5_000, ['write timing']],
    ['has started', { bootstrap: {}, timing: { ...slow, roundTripMs: 7 } }, 7, []],
  ])('the first timing is only written before the start: a cluster that %s', async (_, items, roundTripMs, calls) => {
    await given(items);
    expect(await run('recordTiming', { measured: measuredAt(5_000) })).toMatchObject({ roundTripMs, members: [] });
    expect(changes).toEqual(calls);
  });

  const choose = () => run('chooseMove', { stateInput: { plan: record } });

  test('a move is chosen after a transient problem, but not while a member is unhealthy', async () => {
    await changing([], 1, { to: { home: 4, second: 0 } });
    setAgents({}, { 'i-2': { unwell: 'i-2 lags', forMs: 70_000 } });
    await fails(choose(), 'MemberNotHealthy', 'before the next member: i-2 lags');
    const label = expect.stringMatching(/^add-[0-9a-f]{16}$/);
    expect((await choose()).move).toMatchObject({ step: 'add', region: home, known: three, label });
    expect(changes).toEqual(['write lock', 'write lock']);
  });

  test('the summary and the lock name the member of each move, and its region', async () => {
    await changing([]);
    const adding = await choose();
    expect(adding.summary).toContain(`adds a new instance in ${second}, as move 1 of 2 from 3 + 0 to 2 + 1`);
    before('DescribeAutoScalingGroups', 3, () => setGroup(['i-8'], { region: second }));
    const added = await run('addMember', { move: adding.move, stateInput: adding });
    expect(added).toMatchObject({ summary: expect.stringContaining(`adds i-8 in ${second}`), move: adding.move });
    expect((await stored('lock'))?.step).toMatchObject({ instanceId: 'i-8', region: second, change: 'joins' });

    setAgents({ lists: [...three, 'i-8'] });
    const { summary, move } = await choose();
    expect(summary).toContain(`removes ${move.old} in ${home}, as move 2 of 2`);
    expect((await stored('lock'))?.step).toMatchObject({ instanceId: move.old, region: home, change: 'leaves' });
  });

  test('unused capacity is lowered at the end, but an instance that starts meanwhile is removed by name', async () => {
    await changing([], 1, { to: record.from });
    expect((await choose()).move).toMatchObject({ step: 'done' });
    expect(changes).toEqual(['write lock', 'SetDesiredCapacity 0', 'write lock']);
    setGroup([], { region: second, desired: 1 });
    before('DescribeAutoScalingGroups', 3, () => setGroup(['i-8'], { region: second }));
    expect((await choose()).move).toMatchObject({ step: 'remove', old: 'i-8' });
    expect(groupIn(second).desired).toBe(1);
  });

  test.each([
    [['i-8'], 1, 2, ['SetDesiredCapacity 2']],
    [['i-8', 'i-9'], 2, 2, []],
    [['i-8'], 3, 3, []],
  ])('addMember for the member i-8 in %j changes a capacity of %d to %d', async (ids, desired, wanted, calls) => {
    setGroup(ids, { region: second, desired, maxSize: wanted });
    await given();
    const move = { region: second, known: [...three, 'i-8'] };
    for (const expected of [calls, []]) {
      await run('addMember', { move, stateInput: { plan: record, step: {} } });
      expect([groupIn(second).desired, changes.filter((one) => one !== 'write lock')]).toEqual([wanted, expected]);
    }
  });

  test('addMember fails at the max size', async () => {
    setGroup(three, { maxSize: 3 });
    await given();
    await fails(run('addMember', { move: { region: home, known: three } }), 'PreflightFailed', 'its max size is 3');
  });

  test.each([3, 2])('removeMember terminates once, and leaves the target capacity 2 of %d', async (desired) => {
    setGroup(three, { desired });
    await changing(['i-8']);
    const { changes } = await runTwice('removeMember', { move: { region: home, old: 'i-1' } });
    expect(changes).toEqual(['write lock', 'TerminateInstance i-1', `audit: terminated instance i-1 in ${home}`]);
    expect(groupIn().desired).toBe(2);
  });

  test('disableRegion terminates only the instance of the second region that has not joined', async () => {
    setGroup([...three, 'i-4']);
    await changing(['i-8']);
    const output = { members: { home: 3, second: 0 } };
    expect(await runTwice('disableRegion')).toEqual({ output, changes: ['write lock', 'TerminateInstance i-8'] });
    expect(groupIn(second).desired).toBe(0);
  });

  test.each([
    [{ lists: [...three, 'i-8'] }, 'RegionsTooFar', `${second} has 1 instead of 0`],
    [{ lists: ['i-1', 'i-2'] }, 'RegionsTooFar', `${home} has 2 instead of 3`],
    [{ silent: true }, 'Error', 'no member returned the member list'],
  ] as const)('disableRegion terminates nothing if the agents report %j', async (agents, fault, message) => {
    await changing(['i-8']);
    setAgents(agents);
    await fails(run('disableRegion'), fault, message);
    expect(changes).toEqual(['write lock']);
  });

  test.each([
    [['i-8'], 'TerminateInstance i-8'],
    [[], 'SetDesiredCapacity 0'],
  ])('a change with %j in the second region is abandoned with %s', async (instances, call) => {
    await changing(instances, 1);
    const output = { abandoned: true, done: [], next: [] };
    const changes = ['write lock', call, ...ended('abandoned')];
    expect(await runTwice('abandonRegionChange')).toMatchObject({ output, changes });
  });

  test.each([
    ['refused by AWS', () => refuse('autoscaling', 'DescribeAutoScalingGroups', 'Refused', second)],
    ['no member returned the member list', () => setAgents({ silent: true })],
    ['is still above 0', () => before('DescribeAutoScalingGroups', 3, () => setGroup(['i-8'], { region: second }))],
    // The request never ends.
    ['within 60 s', () => before('DescribeAutoScalingGroups', 1, () => new Promise(() => pass(60_000)))],
  ])('a change is abandoned without changing a group, with the advice "%s"', async (advice, prepare) => {
    await changing([], 1);
    prepare();
    expect(await run('abandonRegionChange')).toMatchObject({ next: [expect.stringContaining(advice)] });
    expect(changes).toEqual(['write lock', ...ended('abandoned')]);
  });

  test('facts that are too old change no group', async () => {
    setGroup(['i-8'], { region: second, desired: 2 });
    const late = () => true;
    const [terminate, lower] = [[{ region: second, instanceId: 'i-8' }], [{ region: second, capacity: 1 }]];
    await fails(terminateUnjoined({ terminate, lower: [] }, late), 'Error', 'was not terminated');
    await fails(terminateUnjoined({ terminate: [], lower }, late), 'Error', 'is still above 1');
    for (const capacity of [2, 3]) await terminateUnjoined({ terminate: [], lower: [{ region: second, capacity }] });
    expect(changes).toEqual([]);
  });
}
