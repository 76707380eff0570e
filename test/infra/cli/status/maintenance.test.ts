import { expect, test } from '@jest/globals';
import { maintenanceLines } from '../../../../infra/cli/status/print/plainText.ts';
import { partly } from '../../../partly.ts';

test('the status says that an operator has stopped Maintenance, and how it continues', () => {
  const at = '2026-01-04T03:00:00.000Z';
  const maintenance = { checkedAt: at, window: 'sun 03:00-05:00', pending: [] };
  const lines = maintenanceLines(partly({ at, maintenance, maintenanceStop: { at, what: 'an operator stopped it' } }));
  expect(lines.join('\n')).toMatch(/stopped .* until an operator runs 'maintain'/);
});
