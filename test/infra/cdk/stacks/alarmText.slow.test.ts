/** A pager shows nothing but the description of an alarm. */

import { expect, test } from '@jest/globals';
import { Stack } from 'aws-cdk-lib';
import { alarmText } from '../../../../infra/cdk/monitoring/alarmText.ts';
import { createClusterAlarms } from '../../../../infra/cdk/monitoring/clusterAlarms.ts';
import { parseSettings } from '../../../../infra/cdk/settings/settings.ts';
import { inTwoRegions } from '../synthesized.ts';

const stackIn = (region: string) => new Stack(undefined, 'Cluster', { env: { region } });
const textOf = (region: string, settings: object) =>
  alarmText(stackIn(region), parseSettings({ cluster: 'orders', ...settings }), 'NoLeader', 'no member has a leader');

test('an alarm links to its heading in the runbook of the operators', () => {
  const text = textOf('eu-west-1', { runbookUrl: 'https://git.example.org/etcd/runbook.md' });
  expect(text.match(/https:\S+/g)).toEqual(['https://git.example.org/etcd/runbook.md#no-leader']);
});

test('without runbookUrl, an alarm of the second region leads to the dashboard and the stack of the home region', () => {
  const text = textOf('eu-central-1', inTwoRegions);
  expect(text.match(/https:\S+|(export|npx) .*/g)).toEqual([
    'https://console.aws.amazon.com/cloudwatch/home?region=eu-west-1#dashboards/dashboard/etcd-orders-eu-west-1',
    'export CLUSTER=orders AWS_REGION=eu-west-1 ETCD_APPLIANCE_STACK=etcd-orders',
    'npx etcd-appliance status',
    'npx etcd-appliance runbook no-leader',
  ]);
});

test('the descriptions fit into 1,024 characters with the longest settings', () => {
  const stack = stackIn('ap-southeast-2');
  const settings = parseSettings({ runbookUrl: `https://${'a'.repeat(300)}` });
  const lengths = createClusterAlarms(stack, { ...settings, cluster: 'c'.repeat(63) }).map(
    ({ node }) => String(Reflect.get(node.defaultChild ?? {}, 'alarmDescription')).length,
  );
  expect(Math.min(...lengths)).toBeGreaterThan(300);
  expect(Math.max(...lengths)).toBeLessThanOrEqual(1024);
});
