import { expect, test } from '@jest/globals';
import { backupsText } from '../../../../infra/cli/backups/text.ts';

test('etcd-appliance backups prints times that can be restored', () => {
  const periods = [{ fromMs: 1_500, toMs: 1_500, backups: 1 }];
  const text = backupsText([], { periods, untimed: 0, unread: ['log/1: Access Denied'] });
  expect(text).toContain('log/1: Access Denied');
  expect(text).toMatch(/1970-01-01T00:00:02Z +1970-01-01T00:00:02Z +1\n/);
});
