/** The targets of the load balancer (Elastic Load Balancing API, version 2015-12-01). */
import type { Target } from '#etcd/targets.ts';
import type { Aws } from './aws.ts';
import { all, textAt } from './xml.ts';

/** Each call throws an AwsCallError with AWS's error code. */
export interface TargetGroup {
  /** Omits targets whose deregistration has ended. */
  targets(): Promise<readonly Target[]>;
  register(addresses: readonly string[]): Promise<void>;
  deregister(addresses: readonly string[]): Promise<void>;
}

export function createTargetGroup(aws: Pick<Aws, 'query'>, arn: string): TargetGroup {
  function call(action: string, addresses: readonly string[] = []) {
    const targets = Object.fromEntries(addresses.map((address, index) => [`Targets.member.${index + 1}.Id`, address]));
    return aws.query('elasticloadbalancing', arn.split(':')[3] ?? '', action, { TargetGroupArn: arn, ...targets });
  }
  const change = (action: string) => async (addresses: readonly string[]) => {
    if (addresses.length > 0) await call(action, addresses);
  };
  return {
    async targets() {
      const answer = await call('DescribeTargetHealth');
      return all(answer, 'DescribeTargetHealthResult', 'TargetHealthDescriptions', 'member').map((one) => ({
        address: textAt(one, 'Target', 'Id'),
        state: textAt(one, 'TargetHealth', 'State'),
      }));
    },
    register: change('RegisterTargets'),
    deregister: change('DeregisterTargets'),
  };
}
