import { expect, test } from '@jest/globals';
import { placementOf, placementRefusal } from '../../../../tasks/deploy/decide/placementChange.ts';

type Properties = Readonly<Record<string, string>>;

const released = { Architecture: 'x86_64', VpcId: '', ZoneCount: '3', NatGateways: '3', Cidr: '10.4.0.0/16' };
const instance = { instanceId: 'i-1', architecture: 'x86_64', vpcId: 'vpc-1', subnetId: 'a' };
const inVpc = { VpcId: 'vpc-1' };

function refusal(old: Properties, change: Properties, instances = [instance]) {
  const before = { ...released, ...old };
  return placementRefusal(placementOf(before), placementOf({ ...before, ...change }), instances);
}

test.each<[Properties, Properties, RegExp]>([
  [{}, { Architecture: 'arm64' }, /architecture from x86_64 to arm64.*scale the cluster to zero/],
  [{}, { NatGateways: '0' }, /natGateways from 1 or more to 0.*scale the cluster to zero/],
  [{ NatGateways: '0' }, { NatGateways: '1' }, /natGateways from 0/],
  [{}, { Cidr: '10.9.0.0/16' }, /cidr from 10.4.0.0\/16 to 10.9.0.0\/16.*clone/],
  [{}, { ZoneCount: '2', Architecture: 'arm64' }, /zones from 3 to 2.*clone/],
  [{}, inVpc, /vpcId from a VPC of the stack to vpc-1/],
  [inVpc, { VpcId: '' }, /vpcId from vpc-1/],
  [inVpc, { SubnetIds: 'b,c' }, /no longer contain a.*i-1.*by a rotation/],
])('%j with %j is refused only while instances run', (old, change, reason) => {
  expect(refusal(old, change)).toMatch(reason);
  expect(refusal(old, change, [])).toBeNull();
});

test.each<[Properties, Properties]>([
  [{}, {}],
  [{}, { Cidr: '10.04.0.0/16' }],
  [{}, { NatGateways: '1' }],
  [inVpc, { SubnetIds: 'b,a', NatGateways: '0', ZoneCount: '2', Cidr: '10.9.0.0/16' }],
  [{ Architecture: 'arm64' }, {}],
  [{ Architecture: 'arm64' }, { Architecture: 'x86_64' }],
])('%j with %j is accepted', (old, change) => expect(refusal(old, change)).toBeNull());
