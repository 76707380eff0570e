/**
 * EC2 and an Auto Scaling group as agents see them: instances, the lifecycle hook of termination, and the desired
 * capacity. Keeps earlier responses for stale reads.
 */
import type { AutoScalingGroup } from '../../../../agent/clients/aws/group.ts';
import type { Random } from '../random.ts';
import type { Timeline } from '../timeline.ts';
import type { Watch } from '../watch.ts';

export interface CloudInstance {
  readonly instanceId: string;
  readonly address: string;
  readonly zone: string;
  state: 'pending' | 'running' | 'shutting-down' | 'terminated';
  /** Null: not or no longer in the group. */
  lifecycle: 'Pending' | 'InService' | 'Terminating:Wait' | 'Terminating:Proceed' | 'Terminating:Retained' | null;
  hookDeadlineMs: number;
  endedAtMs: number;
}

export interface CloudAnswer {
  readonly atMs: number;
  readonly group: AutoScalingGroup;
  readonly instances: readonly Readonly<CloudInstance>[];
}

export interface Cloud {
  readonly instances: readonly CloudInstance[];
  desired: number;
  /** Returns the state of at most `ageMs` ago. */
  answer(ageMs: number): CloudAnswer;
  completeHook(instanceId: string): void;
  renewHook(instanceId: string): void;
  /** Begins the hook of a retained instance again. */
  restartHook(instanceId: string): void;
  /** Auto Scaling terminates an instance, through the hook. */
  terminate(instanceId: string): void;
  /** Cuts the power permanently: EC2 reports the instance as terminated, and Auto Scaling notices it later. */
  lose(instanceId: string): void;
  find(instanceId: string): CloudInstance | undefined;
}

export interface CloudOptions {
  readonly timeline: Timeline;
  readonly random: Random;
  readonly watch: Watch;
  readonly booted: (instance: CloudInstance) => void;
  readonly ended: (instance: CloudInstance) => void;
}

const hookMs = 15 * 60_000;
const lookEveryMs = 3_000;
/** EC2 describes terminated instances for about an hour. This is shorter, so that both responses occur. */
const describedMs = 8 * 60_000;
const keptAnswersMs = 30_000;
const zones = ['a', 'b', 'c'];

