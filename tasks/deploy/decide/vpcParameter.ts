/** SSM parameter with the id of a region's VPC, in the home region. */
export function vpcParameter(cluster: string, region: string): string {
  return `/etcd-appliance/${cluster}/vpcs/${region}`;
}
