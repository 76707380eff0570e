/**
 * Decides whether a cluster can use a VPC that another account shares. Only its owner can associate a hosted zone with
 * it, peer it, or change its routes (VPC guide: Responsibilities and permissions for owners and participants). Pure.
 */

export interface SharedVpc {
  readonly id: string;
  /** Id of the account. */
  readonly owner: string;
  readonly region: string;
  readonly needsPeering: boolean;
  /** The zone of the setting `hostedZone.id`. Its `vpcs` are null if it is missing or denied, and empty if it is public. */
  readonly zone: { readonly id: string; readonly vpcs: readonly string[] | null } | null;
}

export function whySharedVpcIsUnfit({ id, owner, region, needsPeering, zone }: SharedVpc): string | null {
  const shared = `${id} belongs to the account ${owner}`;
  if (needsPeering) return `${shared}, so this account cannot connect it to another region: use a VPC of this account`;
  if (zone?.vpcs?.includes(id) || zone?.vpcs?.length === 0) return null;
  const options = `--hosted-zone-id ${zone?.vpcs ? zone.id : 'ID'} --vpc VPCRegion=${region},VPCId=${id}`;
  const steps = [
    ...(zone?.vpcs
      ? []
      : ['create a private hosted zone in this account, and set etcd-appliance.hostedZone to its name and id']),
    `run 'aws route53 create-vpc-association-authorization ${options}'`,
    `let the owner run 'aws route53 associate-vpc-with-hosted-zone ${options}'`,
  ];
  const foreign = zone?.vpcs === null ? `, and the zone ${zone.id} cannot be read in this account` : '';
  return `${shared}, which alone can associate a hosted zone with it${foreign}: ${steps.join(', then ')} (docs/accounts.md#a-shared-vpc)`;
}
