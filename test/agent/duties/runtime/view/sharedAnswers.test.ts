/** When a view of the cluster reads EC2 and Auto Scaling again, and when it uses the last answers. */
import { describe, expect, test } from '@jest/globals';
import type { Need } from '#model/rules/regionReads.ts';
import type { Ec2Instance } from '../../../../../agent/clients/aws/group.ts';
import { type Facts, listed, ours, running, surroundings } from '../../viewedCluster.ts';

/** A cluster that has not changed for an hour, whose regions were read at second 0. Tests change its lists. */
async function idle(more: Facts = {}) {
  const [members, instances, silent] = [[...ours], [...running], [] as string[]];
  const cluster = surroundings({ members, instances, silent, ...more });
  await cluster.readClusterView();
  cluster.after(3_600_000);
  await cluster.readClusterView();
  let second = 0;
  /** Reads a view in each second up to this one. @returns the seconds in which each service was called */
  async function until(last: number, need?: Need) {
    const called = { ec2: [] as number[], autoscaling: [] as number[] };
    while (second < last) {
      second++;
      cluster.after(1_000);
      cluster.reads.length = 0;
      await cluster.readClusterView(need);
      for (const service of cluster.reads) called[service].push(second);
    }
    return called;
  }
  const setState = (state: string) => instances.splice(2, 1, { ...(running[2] as Ec2Instance), state });
  const third = async (need?: Need) => (await cluster.readClusterView(need)).state?.members[2]?.instance;
  return { ...cluster, members, instances, silent, until, setState, third };
}

describe('an idle cluster', () => {
  test('is read once a minute, and once in ten minutes by an agent that only looks for the members', async () => {
    expect(await (await idle()).until(130)).toEqual({ ec2: [60, 120], autoscaling: [60, 120] });
    expect((await (await idle()).until(1_200, 'members')).ec2).toEqual([600, 1_200]);
  });

  test('is read once for views at the same time', async () => {
    const cluster = await idle();
    cluster.after(60_000);
    cluster.reads.length = 0;
    await Promise.all([cluster.state(), cluster.state(), cluster.readClusterView('fresh')]);
    expect(cluster.reads).toEqual(['autoscaling', 'ec2']);
  });

  test('has no view if a read is due and fails, although older answers exist', async () => {
    let fails = false;
    const cluster = await idle({ group: async () => (fails ? Promise.reject(new Error('no answer')) : {}) });
    fails = true;
    cluster.after(60_000);
    expect(await cluster.readClusterView()).toEqual({ state: null, reason: 'no answer' });
  });
});

describe('a member that falls silent', () => {
  test('makes the agent read at once, and then more and more seldom', async () => {
    const cluster = await idle();
    await cluster.until(9);
    cluster.silent.push('10.0.0.3');
    expect((await cluster.until(120)).ec2).toEqual([10, 22, 34, 46, 64, 84, 104]);
  });

  test('stays under close watch of an instance that waits for its place', async () => {
    const cluster = await idle();
    cluster.silent.push('10.0.0.3');
    await cluster.until(600, 'waiting');
    expect((await cluster.until(660, 'waiting')).ec2).toHaveLength(5);
  });

  test('is queried once in the view that reads again', async () => {
    const cluster = await idle();
    await cluster.until(9);
    cluster.silent.push('10.0.0.3');
    cluster.setState('terminated');
    cluster.queried.length = 0;
    await cluster.until(10);
    expect(cluster.queried).toEqual([['10.0.0.1', '10.0.0.2', '10.0.0.3']]);
  });

  test('is gone after two answers, 5 s apart', async () => {
    const cluster = await idle();
    await cluster.until(9);
    cluster.silent.push('10.0.0.3');
    cluster.setState('terminated');
    await cluster.until(14);
    expect(await cluster.third()).toBe('unknown');
    await cluster.until(15);
    expect(await cluster.third()).toBe('gone');
  });

  test('is not gone if the agent only reads the same answer again', async () => {
    const cluster = await idle();
    await cluster.until(9);
    cluster.silent.push('10.0.0.3');
    cluster.instances.pop();
    await cluster.until(10);
    await cluster.until(20, 'members');
    expect(await cluster.third('members')).toBe('unknown');
  });

  test('is gone with the first answer `terminated` after its instance was shutting down, and not before', async () => {
    const cluster = await idle();
    cluster.silent.push('10.0.0.3');
    cluster.setState('shutting-down');
    await cluster.until(40);
    expect(await cluster.third('fresh')).toBe('live');
    cluster.setState('terminated');
    cluster.after(2_000);
    expect(await cluster.third('fresh')).toBe('gone');
  });

  test.each([
    ['running', 'Terminating:Wait', true],
    ['stopped', 'Terminating:Wait', true],
    ['shutting-down', 'InService', true],
    ['running', 'InService', false],
    ['stopped', 'Standby', false],
  ])('on an instance that is %s and %s has a dead host after a minute: %s', async (state, lifecycleState, isDead) => {
    const instances = [{ instanceId: running[2]?.instanceId ?? '', lifecycleState, zone: '' }];
    const cluster = await idle({ group: async () => ({ instances }) });
    const isDeadAt = async (second: number) => {
      await cluster.until(second);
      return (await cluster.readClusterView()).state?.members[2]?.isSilentInTermination === true;
    };
    cluster.setState(state);
    expect(await isDeadAt(200)).toBe(false);
    cluster.silent.push('10.0.0.3');
    expect([await isDeadAt(250), await isDeadAt(270)]).toEqual([false, isDead]);
  });

  test('is not removed on old answers: a fresh view finds an instance that EC2 had denied twice', async () => {
    const cluster = await idle();
    cluster.silent.push('10.0.0.3');
    const denied = cluster.instances.splice(2);
    await cluster.until(20);
    cluster.instances.push(...denied);
    cluster.after(2_000);
    expect([await cluster.third(), await cluster.third('fresh')]).toEqual(['gone', 'live']);
  });

  test('causes no read if this cluster did not start it', async () => {
    const cluster = await idle({ members: [...ours, listed('old-1', '10.0.9.1')], silent: ['10.0.9.1'] });
    expect((await cluster.until(59)).ec2).toEqual([]);
  });
});

