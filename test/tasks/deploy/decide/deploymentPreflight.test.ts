import { expect, test } from '@jest/globals';
import type { NetworkUse, OfferedType } from '../../../../tasks/aws/instanceTypes.ts';
import {
  type DeploymentFacts,
  judgeDeployment,
  restoredChoice,
} from '../../../../tasks/deploy/decide/deploymentPreflight.ts';

const zones = ['a', 'b', 'c', 'd'].map((letter) => `us-east-1${letter}`);
const type = (name: string, more: Partial<OfferedType> = {}): OfferedType => ({
  name,
  architecture: 'x86_64',
  vCpus: 2,
  freeTier: false,
  zones,
  ...more,
});
const withNetworks = (inUse: Partial<NetworkUse>, natGateways = 3) => ({
  newVpc: { natGateways, inUse: { addresses: 0, vpcs: 1, gatewayEndpoints: 0, natZones: [], ...inUse } },
});
const facts: DeploymentFacts = {
  cluster: 'two',
  region: 'us-east-1',
  members: 3,
  instanceTypes: ['m7i-flex.large', 'm6i.large'],
  architecture: 'x86_64',
  zones: 3,
  before: null,
  offered: [
    type('m7i-flex.large', { freeTier: true }),
    type('m6i.large'),
    type('m7g.large', { architecture: 'arm64' }),
  ],
  available: zones,
  quotas: { vCpus: 8, addresses: 5, vpcs: 5, natGateways: 5, gatewayEndpoints: 20 },
  ...withNetworks({}),
  running: [],
  freePlan: false,
  taken: [],
  hostedZone: null,
  vpcLacks: [],
  sharedVpc: null,
};
const refusalOf = (more: Partial<DeploymentFacts>) => {
  const judged = judgeDeployment({ ...facts, ...more });
  return 'refused' in judged ? judged.refused.join('; ') : null;
};

test('the deployment takes the first instance type that enough zones offer, in the first of those zones', () => {
  expect(judgeDeployment(facts)).toEqual({ instanceType: 'm7i-flex.large', zones: zones.slice(0, 3) });
  const [a = '', b = '', c = '', d = ''] = zones;
  const offered = [type('m7i-flex.large', { zones: [a, d] }), type('m6i.large', { zones: [a, c, d] })];
  expect(judgeDeployment({ ...facts, offered })).toEqual({ instanceType: 'm6i.large', zones: [a, c, d] });
  expect(judgeDeployment({ ...facts, offered, zones: 2 })).toEqual({ instanceType: 'm7i-flex.large', zones: [a, d] });
  expect(refusalOf({ offered, zones: [a, b] })).toBe(
    `us-east-1: members need ${a}, ${b}, but m7i-flex.large is offered in ${a}, ${d}; m6i.large is offered in ${a}, ${c}, ${d}: set etcd-appliance.instanceType to another type, or etcd-appliance.subnetIds to subnets in other zones`,
  );
});

test('an earlier choice stays, unless the settings name another type', () => {
  const before = { instanceType: 'm6i.large', zones: zones.slice(1, 3) };
  expect(judgeDeployment({ ...facts, before, zones: 2 })).toEqual(before);
  expect(judgeDeployment({ ...facts, before })).toEqual({ ...before, zones: [...before.zones, zones[0]] });
  expect(judgeDeployment({ ...facts, before, instanceType: 'm7i-flex.large', zones: 2 })).toMatchObject({
    instanceType: 'm7i-flex.large',
  });
});

test('an update that is rolled back does not keep the instance type of its settings', () => {
  const last = { instanceType: 'm6i.large', zones: zones.slice(0, 3) };
  const after = { ...facts, before: last };
  expect(restoredChoice(after, last, 'm6i.large')).toEqual({ ...last, instanceType: 'm7i-flex.large' });
  expect(restoredChoice(after, last, '')).toEqual(last);
});

test.each([
  ['us-east-1', 'https://console.aws.amazon.com/servicequotas/'],
  ['us-gov-west-1', 'https://console.amazonaws-us-gov.com/servicequotas/'],
  ['cn-north-1', 'https://console.amazonaws.cn/servicequotas/'],
  ['eusc-de-east-1', 'https://console.amazonaws-eusc.eu/servicequotas/'],
])('the link to the quotas of %s leads to the console of its partition', (region, url) => {
  expect(refusalOf({ region, quotas: { ...facts.quotas, vCpus: 7 } })).toContain(` at ${url}`);
});

test('a rotation needs one instance more than the cluster has', () => {
  expect(refusalOf({ quotas: { ...facts.quotas, vCpus: 7 } })).toContain(
    "the account's quota of vCPUs of standard instances is 7. 0 are in use, and the cluster needs 8: 3 m7i-flex.large, and one more while an instance is replaced. Request a quota of 8 or more at https://",
  );
  expect(
    refusalOf({
      quotas: { ...facts.quotas, vCpus: 9 },
      running: [
        { type: 'c5.large', vCpus: 2 },
        { type: 'g5.xlarge', vCpus: 4 },
      ],
    }),
  ).toContain('Request a quota of 10 or more');
  expect(refusalOf({ quotas: { ...facts.quotas, vCpus: null } })).toBeNull();
});

