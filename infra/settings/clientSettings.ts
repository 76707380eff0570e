/** The settings for clients and for monitoring. */
import * as v from 'valibot';
import { cidr, matching, setting, whole } from './settingFields.ts';

const blocks = v.array(
  cidr(8, 32, 'an IPv4 block of /8 or smaller; the whole world is never allowed'),
  'a list of IPv4 blocks',
);
const groups = v.array(
  matching(/^sg-[0-9a-f]{8,17}$/, 'the id of a security group, sg-...'),
  'a list of ids of security groups',
);
const principal = 'the ARN of an account, a role or a user, such as arn:aws:iam::123456789012:root';

export const clientFields = {
  clientCidrs: setting(
    blocks,
    'Addresses that can reach port 2379, as blocks of /8 or smaller. Members always can.',
    [],
  ),
  clientSecurityGroups: setting(groups, 'Security groups that can reach port 2379.', []),
  loadBalancer: setting(
    v.boolean('true or false'),
    'An internal [network load balancer](clients.md#load-balancer) for clients without DNS discovery. Each restart of a member then takes about 2 minutes longer. Only in one region.',
    false,
  ),
  endpointServicePrincipals: setting(
    v.array(matching(/^arn:aws[a-z-]*:iam::\d{12}:(root|(role|user)\/\S+)$/, principal), 'a list of ARNs'),
    'Accounts, roles and users that may connect [other VPCs](clients.md#other-vpcs-and-accounts) to the load balancer.',
    [],
  ),
};

export const tracing = v.strictObject({
  address: matching(
    /^[a-z0-9.-]+:\d{1,5}$/i,
    'HOST:PORT of an OTLP receiver for gRPC, such as collector.internal:4317',
  ),
  samplesPerMillion: v.optional(whole(0, 1_000_000), 1_000),
});

export const monitoringFields = {
  metricsSecurityGroups: setting(
    groups,
    'Security groups of [Prometheus](monitoring.md#prometheus). They can read the metrics of etcd on port 9379, without a certificate.',
    [],
  ),
  metricsCidrs: setting(blocks, 'Addresses that can read these metrics, also in the second region.', []),
  tracing: setting(
    tracing,
    'Sends [OpenTelemetry traces](monitoring.md#traces): `{"address": "collector.internal:4317", "samplesPerMillion": 1000}`. Default: no traces',
  ),
  events: setting(
    v.boolean('true or false'),
    'Sends changes of the membership, the version and the lock to [EventBridge](monitoring.md#events).',
    true,
  ),
};
