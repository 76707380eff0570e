import { expect, test } from '@jest/globals';
import { parseAlarm } from '../../../../infra/cli/shared/alarms.ts';

const parse = (id: string, AlarmDescription: string, cluster = 'shop') =>
  parseAlarm({ AlarmName: `etcd-shop-eu-west-1-${id}5F1C09AB-x7Yq2`, AlarmDescription }, cluster);

test('the name of an alarm gives its heading, whatever its description says', () => {
  expect(parse('DiskSlow', 'etcd shop: reworded')).toMatchObject({ id: 'DiskSlow', heading: 'slow-disk' });
  expect(parse('DiskSlow', 'etcd shop: slow (docs/runbook.md#slow-disk)\n\nDashboard')?.problem).toBe('slow');
});

test('an alarm of another release is shown with its link', () => {
  expect(parse('TooNew', 'etcd shop: new (docs/runbook.md#lock-held)')?.problem).toContain('#lock-held');
});

test('an alarm of a cluster with a longer name is left out', () => {
  expect(parse('DiskSlow', 'etcd shop-eu-west-1: slow')).toBeNull();
});