test('if no member answers, every agent reads at once, and finds members on other instances', async () => {
  const cluster = await idle();
  await cluster.until(9);
  cluster.members.splice(0, 3, listed('i-00000004', '10.0.0.4'));
  cluster.silent.push('10.0.0.1', '10.0.0.2', '10.0.0.3');
  cluster.instances.splice(0, 3, { instanceId: 'i-00000004', state: 'running', address: '10.0.0.4', zone: 'a' });
  expect((await cluster.readClusterView('members')).state?.members).toMatchObject([{ instance: 'live' }]);
});

test('a new member makes every agent read its instance', async () => {
  const cluster = await idle({ claims: ['i-00000004'] });
  await cluster.until(9);
  cluster.members.push(listed('i-00000004', '10.0.0.4'));
  cluster.instances.push({ instanceId: 'i-00000004', state: 'running', address: '10.0.0.4', zone: 'a' });
  expect((await cluster.until(100, 'members')).ec2).toEqual([10]);
});

describe('only the groups are read', () => {
  test('after a change of the members', async () => {
    const cluster = await idle();
    await cluster.until(9);
    cluster.members.pop();
    expect(await cluster.until(20)).toEqual({ ec2: [], autoscaling: [10] });
  });

  test('until they show a member whose agent has noted that it leaves', async () => {
    let [isLeaving, lifecycleState] = [false, 'InService'];
    const group = async () => ({ instances: [{ instanceId: 'i-00000002', zone: 'a', lifecycleState }] });
    const cluster = await idle({ record: { isLeaving: async () => isLeaving }, group });
    await cluster.until(9);
    isLeaving = true;
    expect(await cluster.until(11)).toEqual({ ec2: [], autoscaling: [10] });
    lifecycleState = 'Terminating:Wait';
    expect((await cluster.until(12)).autoscaling).toEqual([12]);
    await cluster.until(13);
    expect((await cluster.until(20)).autoscaling).toEqual([]);
  });

  test('before a member is added', async () => {
    let desiredCapacity = 3;
    const cluster = await idle({ group: async () => ({ desiredCapacity }) });
    await cluster.until(9);
    desiredCapacity = 1;
    expect(await cluster.until(10, 'capacity')).toEqual({ ec2: [], autoscaling: [10] });
    expect((await cluster.state()).group.desiredCapacity).toBe(1);
  });

  test('by an instance that waits to join or to leave', async () => {
    expect(await (await idle()).until(50, 'waiting')).toEqual({ ec2: [], autoscaling: [20, 40] });
  });
});

test('a region that a deployment adds is read at once', async () => {
  const regions: object[] = [];
  const cluster = await idle({ record: { settings: async () => ({ groupName: 'group', regions }) } });
  regions.push({ region: 'far' });
  expect((await cluster.state()).regions).toHaveLength(2);
});
