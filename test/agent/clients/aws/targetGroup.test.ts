import { expect, test, vi } from 'vitest';
import type { Aws } from '../../../../agent/clients/aws/aws.ts';
import { createTargetGroup } from '../../../../agent/clients/aws/targetGroup.ts';
import { parseXml } from '../../../../agent/clients/aws/xml.ts';
import { xml } from './wire.ts';

test('targets are read and changed in the region of their group, and an empty change is not sent', async () => {
  const TargetGroupArn = 'arn:aws:elasticloadbalancing:us-east-2:123456789012:targetgroup/etcd/1';
  const member = xml('member', xml('Target/Id', 'a'), xml('TargetHealth/State', 'draining'));
  const answer = parseXml(xml('r/DescribeTargetHealthResult/TargetHealthDescriptions', member));
  const query = vi.fn<Aws['query']>(async () => answer);
  const group = createTargetGroup({ query }, TargetGroupArn);
  expect(await group.targets()).toEqual([{ address: 'a', state: 'draining' }]);
  await Promise.all([group.register(['a', 'b']), group.deregister(['c']), group.register([]), group.deregister([])]);
  const at = ['elasticloadbalancing', 'us-east-2'];
  expect(query.mock.calls).toEqual([
    [...at, 'DescribeTargetHealth', { TargetGroupArn }],
    [...at, 'RegisterTargets', { TargetGroupArn, 'Targets.member.1.Id': 'a', 'Targets.member.2.Id': 'b' }],
    [...at, 'DeregisterTargets', { TargetGroupArn, 'Targets.member.1.Id': 'c' }],
  ]);
  query.mockRejectedValue(new Error('Throttling'));
  await expect(group.register(['a'])).rejects.toThrow('Throttling');
});
