/**
 * EC2: instances as local processes, launch templates, and networks that can be described and peered.
 *
 * Not supported: RunInstances, hibernation, creating networks by API (CloudFormation does). Networks
 * have no effect on traffic: instances communicate over loopback, with any routes and security groups.
 */

import { randomBytes } from 'node:crypto';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { InstanceLinks } from '../../links/index.ts';
import type { Account } from '../account/index.ts';
import { sessionArn } from '../iam/access.ts';
import type { ObjectStore } from '../s3/store.ts';
import type { Callers } from '../wire/callers.ts';
import { type Documents, documents } from '../wire/documents.ts';
import { AwsError, type LocalContext, type Service } from '../wire/service.ts';
import { imageOperations } from './images.ts';
import {
  type DeadHost,
  type Instance,
  isNoLongerShown,
  type LaunchSpecification,
  tagNotForMetadata,
} from './instance.ts';
import { createMachine, type Machine } from './machine.ts';
import type { MetadataSource } from './metadata.ts';
import { ec2Operations } from './operations.ts';
import { freezeProcesses } from './processes.ts';
import { templateOperations } from './templateOperations.ts';
import { typeOperations } from './typeOperations.ts';
import { type PeeringParts, peeringOperations } from './vpc/peeringOperations.ts';
import { routeOperations } from './vpc/routeOperations.ts';
import { ruleOperations } from './vpc/ruleOperations.ts';
import { vpcOperations } from './vpc/vpcOperations.ts';

export { zonesOf } from './typeOperations.ts';

export interface Ec2 extends Service {
  /** Oldest first. Terminated instances are included as long as EC2 shows them. */
  instances(): readonly Instance[];
  machine(instanceId: string): Machine | null;
  /** Runs the instances that boot from now on as other machines, such as the containers of `npm test -- --host`. */
  runOn(create: (source: MetadataSource) => Machine): void;
  /** Launches one instance. Its first state is `pending`. */
  launch(specification: LaunchSpecification, place: Place): Instance;
  terminate(instanceId: string, reason: string): Promise<void>;
  /** Simulates a failed host: kills the processes, deletes the disk and sets the state to terminated. */
  lose(instanceId: string): Promise<void>;
  /** Simulates a host that dies without a change of its state: connections stay open, and nothing answers. */
  freeze(instanceId: string, deadHost: DeadHost): Promise<void>;
  /** Stops the processes and starts them again with the same disk. */
  reboot(instanceId: string): Promise<void>;
  /** Changes the target lifecycle state in the instance metadata, the scheduled events or the tags. */
  announce(instanceId: string, notice: Partial<Pick<Instance, 'targetLifecycleState' | 'events' | 'tags'>>): void;
  /** Calls the listener after each change of an instance's state, its scheduled events or its host. */
  onChange(listener: (instance: Instance) => void): void;
  /** Starts the instances that were running when the local AWS was closed. */
  start(): Promise<void>;
  stop(): Promise<void>;
}

export interface Place {
  readonly zone: string;
  readonly subnetId: string;
  readonly vpcId: string;
}

/** EC2 ends a StateTransitionReason with the time at which the stop or the termination began. */
const addTime = (reason: string): string =>
  `${reason} (${new Date().toISOString().slice(0, 19).replace('T', ' ')} GMT)`;

export interface Ec2Options {
  readonly objects: ObjectStore;
  readonly callers: Callers;
  readonly links: InstanceLinks;
  /** Checks whether the account may launch another instance. */
  readonly account: Pick<Account, 'admit'>;
  /**
   * Checks the permission of the instance's role, because user data reads objects with it.
   * @throws AwsError if access is denied
   */
  readonly mayRead: (arn: string, bucket: string, key: string) => void;
  /** Runs before user data. If it throws, the instance is running but never boots, as with a broken image on EC2. */
  readonly beforeBoot?: (instance: Instance) => void | Promise<void>;
  /** Returns the machine of an instance that does not run the agent; null for all others. */
  readonly otherMachine?: (instance: Instance) => Machine | null;
  readonly networks: PeeringParts;
}

const firstHost = 10;
const lastHost = 250;

