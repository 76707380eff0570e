/** The filters of EC2's Describe operations, with the wildcards `*` and `?`. Pure. */
import { isLike } from '../iam/patterns.ts';
import { AwsError } from '../wire/service.ts';
import type { Instance } from './instance.ts';

export interface Filter {
  readonly Name?: string;
  readonly Values?: readonly string[];
}

/** The values of a resource by filter name. `tag:KEY` is valid for any key. */
export type Attributes = Readonly<Record<string, readonly string[]>>;

/**
 * Returns true if the resource matches every filter. A filter matches with any of its values.
 * @throws AwsError for an unknown filter
 */
export function matches(attributes: Attributes, filters: readonly Filter[]): boolean {
  return filters.every(({ Name = '', Values = [] }) => {
    const actual = Object.hasOwn(attributes, Name) ? attributes[Name] : Name.startsWith('tag:') ? [] : undefined;
    if (actual === undefined) throw new AwsError('InvalidParameterValue', `The filter '${Name}' is invalid`);
    return actual.some((value) => Values.some((wanted) => isLike(value, wanted)));
  });
}

export function tagAttributes(tags: Readonly<Record<string, string>>): Attributes {
  const own = Object.entries(tags).map(([key, value]) => [`tag:${key}`, [value]] as const);
  return { 'tag-key': Object.keys(tags), ...Object.fromEntries(own) };
}

export function instanceAttributes(instance: Instance): Attributes {
  return {
    'instance-id': [instance.instanceId],
    'instance-state-name': [instance.state],
    'instance-type': [instance.instanceType],
    'private-ip-address': [instance.address],
    'availability-zone': [instance.zone],
    'vpc-id': [instance.vpcId],
    'subnet-id': [instance.subnetId],
    ...tagAttributes(instance.tags),
  };
}
