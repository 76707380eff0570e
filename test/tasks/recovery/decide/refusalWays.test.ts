/** A request that is amended as its refusal advises passes the check of its machine. */
import { expect, test } from '@jest/globals';
import type { WayOut } from '#model/reports/wayOut.ts';
import { omitFields } from '../../../../tasks/advice/decide/wayOut.ts';
import { keysInput } from '../../../../tasks/recovery/decide/keysRequest.ts';
import { summarizeKeys } from '../../../../tasks/recovery/decide/keysSummary.ts';
import { recoveryInput } from '../../../../tasks/recovery/decide/recoveryRequest.ts';
import {
  fitToDeletions,
  fitToRecovery,
  toIgnore,
  toRestoreEarlier,
  toRestoreFile,
} from '../../../../tasks/recovery/decide/refusalWays.ts';

const to = '2026-01-01T00:00:00.000Z';
const snapshot = 's3://files/etcd.db';

function amend(request: WayOut['input'], { input, asks = {}, omits = [] }: WayOut) {
  const chosen = Object.entries(asks).map(([field, placeholder]) => [field, placeholder === 'TIME' ? to : placeholder]);
  return { ...omitFields(request, ...omits), ...input, ...Object.fromEntries(chosen) };
}

test.each([
  [{}, {}],
  [{ action: 'undo', stopped: ['old-1'] }, { stopped: ['old-1'] }],
  [{ snapshot, acceptDatabaseFile: true, ignore: ['space', 'empty'] }, { ignore: ['space'] }],
  [{ to: { revision: 7 }, dryRun: true }, { dryRun: true }],
])('the recovery %j can restore an earlier time instead', (request, kept) => {
  for (const way of [toRestoreEarlier(), toRestoreEarlier(to)]) {
    const amended = amend(request, fitToRecovery(way, recoveryInput.read(request), 'orders'));
    expect(recoveryInput.read(amended)).toMatchObject({ action: 'recover', to, confirm: 'orders', ...kept });
  }
});

test('an override keeps the ignored checks, and confirms nothing', () => {
  const way = fitToRecovery(toIgnore('', ['replay'], 'space'), { action: 'undo' }, 'orders');
  expect(amend({ action: 'undo' }, way)).toEqual({ action: 'undo', ignore: ['replay', 'space'] });
});

test('a snapshot file is offered as a dry run', () =>
  expect(recoveryInput.read(amend({}, toRestoreFile))).toMatchObject({ dryRun: true, confirm: null }));

test.each([
  [
    { deletedInRevision: 7, put: true },
    { prefix: 'PREFIX', put: true, onlyMissing: true },
  ],
  [
    { key: 'a', deletedSince: to, deletedBy: 'job', dryRun: true },
    { key: 'a', dryRun: true, onlyMissing: true },
  ],
  [{ prefix: '', deletedSince: to, deletedUntil: '2026-01-02T00:00Z' }, { prefix: '' }],
])('the undo %j can read the keys of a time instead, and overwrites none', (request, kept) => {
  const amended = amend(request, fitToDeletions(toRestoreEarlier(), { ...keysInput.read(request) }));
  expect(keysInput.read(amended)).toEqual({ to, put: false, dryRun: false, ...kept });
});

test('a result offers the skipped keys only if their leases were not checked', () => {
  const put = { written: 1, skipped: 1 };
  expect(summarizeKeys({ keys: 2, put }).ways).toMatchObject([{ kind: 'amend', input: { withLeases: true } }]);
  expect(summarizeKeys({ keys: 2, put: { ...put, withLeases: true } })).not.toHaveProperty('ways');
});
