/** The operations of the EC2 API. */
import { AwsError, type Service } from '../wire/service.ts';
import { type DescribeInput, describing } from './describing.ts';
import { instanceAttributes } from './filters.ts';
import { type Instance, type InstanceState, stateOf, toApi } from './instance.ts';

export interface Ec2Actions {
  /** Returns the instances that EC2 still shows, oldest first. */
  all(): readonly Instance[];
  /** @throws AwsError if the instance does not exist */
  find(instanceId: string): Instance;
  terminate(instanceId: string, reason: string): Promise<void>;
  /** Terminates an instance without a shutdown of its processes. */
  powerOff(instanceId: string, reason: string): Promise<void>;
  reboot(instanceId: string): Promise<void>;
  stopInstance(instanceId: string, how: 'stop' | 'cutPower'): Promise<void>;
  startInstance(instanceId: string): void;
}

interface IdsInput {
  readonly InstanceIds?: readonly string[];
}

interface ShutdownInput extends IdsInput {
  /** Runs no shutdown scripts, and flushes nothing (EC2 guide: Methods for terminating an instance). */
  readonly SkipOsShutdown?: boolean;
  readonly Hibernate?: boolean;
}

export function ec2Operations(actions: Ec2Actions): Service['operations'] {
  const { all, find, terminate, powerOff, reboot, stopInstance, startInstance } = actions;

  /** Returns the states before and after. Rejects the whole request if one instance is in a refused state. */
  function changeStates(
    { InstanceIds = [] }: IdsInput,
    refused: readonly InstanceState[],
    change: (id: string) => unknown,
  ): readonly object[] {
    refuseUnknown(InstanceIds, find);
    const before = InstanceIds.map(find);
    const wrong = before.find(({ state }) => refused.includes(state));
    if (wrong !== undefined)
      throw new AwsError(
        'IncorrectInstanceState',
        `The instance '${wrong.instanceId}' is not in a state that allows this: it is ${wrong.state}.`,
      );
    for (const { instanceId } of before) change(instanceId);
    return before.map(({ instanceId, state }) => ({
      InstanceId: instanceId,
      PreviousState: stateOf(state),
      CurrentState: stateOf(find(instanceId).state),
    }));
  }

  return {
    DescribeInstances: (input: DescribeInput & IdsInput) => {
      refuseBoth(input);
      refuseUnknown(input.InstanceIds, find);
      const items = describing(input, {
        all: all(),
        ids: input.InstanceIds,
        id: 'instance-id',
        notFound: 'InvalidInstanceID.NotFound',
        attributes: instanceAttributes,
      });
      return { Reservations: items.map((instance) => ({ Instances: [toApi(instance)] })) };
    },
    /** By default, EC2 describes only running instances (EC2 API: DescribeInstanceStatus). */
    DescribeInstanceStatus: ({ InstanceIds }: IdsInput) => {
      refuseUnknown(InstanceIds, find);
      const running = (InstanceIds?.map(find) ?? all()).filter(({ state }) => state === 'running');
      return {
        InstanceStatuses: running.map(({ instanceId, events = [] }) => ({
          InstanceId: instanceId,
          Events: events.map((event) => ({ ...event, NotBefore: new Date(event.NotBefore) })),
        })),
      };
    },
    TerminateInstances: (input: ShutdownInput) => ({
      TerminatingInstances: changeStates(input, [], (id) =>
        (input.SkipOsShutdown ? powerOff : terminate)(id, 'User initiated'),
      ),
    }),
    StopInstances: (input: ShutdownInput) => {
      if (input.Hibernate)
        throw new AwsError('UnsupportedHibernationConfiguration', 'The instances were launched without hibernation.');
      const stop = (id: string) => stopInstance(id, input.SkipOsShutdown ? 'cutPower' : 'stop');
      return { StoppingInstances: changeStates(input, ['pending', 'shutting-down', 'terminated'], stop) };
    },
    StartInstances: (input: IdsInput) => ({
      StartingInstances: changeStates(input, ['stopping', 'shutting-down', 'terminated'], startInstance),
    }),
    RebootInstances: ({ InstanceIds = [] }: IdsInput) => {
      refuseUnknown(InstanceIds, find);
      const chosen = InstanceIds.map(find);
      const wrong = chosen.find(({ state }) => state !== 'running');
      if (wrong !== undefined) {
        throw new AwsError(
          'IncorrectState',
          `The instance '${wrong.instanceId}' is not in a state from which it can be rebooted: it is ${wrong.state}.`,
        );
      }
      for (const { instanceId } of chosen) void reboot(instanceId);
    },
  };
}

const instanceId = /^i-([0-9a-f]{8}|[0-9a-f]{17})$/;

/**
 * Rejects the whole request for one invalid id. Checks the format of all ids first, then whether the instances exist.
 */
function refuseUnknown(ids: readonly string[] = [], find: Ec2Actions['find']): void {
  const malformed = ids.find((id) => !instanceId.test(id));
  if (malformed !== undefined) throw new AwsError('InvalidInstanceID.Malformed', `Invalid id: "${malformed}"`);
  const unknown = ids.filter((id) => !isKnown(id, find));
  if (unknown.length === 0) return;
  const what = unknown.length === 1 ? `ID '${unknown[0]}' does` : `IDs '${unknown.join(', ')}' do`;
  throw new AwsError('InvalidInstanceID.NotFound', `The instance ${what} not exist`);
}

function isKnown(id: string, find: Ec2Actions['find']): boolean {
  try {
    return find(id) !== null;
  } catch {
    return false;
  }
}

function refuseBoth({ InstanceIds, MaxResults }: DescribeInput & IdsInput): void {
  if (MaxResults === undefined || InstanceIds === undefined) return;
  throw new AwsError(
    'InvalidParameterCombination',
    'The parameter instancesSet cannot be used with the parameter maxResults',
  );
}