test('a second cluster may need more Elastic IP addresses or VPCs than a new account has', () => {
  const refusal = refusalOf(withNetworks({ addresses: 3, vpcs: 5 }));
  expect(refusal).toContain(
    'quota of Elastic IP addresses is 5. 3 are in use, and the cluster needs 3: one for each NAT',
  );
  expect(refusal).toContain(
    'quota of VPCs is 5. 5 are in use, and the cluster needs 1: a new one (etcd-appliance.vpcId uses an existing one). Request a quota of 6',
  );
});

test('the sixth cluster lacks NAT gateways, and the eleventh gateway endpoints', () => {
  const natZones = ['us-east-1a', ...Array(5).fill('us-east-1b')];
  expect(refusalOf(withNetworks({ natZones }))).toMatch(/NAT gateways in us-east-1b is 5. 5 are in use.*L-FE5A380F/);
  expect(refusalOf(withNetworks({ gatewayEndpoints: 19 }))).toMatch(/endpoints is 20. 19 are in use.*L-1B52E74A/);
});

test('an account on the Free plan gets an eligible type', () => {
  expect(judgeDeployment({ ...facts, freePlan: true })).toMatchObject({ instanceType: 'm7i-flex.large' });
  expect(refusalOf({ freePlan: true, instanceType: 'm6i.large' })).toContain(
    "the account is on AWS's Free plan, which does not launch m6i.large: set etcd-appliance.instanceType to m7i-flex.large",
  );
});

test('all reasons are reported at once, each with its solution', () => {
  expect(
    refusalOf({
      taken: ['the table etcd-etcd', 'the role etcd-etcd-members-us-east-1'],
      hostedZone: { name: 'etcd.internal', id: 'Z1' },
      instanceType: 'm7g.large',
    }),
  ).toBe(
    'us-east-1: the table etcd-etcd and the role etcd-etcd-members-us-east-1 already exist: set etcd-appliance.cluster to another name. If this was a cluster whose stack was deleted, you can also bring it back (docs/deleting.md#bring-a-deleted-cluster-back) or delete what stayed (docs/deleting.md#what-stays); ' +
      'us-east-1: the VPC already has a private hosted zone etcd.internal: set etcd-appliance.hostedZone to {"name": "two.etcd.internal"}. To use the existing zone, set it to {"name": "etcd.internal", "id": "Z1"}, but only if the stack of another cluster did not create it: that stack could not be deleted; ' +
      'us-east-1: m7g.large is not x86_64: set etcd-appliance.architecture or etcd-appliance.instanceType',
  );
  expect(refusalOf({ instanceType: 'x9.large' })).toBe(
    'us-east-1: EC2 does not offer x9.large in this region: set etcd-appliance.instanceType to another type',
  );
});

const inTwoZones = { offered: [type('m7i-flex.large', { zones: zones.slice(0, 2), freeTier: true })] };
const notFree = { freePlan: true, instanceType: 'm6i.large' };
test.each<[string, Partial<DeploymentFacts>, string]>([
  ['one name is taken', { taken: ['the table t'] }, 'the table t already exists: set'],
  ['the VPC lacks an attribute', { vpcLacks: ['a'] }, 'enable its attribute a (VPC console'],
  ['the VPC lacks two attributes', { vpcLacks: ['a', 'b'] }, 'enable its attributes a and b (VPC console'],
  ['too few zones offer the type', inTwoZones, 'another type, or etcd-appliance.zones to 2'],
  ['too few zones offer an eligible type', { ...inTwoZones, freePlan: true }, 'members need 3 zones, but'],
  [
    'an existing subnet is in a zone without the type',
    { ...inTwoZones, zones: 2, before: { instanceType: 'm6i.large', zones: zones.slice(1, 3) } },
    'members need 2 zones, but',
  ],
  [
    'the Free plan has no type of the architecture',
    { ...notFree, offered: [type('m6i.large'), type('t4g.small', { architecture: 'arm64', freeTier: true })] },
    'instanceType to a type that is eligible for the Free Tier, or upgrade',
  ],
  ['a single member exceeds the quota', { members: 1, quotas: { ...facts.quotas, vCpus: 3 } }, 'the cluster needs 4'],
])('the deployment is refused if %s', (_why, more, reason) => expect(refusalOf(more)).toContain(reason));

const noVCpus = { quotas: { ...facts.quotas, vCpus: 0 } };
test.each<[string, Partial<DeploymentFacts>]>([
  ['a region without members', { ...noVCpus, members: 0 }],
  ['a type with a quota of its own', { ...noVCpus, instanceType: 'x2idn.large', offered: [type('x2idn.large')] }],
  ['a deployment that needs no address', withNetworks({ addresses: 6 }, 0)],
  ['a zone that gets no NAT gateway', withNetworks({ natZones: Array(5).fill('us-east-1b') }, 1)],
  ['the last free places', withNetworks({ natZones: Array(4).fill('us-east-1b'), gatewayEndpoints: 18 })],
])('an exhausted quota does not affect %s', (_what, more) => expect(refusalOf(more)).toBeNull());

test('the zones of given subnets are used as they are', () => {
  expect(judgeDeployment({ ...facts, zones: zones.slice(2) })).toMatchObject({ zones: ['us-east-1c', 'us-east-1d'] });
});

test('an update that is rolled back keeps its choice if EC2 no longer offers the type', () => {
  const last = { instanceType: 'm6i.large', zones };
  expect(restoredChoice({ ...facts, offered: [] }, last)).toEqual(last);
});
