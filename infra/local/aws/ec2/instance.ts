/** The data of an instance. */
import { typeOf } from '../account/instanceTypes.ts';

export type InstanceState = 'pending' | 'running' | 'stopping' | 'stopped' | 'shutting-down' | 'terminated';

export interface Instance {
  readonly instanceId: string;
  readonly state: InstanceState;
  /** Private IPv4 address, which is a loopback address of this machine. */
  readonly address: string;
  readonly zone: string;
  readonly subnetId: string;
  readonly vpcId: string;
  readonly imageId: string;
  readonly instanceType: string;
  readonly securityGroupIds: readonly string[];
  /** Name of the role in its instance profile. */
  readonly roleName: string;
  readonly instanceProfileArn: string;
  /** Base64, as in the launch template. */
  readonly userData: string;
  readonly tags: Readonly<Record<string, string>>;
  /** ISO 8601 */
  readonly launchedAt: string;
  readonly terminatedAt?: string;
  readonly stateReason?: string;
  /** True after user data has run. If it failed, `stateReason` contains the error. */
  readonly booted: boolean;
  /** True during a reboot. An interrupted reboot is repeated at the next start. */
  readonly rebooting?: boolean;
  /** The target lifecycle state of Auto Scaling in the instance metadata; absent if there is none. */
  readonly targetLifecycleState?: TargetLifecycleState;
  /** Scheduled events, with a time in ISO 8601. EC2 only describes them, and Auto Scaling acts on them. */
  readonly events?: readonly { readonly Code: string; readonly Description: string; readonly NotBefore: string }[];
  readonly deadHost?: DeadHost | undefined;
}

/** A host that runs nothing, while EC2 reports its instance as running. A stop moves the instance to another host. */
export interface DeadHost {
  /** When its group acts on the failed status checks, in epoch milliseconds. AWS promises only "a few minutes". */
  readonly unhealthyAtMs: number;
  /** How long a termination stays in `shutting-down`. */
  readonly shutdownMs: number;
}

export type TargetLifecycleState = 'InService' | 'Standby' | 'Detached' | 'Terminated';

/** EC2 shows terminated instances "for a while", about an hour according to its guide. */
const shownAfterTerminationMs = 3_600_000;

/** Returns true if EC2 no longer shows the instance. */
export function isNoLongerShown({ terminatedAt }: Instance, nowMs: number): boolean {
  return terminatedAt !== undefined && Date.parse(terminatedAt) + shownAfterTerminationMs <= nowMs;
}

/** The fields of a launch template that the local AWS uses. */
export interface LaunchSpecification {
  readonly imageId: string;
  readonly instanceType: string;
  readonly securityGroupIds: readonly string[];
  readonly roleName: string;
  readonly instanceProfileArn: string;
  readonly userData: string;
  readonly tags: Readonly<Record<string, string>>;
  /** True if the template adds the tags to instance metadata. */
  readonly tagsInMetadata?: boolean;
}

/**
 * Returns a tag key that instance metadata cannot contain, or undefined. EC2 rejects a launch with such a key (EC2 user
 * guide: View tags for your EC2 instances using instance metadata).
 */
export function tagNotForMetadata({ tags, tagsInMetadata }: LaunchSpecification): string | undefined {
  if (!tagsInMetadata) return;
  // EC2 ignores the tags of AWS itself.
  const keys = Object.keys(tags).filter((key) => !key.startsWith('aws:'));
  return keys.find((key) => !/^[\w+=.,:@-]+$/.test(key) || ['.', '..', '_index'].includes(key));
}

const stateCodes: Readonly<Record<InstanceState, number>> = {
  pending: 0,
  running: 16,
  'shutting-down': 32,
  terminated: 48,
  stopping: 64,
  stopped: 80,
};

/** Returns the `InstanceState` of the EC2 API. */
export function stateOf(state: InstanceState): { Code: number; Name: InstanceState } {
  return { Code: stateCodes[state], Name: state };
}

/** Converts an instance to the SDK's form. */
export function toApi(instance: Instance): Record<string, unknown> {
  const gone = instance.state === 'terminated';
  return {
    InstanceId: instance.instanceId,
    ImageId: instance.imageId,
    InstanceType: instance.instanceType,
    State: stateOf(instance.state),
    LaunchTime: new Date(instance.launchedAt),
    Placement: { AvailabilityZone: instance.zone },
    Architecture: typeOf(instance.instanceType).architecture,
    CpuOptions: { CoreCount: typeOf(instance.instanceType).vCpus / 2, ThreadsPerCore: 2 },
    ...(!gone && { PrivateIpAddress: instance.address, SubnetId: instance.subnetId, VpcId: instance.vpcId }),
    IamInstanceProfile: { Arn: instance.instanceProfileArn },
    SecurityGroups: gone ? [] : instance.securityGroupIds.map((GroupId) => ({ GroupId, GroupName: GroupId })),
    Tags: Object.entries(instance.tags).map(([Key, Value]) => ({ Key, Value })),
    ...(instance.stateReason !== undefined && { StateTransitionReason: instance.stateReason }),
  };
}
