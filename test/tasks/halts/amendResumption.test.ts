import { expect, test } from '@jest/globals';
import { toAmend, toStart } from '#model/reports/wayOut.ts';
import { amendResumption } from '../../../tasks/halts/haltFacts.ts';
import { upgradeInput } from '../../../tasks/upgrade/decide/upgradeRequest.ts';

const failure = { error: 'V2StoreNotEmpty', text: '', ways: [toAmend('delete the keys', { v2Keys: 'delete' })] };
const lock = { cluster: 'etcd', item: 'lock', token: 1, pausesBetweenHops: true } as const;

test('after a halt, the fields of a way out go into a resumption that keeps its pauses', () => {
  const { ways } = amendResumption(failure, { ...lock, purpose: 'RollingUpgrade' });
  const input = { action: 'resume', pauseBetweenHops: true, v2Keys: 'delete' };
  expect(ways).toEqual([toStart('delete the keys', 'RollingUpgrade', input)]);
  expect(upgradeInput.refusal(input)).toBeNull();
});

test('other halted operations offer no other request', () => {
  expect(amendResumption(failure, { ...lock, purpose: 'AdoptCluster' }).ways).toEqual([]);
});
