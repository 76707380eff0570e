/** The optional network load balancer for clients without DNS discovery, and its VPC endpoint service. */
import { CfnOutput, Duration, type Stack } from 'aws-cdk-lib';
import { Port, SecurityGroup, VpcEndpointService } from 'aws-cdk-lib/aws-ec2';
import { NetworkLoadBalancer, NetworkTargetGroup, TargetType } from 'aws-cdk-lib/aws-elasticloadbalancingv2';
import { ArnPrincipal, type Role } from 'aws-cdk-lib/aws-iam';
import { clientPort } from '#model/dns/addresses.ts';
import type { LoadBalancerSetting } from '#model/record/clusterSettings.ts';
import { allowing, joined, onAnything } from '../operations/grants.ts';
import { acceptFinding, acceptWildcards } from '../operations/wildcards.ts';
import type { Settings } from '../settings/settings.ts';
import { isToken } from '../settings/tokens.ts';
import { acceptNetworkFindings, clientsOf, type Network } from './network.ts';

export interface LoadBalancer extends LoadBalancerSetting {
  readonly securityGroup: SecurityGroup;
}

/**
 * Creates a load balancer that forwards TCP, so that TLS ends at etcd. The agents register the targets: Auto Scaling
 * would also register learners and instances that are not members.
 */
export function createLoadBalancer(scope: Stack, settings: Settings, network: Network, agents: Role): LoadBalancer {
  const { vpc, subnets } = network;
  const port = Port.tcp(clientPort);
  const description = `Load balancer of the etcd cluster ${settings.cluster}`;
  const securityGroup = new SecurityGroup(scope, 'LoadBalancerSecurityGroup', { vpc, description });
  for (const client of clientsOf(settings.clientCidrs, settings.clientSecurityGroups))
    securityGroup.addIngressRule(client, port, 'clients');
  if (settings.clientCidrs.some(isToken)) acceptNetworkFindings({ securityGroup });
  network.securityGroup.addIngressRule(securityGroup, port, 'load balancer');
  const balancer = new NetworkLoadBalancer(scope, 'LoadBalancer', {
    vpc,
    vpcSubnets: { subnets: [...subnets], onePerAz: true },
    securityGroups: [securityGroup],
    // The only member of a zone is not a target while it restarts.
    crossZoneEnabled: true,
    // The addresses of other VPCs mean nothing here. The endpoint service and mutual TLS control their access.
    enforceSecurityGroupInboundRulesOnPrivateLinkTraffic: false,
  });
  acceptFinding(balancer, {
    id: 'AwsSolutions-ELB2',
    reason: 'A network load balancer only writes access logs for TLS listeners.',
  });
  const targets = new NetworkTargetGroup(scope, 'LoadBalancerTargets', {
    vpc,
    port: clientPort,
    targetType: TargetType.IP,
    // gRPC clients keep their connections for days, and would still use a member when it stops.
    connectionTermination: true,
    deregistrationDelay: Duration.seconds(10),
    healthCheck: { interval: Duration.seconds(10), healthyThresholdCount: 2, unhealthyThresholdCount: 2 },
  });
  balancer.addListener('Clients', { port: clientPort, defaultTargetGroups: [targets] });
  const { targetGroupArn } = targets;
  grantTargets(agents, targetGroupArn);
  const dnsName = balancer.loadBalancerDnsName;
  new CfnOutput(scope, 'LoadBalancerName', { value: dnsName, description: 'DNS name of the load balancer' });
  if (settings.endpointServicePrincipals.length > 0) {
    const service = new VpcEndpointService(scope, 'EndpointService', {
      vpcEndpointServiceLoadBalancers: [balancer],
      allowedPrincipals: settings.endpointServicePrincipals.map((arn) => new ArnPrincipal(arn)),
      acceptanceRequired: false,
    });
    const value = service.vpcEndpointServiceName;
    new CfnOutput(scope, 'EndpointServiceName', { value, description: 'Service name for interface VPC endpoints' });
  }
  return { dnsName, targetGroupArn, securityGroup };
}

function grantTargets(role: Role, targetGroupArn: string): void {
  const actions = ['elasticloadbalancing:RegisterTargets', 'elasticloadbalancing:DeregisterTargets'];
  const { statements, wildcards } = joined(
    allowing({ actions, resources: [targetGroupArn] }),
    onAnything('This call does not support resource-level permissions.', 'elasticloadbalancing:DescribeTargetHealth'),
    // RegisterTargets checks the addresses as its caller (Elastic Load Balancing guide: API permissions).
    onAnything(
      "EC2's Describe calls do not support resource-level permissions.",
      'ec2:DescribeInternetGateways',
      'ec2:DescribeSubnets',
      'ec2:DescribeVpcs',
    ),
  );
  for (const statement of statements) role.addToPrincipalPolicy(statement);
  acceptWildcards(role, wildcards);
}
