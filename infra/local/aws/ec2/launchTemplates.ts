/** Launch templates, which CloudFormation creates. */
import { createParameters } from '../ssm/parameters.ts';
import { type Documents, documents } from '../wire/documents.ts';
import type { LocalContext } from '../wire/service.ts';
import type { LaunchSpecification } from './instance.ts';

export interface LaunchTemplate {
  readonly id: string;
  readonly name: string;
  /** Newest last; version N is entry N - 1. */
  readonly versions: readonly LaunchTemplateData[];
}

/** Assigns a role to instances. All regions share the instance profiles, like the rest of IAM. */
export interface InstanceProfile {
  readonly name: string;
  readonly arn: string;
  readonly roleName: string;
}

/** The fields of `LaunchTemplateData` (AWS::EC2::LaunchTemplate) that the local AWS uses. */
export interface LaunchTemplateData {
  readonly ImageId?: string;
  readonly InstanceType?: string;
  readonly UserData?: string;
  readonly SecurityGroupIds?: readonly string[];
  readonly IamInstanceProfile?: { readonly Arn?: string; readonly Name?: string };
  readonly MetadataOptions?: { readonly InstanceMetadataTags?: 'enabled' | 'disabled' };
  readonly NetworkInterfaces?: readonly { readonly Groups?: readonly string[] }[];
  readonly TagSpecifications?: readonly {
    readonly ResourceType: string;
    readonly Tags?: readonly { readonly Key: string; readonly Value: string }[];
  }[];
}

export interface Network {
  readonly templates: Documents<LaunchTemplate>;
  readonly profiles: Documents<InstanceProfile>;
  /**
   * Returns the specification of a template's version.
   * @throws Error if the template, version or instance profile does not exist
   */
  specification(template: { readonly id: string; readonly version: string }): LaunchSpecification;
}

/** Returns the launch templates of a region. */
export function templatesOf({ database }: Pick<LocalContext, 'database'>): Documents<LaunchTemplate> {
  return documents<LaunchTemplate>(database, 'ec2_launch_templates');
}

/** Returns the number for `$Latest`, `$Default` or a number as text. The newest version is always the default one. */
export function versionOf({ versions }: LaunchTemplate, version: string): number {
  return version === '$Latest' || version === '$Default' ? versions.length : Number(version);
}

/** @param profiles of IAM, which all regions share */
export function createNetwork(context: LocalContext, profiles: Documents<InstanceProfile>): Network {
  const templates = templatesOf(context);
  const parameters = createParameters(context);
  return {
    templates,
    profiles,
    specification({ id, version }) {
      const template = templates.get(id);
      const data = template?.versions[versionOf(template, version) - 1];
      if (data === undefined) throw new Error(`the launch template ${id} has no version ${version}`);
      const name = data.IamInstanceProfile?.Name ?? data.IamInstanceProfile?.Arn?.split('/').at(-1) ?? '';
      const profile = profiles.get(name);
      if (profile === null)
        throw new Error(`the launch template ${id} refers to an instance profile that does not exist: '${name}'`);
      const tags = data.TagSpecifications?.find(({ ResourceType }) => ResourceType === 'instance')?.Tags ?? [];
      return {
        // Auto Scaling guide: Use AWS Systems Manager parameters instead of AMI IDs in launch templates.
        imageId: (data.ImageId ?? '').replace(/^resolve:ssm:(.*)/, (_, name) => parameters.value(name)),
        // The default of RunInstances.
        instanceType: data.InstanceType ?? 'm1.small',
        securityGroupIds: data.SecurityGroupIds ?? data.NetworkInterfaces?.[0]?.Groups ?? [],
        roleName: profile.roleName,
        instanceProfileArn: profile.arn,
        userData: data.UserData ?? '',
        tags: Object.fromEntries(tags.map(({ Key, Value }) => [Key, Value])),
        tagsInMetadata: data.MetadataOptions?.InstanceMetadataTags === 'enabled',
      };
    },
  };
}
