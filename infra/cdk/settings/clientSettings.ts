/** The settings for clients and for monitoring. */
import * as v from 'valibot';
import { root } from '#model/users/declaredUsers.ts';
import { clientNameRefusal } from '../../../tasks/certificates/decide/clientCertificate.ts';
import { normalizeAddress } from '../../../tasks/deploy/decide/addressChange.ts';
import { boolean, choice, reader, Wrong, whole } from '../../../tasks/input/readers.ts';
import { ipv4Blocks, names, resource, setting } from './settingFields.ts';

const groups = names(
  resource(/^sg-[0-9a-f]{8,17}$/, 'the id of a security group, sg-...'),
  'a list of ids of security groups',
);
const principal = 'the ARN of an account, a role or a user, such as arn:aws:iam::123456789012:root';

const prefixRule = 'the start of keys, such as "/shop/"';
/** An empty prefix, which an unset variable gives, would allow every key. */
export const keyPrefix = v.pipe(
  v.string(prefixRule),
  v.check((text) => text !== '' && text.isWellFormed(), prefixRule),
);
const prefixes = v.optional(v.array(keyPrefix, 'a list of prefixes, such as ["/shop/"]'));

const nameRule =
  'up to 64 letters, digits, dots, dashes and underscores, a letter or digit at both ends; not root, constructor, prototype, or a name of the certificates of etcd-appliance';
/** valibot's `record` drops these keys without an issue. */
const droppedKeys = ['__proto__', 'constructor', 'prototype'];
export const userName = v.pipe(
  v.string(nameRule),
  v.check((name) => clientNameRefusal(name) === null && ![root, ...droppedKeys].includes(name), nameRule),
);

const user = v.strictObject({
  read: prefixes,
  readWrite: prefixes,
  root: v.optional(boolean),
  gateway: v.optional(boolean),
});

const usersRule = 'an object with `read`, `readWrite`, `root` and `gateway` for each name';
const byName = v.record(userName, user, usersRule);
const users = v.pipe(
  // valibot takes a list for an object.
  v.custom<v.InferInput<typeof byName>>(
    (given) => ![given, ...Object.values(given ?? {})].some(Array.isArray),
    usersRule,
  ),
  v.check((given) => !droppedKeys.some((key) => Object.hasOwn(given ?? {}, key)), `names of ${nameRule}`),
  byName,
);

/** Suggests no other spelling, because only the preflight knows the cluster's addresses. */
const retiredAddress = reader<string>(
  'an address as in the refusal, such as etcd.internal, loadBalancer or port-2381',
  (value) => {
    const address = typeof value === 'string' ? normalizeAddress(value) : '';
    return /^[\w.-]{1,255}$/.test(address) ? address : new Wrong();
  },
);

export const clientFields = {
  clientCidrs: setting(
    ipv4Blocks,
    'Addresses that can reach port 2379, as blocks of /8 or smaller. Members always can.',
    [],
  ),
  clientSecurityGroups: setting(groups, 'Security groups that can reach port 2379.', []),
  loadBalancer: setting(
    boolean,
    'An internal [network load balancer](addresses.md#load-balancer) for clients without DNS discovery. Each restart of a member then takes about 2 minutes longer. Only in one region.',
    false,
  ),
  endpointServicePrincipals: setting(
    names(resource(/^arn:aws[a-z-]*:iam::\d{12}:(root|(role|user)\/\S+)$/, principal), 'a list of ARNs'),
    'Accounts, roles and users that may connect [other VPCs](addresses.md#other-vpcs-and-accounts) to the load balancer.',
    [],
  ),
  retiredAddresses: setting(
    names(retiredAddress, 'a list of addresses'),
    'Addresses that clients use, and that a deployment [may remove](deploying.md#change-a-setting). Default: none',
  ),
  users: setting(
    users,
    '[Users of etcd](users.md) and their prefixes: `{"shop": {"readWrite": ["/shop/"], "read": ["/config/"]}, "kube": {"root": true}}`. The agents create them, and delete those that you remove. Removing the setting [deletes all](users.md#what-the-agents-change). Default: none',
  ),
  auth: setting(
    boolean,
    '`true` [turns auth on](users.md#turn-auth-on) once every client certificate has a user. `false` turns it off. Default: `true` with users or grants, and otherwise unchanged',
  ),
};

const tracing = v.strictObject({
  address: resource(
    /^[a-z0-9.-]+:\d{1,5}$/i,
    'HOST:PORT of an OTLP receiver for gRPC, such as collector.internal:4317',
  ),
  samplesPerMillion: v.optional(whole(0, 1_000_000), 1_000),
});

export const monitoringFields = {
  cloudWatch: setting(
    choice(['full', 'reduced', 'minimal']),
    '`reduced` keeps all alarms, and only the metrics that they read. `minimal` keeps [five alarms](monitoring.md#in-every-cluster), and that of `auth`.',
    'full',
  ),
  clientAlarms: setting(
    boolean,
    'Adds [alarms on what clients experience](monitoring.md#alarms-for-clients): failed and slow requests, failed proposals and frequent elections. Not with `minimal`. `init` sets it.',
    false,
  ),
  metricsSecurityGroups: setting(
    groups,
    'Security groups of [Prometheus](monitoring.md#prometheus). They can read the metrics of etcd on port 9379, without a certificate.',
    [],
  ),
  metricsCidrs: setting(ipv4Blocks, 'Addresses that can read these metrics, also in the far regions.', []),
  tracing: setting(
    tracing,
    'Sends [OpenTelemetry traces](monitoring.md#traces): `{"address": "collector.internal:4317", "samplesPerMillion": 1000}`. Default: no traces',
  ),
  events: setting(
    boolean,
    'Sends changes of the membership, the version and the lock to [EventBridge](monitoring.md#events).',
    true,
  ),
};