export function createEc2(context: LocalContext, options: Ec2Options): Ec2 {
  const table: Documents<Instance> = documents(context.database, 'ec2_instances');
  const machines = new Map<string, Machine>();
  const listeners: ((instance: Instance) => void)[] = [];
  const ending = new Map<string, Promise<void>>();
  const stopping = new Map<string, Promise<void>>();

  let closing = false;
  const closed = Promise.withResolvers<void>();
  let createOther: ((source: MetadataSource) => Machine) | undefined;

  function find(instanceId: string): Instance {
    const instance = table.get(instanceId);
    if (instance === null || isNoLongerShown(instance, Date.now()))
      throw new AwsError('InvalidInstanceID.NotFound', `The instance ID '${instanceId}' does not exist`);
    return instance;
  }

  function all(): readonly Instance[] {
    const expired = table.all().filter((instance) => isNoLongerShown(instance, Date.now()));
    for (const { instanceId } of expired) table.delete(instanceId);
    return table.all();
  }

  function change(instanceId: string, changes: Partial<Instance>): void {
    const before = find(instanceId);
    const changed = { ...before, ...changes };
    table.put(instanceId, changed);
    context.events.emit('change', { topic: 'instances', id: instanceId });
    if (changed.state !== before.state || 'events' in changes || 'deadHost' in changes)
      for (const listener of listeners) listener(changed);
  }

  function machineOf(instanceId: string): Machine {
    const other = options.otherMachine?.(find(instanceId));
    if (other) return other;
    const get = (bucket: string, key: string) => {
      options.mayRead(sessionOf(context, find(instanceId)), bucket, key);
      return options.objects.get(bucket, key);
    };
    const source: MetadataSource = {
      region: context.region,
      instance: () => find(instanceId),
      credentials: () => options.callers.credentialsOf(sessionOf(context, find(instanceId))),
    };
    return createOther?.(source) ?? createMachine(context, options.links, { get, read: options.objects.read }, source);
  }

  async function awaitUserData({ launchedAt }: Instance): Promise<void> {
    const leftMs = Date.parse(launchedAt) + (context.slow?.bootMs ?? 0) - Date.now();
    if (context.slow && leftMs > 0) await sleep(leftMs, undefined, { ref: false });
  }

  async function run(instanceId: string): Promise<void> {
    if (closing) return;
    const { state, rebooting, deadHost } = find(instanceId);
    if (deadHost || (state !== 'pending' && state !== 'running')) return;
    const machine = machineOf(instanceId);
    machines.set(instanceId, machine);
    // EC2 reports `running` before user data has run.
    if (state === 'pending') change(instanceId, { state: 'running' });
    try {
      await awaitUserData(find(instanceId));
      await options.beforeBoot?.(find(instanceId));
      await machine.boot();
      if (closing) return;
      if (find(instanceId).state === 'running') change(instanceId, { booted: true });
    } catch (error) {
      if (closing) return;
      context.log(`${instanceId}: boot failed: ${(error as Error).message}`);
      change(instanceId, { booted: false, stateReason: (error as Error).message });
    }
    if (rebooting) await reboot(instanceId);
  }

  async function reboot(instanceId: string): Promise<void> {
    const { state, deadHost } = find(instanceId);
    if (deadHost || state !== 'running') return;
    change(instanceId, { rebooting: true });
    context.log(`${instanceId}: rebooting`);
    await machines.get(instanceId)?.reboot();
    if (!closing) change(instanceId, { rebooting: false });
  }

  function freeAddress(): string {
    const taken = new Set(all().flatMap(({ state, address }) => (state === 'terminated' ? [] : [address])));
    const last = Number(all().at(-1)?.address.split('.')[3] ?? firstHost - 1);
    // Round robin, so that the address of a terminated instance is not reused soon.
    for (let step = 1; step <= lastHost - firstHost + 1; step++) {
      const host = firstHost + ((last - firstHost + step) % (lastHost - firstHost + 1));
      const address = `${context.network}.${host}`;
      if (!taken.has(address)) return address;
    }
    throw new AwsError(
      'InsufficientFreeAddressesInSubnet',
      `All ${lastHost - firstHost + 1} addresses of ${context.network}.0/24 are in use.`,
    );
  }

  /** The disks and the private address stay (EC2 guide: How EC2 instance stop and start works). */
  function stopInstance(instanceId: string, how: 'stop' | 'cutPower'): Promise<void> {
    const { state, deadHost } = find(instanceId);
    if (state === 'stopped' || stopping.has(instanceId)) return Promise.resolve();
    const done = (async () => {
      change(instanceId, { state: 'stopping', stateReason: addTime('User initiated'), deadHost: undefined });
      const machine = machines.get(instanceId) ?? machineOf(instanceId);
      await machine[deadHost ? 'cutPower' : how]();
      machines.delete(instanceId);
      rmSync(join(machine.root, 'run'), { recursive: true, force: true });
      if (find(instanceId).state === 'stopping') change(instanceId, { state: 'stopped' });
    })().finally(() => stopping.delete(instanceId));
    stopping.set(instanceId, done);
    return done;
  }

  function startInstance(instanceId: string): void {
    if (find(instanceId).state !== 'stopped') return;
    change(instanceId, { state: 'pending', stateReason: '', launchedAt: new Date().toISOString() });
    setImmediate(() => void run(instanceId));
  }

  function end(instanceId: string, reason: string, how: 'stop' | 'cutPower'): Promise<void> {
    const { state, deadHost } = find(instanceId);
    if (state === 'terminated') return Promise.resolve();
    const running = ending.get(instanceId);
    if (running !== undefined) return running;
    const done = (async () => {
      change(instanceId, { state: 'shutting-down', stateReason: addTime(reason) });
      if (stopping.has(instanceId)) await stopping.get(instanceId);
      if (deadHost) await Promise.race([sleep(deadHost.shutdownMs, undefined, { ref: false }), closed.promise]);
      // Without a machine, the local AWS was closed during the termination. The remaining processes are stopped now.
      const machine = machines.get(instanceId) ?? machineOf(instanceId);
      await machine[deadHost ? 'cutPower' : how]();
      machines.delete(instanceId);
      rmSync(machine.root, { recursive: true, force: true });
      change(instanceId, { state: 'terminated', terminatedAt: new Date().toISOString() });
      options.links.forget(instanceId);
    })().finally(() => ending.delete(instanceId));
    ending.set(instanceId, done);
    return done;
  }

  const terminate = (instanceId: string, reason: string) => end(instanceId, reason, 'stop');
  const powerOff = (instanceId: string, reason: string) => end(instanceId, reason, 'cutPower');

  return {
    name: 'ec2',
    instances: all,
    machine: (instanceId) => machines.get(instanceId) ?? null,
    runOn(create) {
      createOther = create;
    },
    onChange: (listener) => void listeners.push(listener),
    terminate,
    lose: (instanceId) => powerOff(instanceId, 'Server.InternalError: the host failed'),
    async freeze(instanceId, deadHost) {
      const machine = machines.get(instanceId);
      if (machine !== undefined) await freezeProcesses(machine.root);
      change(instanceId, { deadHost });
    },
    reboot,
    announce: change,
    launch(specification, place) {
      const running = all().filter(({ state }) => state === 'pending' || state === 'running');
      options.account.admit(
        specification.instanceType,
        running.map(({ instanceType }) => instanceType),
      );
      const invalidKey = tagNotForMetadata(specification);
      if (invalidKey !== undefined)
        throw new AwsError(
          'InvalidParameterValue',
          `'${invalidKey}' is not a valid tag key. Tag keys must match pattern ([0-9a-zA-Z\\-_+=,.@:]{1,255}), and must not be a reserved name ('.', '..', '_index')`,
        );
      const instanceId = `i-${randomBytes(9).toString('hex').slice(0, 17)}`;
      const instance: Instance = {
        ...specification,
        ...place,
        instanceId,
        state: 'pending',
        address: freeAddress(),
        launchedAt: new Date().toISOString(),
        booted: false,
      };
      table.put(instanceId, instance);
      context.log(`${instanceId}: launched at ${instance.address} in ${place.zone}`);
      change(instanceId, {});
      setImmediate(() => void run(instanceId));
      return instance;
    },
    async start() {
      const live = all().filter(({ state }) => state !== 'terminated');
      await Promise.all(
        live.map(({ instanceId, state }) => {
          if (state === 'shutting-down') return terminate(instanceId, 'User initiated');
          if (state === 'stopping') return stopInstance(instanceId, 'stop');
          const booted = run(instanceId);
          return Promise.race([booted, machines.get(instanceId)?.waiting ?? booted]);
        }),
      );
    },
    async stop() {
      closing = true;
      closed.resolve();
      await Promise.all([...ending.values(), ...stopping.values()]);
      await Promise.all(
        [...machines].map(([id, machine]) => (table.get(id)?.deadHost ? machine.cutPower() : machine.stop())),
      );
      machines.clear();
    },
    operations: {
      ...ec2Operations({ all, find, terminate, powerOff, reboot, stopInstance, startInstance }),
      ...templateOperations(context),
      ...imageOperations(context),
      ...typeOperations(context),
      ...vpcOperations(context, options.networks.vpcs),
      ...ruleOperations(context, options.networks.vpcs),
      ...routeOperations(context, options.networks),
      ...peeringOperations(context, options.networks),
    },
  };
}

/** Returns the session name that EC2 uses for an instance's role. */
function sessionOf({ account }: LocalContext, { roleName, instanceId }: Instance): string {
  return sessionArn(account, roleName, instanceId);
}
