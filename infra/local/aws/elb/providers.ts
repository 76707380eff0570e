/** Load balancers, target groups and listeners as resources of a stack. */
import { randomBytes } from 'node:crypto';
import { type Providers, tagsOf, written } from '../cloudformation/provider.ts';
import type { LocalContext } from '../wire/service.ts';
import type { LoadBalancing } from './index.ts';

/** Instances have the addresses up to .250. */
const hosts = [251, 252, 253, 254];

export function loadBalancers({ region, account, network }: LocalContext, elb: LoadBalancing): Providers {
  const { groups, listeners, balancers } = elb;
  const newArn = (kind: string) => () =>
    `arn:aws:elasticloadbalancing:${region}:${account}:${kind}/etcd/${randomBytes(8).toString('hex')}`;
  return {
    'AWS::ElasticLoadBalancingV2::LoadBalancer': written(
      newArn('loadbalancer/net'),
      (arn) => {
        // AWS keeps the capitals of generated names.
        const dnsName = `etcd-LoadB-${arn.split('/').at(-1)}.elb.${region}.amazonaws.com`;
        const isFree = (address: string) => balancers.all().every((one) => one.address !== address);
        const address = balancers.get(arn)?.address ?? hosts.map((host) => `${network}.${host}`).find(isFree);
        if (address === undefined) throw new Error(`the local AWS supports ${hosts.length} load balancers`);
        balancers.put(arn, { dnsName, address });
        return { DNSName: dnsName };
      },
      balancers.delete,
    ),
    'AWS::ElasticLoadBalancingV2::TargetGroup': written(
      newArn('targetgroup'),
      (arn, { Port, HealthCheckIntervalSeconds = 30, HealthyThresholdCount = 5, TargetGroupAttributes }) => {
        const attributes = tagsOf(TargetGroupAttributes);
        groups.put(arn, {
          arn,
          port: Number(Port),
          targets: groups.get(arn)?.targets ?? [],
          initialMs: 1_000 * Number(HealthCheckIntervalSeconds) * Number(HealthyThresholdCount),
          delayMs: 1_000 * Number(attributes['deregistration_delay.timeout_seconds'] ?? 300),
          terminatesConnections: attributes['deregistration_delay.connection_termination.enabled'] === 'true',
        });
      },
      groups.delete,
    ),
    'AWS::ElasticLoadBalancingV2::Listener': {
      async create({ properties: { LoadBalancerArn, Port, DefaultActions } }) {
        const [{ TargetGroupArn: groupArn }] = DefaultActions as [{ TargetGroupArn: string }];
        const address = balancers.get(String(LoadBalancerArn))?.address ?? '';
        const listener = { arn: newArn('listener/net')(), address, port: Number(Port), groupArn };
        await elb.listen(listener);
        listeners.put(listener.arn, listener);
        return { physicalId: listener.arn, attributes: {} };
      },
      delete({ physicalId }) {
        const listener = listeners.get(physicalId);
        if (listener !== null) elb.close(listener);
        listeners.delete(physicalId);
      },
    },
  };
}
