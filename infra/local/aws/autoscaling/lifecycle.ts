/** Brings instances into service and terminates them through the group's lifecycle hooks. */
import { randomUUID } from 'node:crypto';
import type { Ec2 } from '../ec2/index.ts';
import { atomically, type Documents, documents } from '../wire/documents.ts';
import type { LocalContext } from '../wire/service.ts';
import { type GroupMember, isReleased, type LifecycleState } from './group.ts';
import {
  type ActionResult,
  actionOf,
  afterHeartbeat,
  deadlineOf,
  type LifecycleAction,
  type LifecycleHook,
} from './hooks.ts';
import { createTimers } from './timers.ts';

/**
 * How long an instance is `Terminating` before its hooks, and `Terminating:Proceed` before it is retained. AWS names
 * these states, but no time (Auto Scaling guide: Manage retained instances). A deletion polls every 2 s.
 */
const passingMs = 2_500;

export interface Lifecycle {
  /** By `GROUP/NAME`. */
  readonly hooks: Documents<LifecycleHook>;
  actions(): readonly LifecycleAction[];
  /** Brings a running instance into service. */
  launched(member: GroupMember): void;
  /**
   * Terminates an instance after its hooks. They also run for one that EC2 has already terminated (public reports:
   * getsocial-rnd/ecs-drain-lambda issue 6, cattle-ops/terraform-aws-gitlab-runner pull request 1117).
   */
  terminate(member: GroupMember): void;
  complete(action: LifecycleAction, result: ActionResult, why: string): void;
  heartbeat(action: LifecycleAction): void;
  /** Resumes the pending actions after a restart. */
  start(): void;
  stop(): void;
}

interface Parts {
  readonly ec2: Ec2;
  readonly members: Documents<GroupMember>;
  readonly retains: (group: string) => boolean;
  /** Called after a change that may affect the group's capacity. */
  readonly changed: () => void;
}

export function createLifecycle(context: LocalContext, { ec2, members, retains, changed }: Parts): Lifecycle {
  const { database } = context;
  const hooks = documents<LifecycleHook>(database, 'autoscaling_hooks');
  const actions = documents<LifecycleAction>(database, 'autoscaling_actions');
  const passings = createTimers();
  let timer: NodeJS.Timeout | undefined;
  let running = false;

  const waitingFor = (instanceId: string) => actions.all().filter((action) => action.instanceId === instanceId);
  const hooksOf = ({ group }: GroupMember) => hooks.all().filter((hook) => hook.group === group);
  const put = (member: GroupMember, lifecycleState: LifecycleState, passesTo?: GroupMember['passesTo']) => {
    const { passesTo: _, ...rest } = member;
    members.put(member.instanceId, { ...rest, lifecycleState, ...(passesTo && { passesTo }) });
    if (passesTo) passLater(member);
    context.events.emit('change', { topic: 'instances', id: member.instanceId });
  };

  function launched(member: GroupMember): void {
    atomically(database, () => {
      ec2.announce(member.instanceId, { targetLifecycleState: 'InService' });
      put(member, 'InService');
    });
    changed();
  }

  const stateOf = (id: string) => ec2.instances().find(({ instanceId }) => instanceId === id)?.state ?? 'terminated';

  function terminate(member: GroupMember): void {
    const { instanceId } = member;
    atomically(database, () => {
      if (stateOf(instanceId) !== 'terminated') ec2.announce(instanceId, { targetLifecycleState: 'Terminated' });
      if (hooksOf(member).length > 0) put(member, 'Terminating', 'Terminating:Wait');
      else end(member, 'Terminating');
    });
  }

  function passLater({ instanceId }: GroupMember): void {
    if (running) passings.ensure(instanceId, passingMs, () => atomically(database, () => pass(instanceId)));
  }

  function pass(instanceId: string): void {
    const member = members.get(instanceId);
    if (member?.passesTo === 'Terminating:Wait') beginHooks(member);
    if (member?.passesTo !== 'Terminating:Retained') return;
    if (retains(member.group)) put(member, 'Terminating:Retained');
    else end(member, 'Terminating:Proceed');
  }

  function beginHooks(member: GroupMember): void {
    const begun = hooksOf(member).map((hook) => actionOf(hook, member.instanceId, randomUUID(), Date.now()));
    for (const action of begun) actions.put(action.token, action);
    if (begun.length > 0) put(member, 'Terminating:Wait');
    else end(member, 'Terminating:Proceed');
    arm();
  }

  function end(member: GroupMember, lifecycleState: LifecycleState): void {
    put(member, lifecycleState);
    if (stateOf(member.instanceId) !== 'terminated') return void ec2.terminate(member.instanceId, 'Auto Scaling');
    members.delete(member.instanceId);
    changed();
  }

  /**
   * Terminates the instance, unless the group retains it after ABANDON, which also skips the remaining hooks. The guide
   * makes no exception for instances that are stopped or that EC2 has terminated, so those are retained too.
   */
  function complete(action: LifecycleAction, result: ActionResult, why: string): void {
    const { instanceId, hook, group } = action;
    context.log(`${group}: lifecycle hook ${hook} of ${instanceId}: ${result}, ${why}`);
    atomically(database, () => {
      actions.delete(action.token);
      if (result === 'ABANDON') dropActions(instanceId);
      const member = members.get(instanceId);
      if (member === null || waitingFor(instanceId).length > 0) return;
      if (result === 'ABANDON' && retains(group)) put(member, 'Terminating:Proceed', 'Terminating:Retained');
      else end(member, 'Terminating:Proceed');
    });
    arm();
  }

  function dropActions(instanceId: string): void {
    for (const { token } of waitingFor(instanceId)) actions.delete(token);
  }

  /** Uses one timer for the earliest deadline. */
  function arm(): void {
    clearTimeout(timer);
    const deadlines = actions.all().map(deadlineOf);
    if (!running || deadlines.length === 0) return;
    timer = setTimeout(expire, Math.max(0, Math.min(...deadlines) - Date.now()));
  }

  function expire(): void {
    for (const action of actions.all()) {
      if (deadlineOf(action) <= Date.now()) complete(action, action.defaultResult, 'deadline passed');
    }
    arm();
  }

  function resume(member: GroupMember): void {
    if (member.passesTo) passLater(member);
    else if (isReleased(member)) end(member, member.lifecycleState);
    else if (member.lifecycleState === 'Pending' && stateOf(member.instanceId) === 'running') launched(member);
  }

  return {
    hooks,
    actions: actions.all,
    launched,
    terminate,
    complete,
    heartbeat(action) {
      actions.put(action.token, afterHeartbeat(action, Date.now()));
      arm();
    },
    start() {
      running = true;
      for (const member of members.all()) resume(member);
      for (const { instanceId, token } of actions.all()) if (members.get(instanceId) === null) actions.delete(token);
      arm();
    },
    stop() {
      running = false;
      passings.cancelAll();
      clearTimeout(timer);
    },
  };
}