export function createCloud(options: CloudOptions, desired: number): Cloud {
  const { timeline, random, watch, booted, ended } = options;
  const instances: CloudInstance[] = [];
  const answers: CloudAnswer[] = [];
  let count = 0;
  const cloud: Cloud = { instances, desired, answer, completeHook, renewHook, restartHook, terminate, lose, find };
  timeline.after(0, look);

  function find(instanceId: string): CloudInstance | undefined {
    return instances.find((one) => one.instanceId === instanceId);
  }

  function answer(ageMs: number): CloudAnswer {
    note();
    return answers.findLast(({ atMs }) => atMs <= timeline.nowMs - ageMs) ?? (answers[0] as CloudAnswer);
  }

  function note(): void {
    const members = instances.filter(({ lifecycle }) => lifecycle !== null);
    answers.push({
      atMs: timeline.nowMs,
      group: {
        name: 'members',
        desiredCapacity: cloud.desired,
        deleting: false,
        suspendedProcesses: [],
        instances: members.map(({ instanceId, lifecycle, zone }) => ({
          instanceId,
          lifecycleState: lifecycle ?? '',
          zone,
        })),
      },
      instances: instances.map((instance) => ({ ...instance })),
    });
    while ((answers[1]?.atMs ?? Number.POSITIVE_INFINITY) < timeline.nowMs - keptAnswersMs) answers.shift();
  }

  function look(): void {
    const { nowMs } = timeline;
    for (const one of instances) checkOn(one);
    for (const old of instances.filter(
      ({ state, endedAtMs }) => state === 'terminated' && nowMs - endedAtMs > describedMs,
    ))
      if (old.lifecycle === null) instances.splice(instances.indexOf(old), 1);
    const wanted = instances.filter(({ lifecycle }) => lifecycle === 'Pending' || lifecycle === 'InService');
    if (wanted.length < cloud.desired) launch();
    else for (const one of wanted.slice(0, wanted.length - cloud.desired)) terminate(one.instanceId);
    note();
    timeline.after(lookEveryMs, look);
  }

  function checkOn(instance: CloudInstance): void {
    if (instance.lifecycle === 'Terminating:Wait' && instance.hookDeadlineMs <= timeline.nowMs) {
      watch.say('GROUP', `the hook of ${instance.instanceId} has timed out`);
      watch.count('hooks timed out');
      instance.lifecycle = 'Terminating:Retained';
    }
    const broken = instance.state === 'shutting-down' || instance.state === 'terminated';
    if (instance.lifecycle === 'InService' && broken && random.chance(0.1)) terminate(instance.instanceId);
  }

  function launch(): void {
    const instanceId = `i-${String(++count).padStart(3, '0')}`;
    const zone = zones[count % zones.length] ?? 'a';
    const instance: CloudInstance = {
      instanceId,
      address: freeAddress(),
      zone,
      state: 'pending',
      lifecycle: 'Pending',
      hookDeadlineMs: 0,
      endedAtMs: 0,
    };
    instances.push(instance);
    watch.say('GROUP', `launches ${instanceId} at ${instance.address}`);
    timeline.after(random.between(3_000, 15_000), () => {
      if (instance.state !== 'pending') return;
      instance.state = 'running';
      if (instance.lifecycle === 'Pending') instance.lifecycle = 'InService';
      booted(instance);
    });
  }

  /** EC2 reuses the addresses of terminated instances. */
  function freeAddress(): string {
    const used = new Set(instances.filter(({ state }) => state !== 'terminated').map(({ address }) => address));
    const again = instances.filter(({ state, address }) => state === 'terminated' && !used.has(address));
    return again.length > 0 && random.chance(0.3) ? random.pick(again).address : `10.0.0.${count}`;
  }

  function terminate(instanceId: string): void {
    const instance = find(instanceId);
    if (instance === undefined || (instance.lifecycle !== 'InService' && instance.lifecycle !== 'Pending')) return;
    watch.say('GROUP', `terminates ${instanceId}`);
    instance.lifecycle = 'Terminating:Wait';
    instance.hookDeadlineMs = timeline.nowMs + hookMs;
  }

  function completeHook(instanceId: string): void {
    const instance = find(instanceId);
    if (instance?.lifecycle !== 'Terminating:Wait')
      throw new Error('ValidationError: no active Lifecycle Action found');
    watch.say('GROUP', `the hook of ${instanceId} is completed`);
    proceed(instance);
  }

  function renewHook(instanceId: string): void {
    const instance = find(instanceId);
    if (instance?.lifecycle !== 'Terminating:Wait')
      throw new Error('ValidationError: no active Lifecycle Action found');
    instance.hookDeadlineMs = timeline.nowMs + hookMs;
  }

  function restartHook(instanceId: string): void {
    const instance = find(instanceId);
    if (instance?.lifecycle !== 'Terminating:Retained') return;
    instance.lifecycle = 'Terminating:Wait';
    renewHook(instanceId);
  }

  function proceed(instance: CloudInstance): void {
    instance.lifecycle = 'Terminating:Proceed';
    end(instance);
    timeline.after(random.between(5_000, 30_000), () => {
      instance.lifecycle = null;
    });
  }

  function end(instance: CloudInstance): void {
    if (instance.state === 'shutting-down' || instance.state === 'terminated') return;
    instance.state = 'shutting-down';
    ended(instance);
    timeline.after(random.between(2_000, 20_000), () => {
      instance.state = 'terminated';
      instance.endedAtMs = timeline.nowMs;
    });
  }

  function lose(instanceId: string): void {
    const instance = find(instanceId);
    if (instance !== undefined) end(instance);
  }

  return cloud;
}
