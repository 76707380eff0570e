/** The plan compares the old cluster with this stack. */
import { expect, test } from '@jest/globals';
import { buildAdoptionPlan } from '../../../tasks/adoption/decide/adoptionPlan.ts';
import type { AdoptionFacts } from '../../../tasks/adoption/decide/adoptionPreflight.ts';
import { whyValueDoesNotFit } from '../../../tasks/adoption/decide/comparison.ts';
import { factsWith, oldMember } from './facts.ts';

type State = NonNullable<Parameters<typeof oldMember>[1]>;

const withLargest = (bytes: number, problem = '') => ({
  values: { keys: 9, largest: { key: '/large', bytes }, problem },
});

/** Only the last old member has `state`. */
function planFor(state: State, stack: Partial<AdoptionFacts> = {}, version = '3.6.17') {
  const members = [{}, {}, state].map((own, index) => oldMember(index + 1, { version, isCompacted: true, ...own }));
  return buildAdoptionPlan(factsWith({ members, servesV2: false }, { ...withLargest(100), ...stack }));
}

const tuned = {
  quotaBytes: 2 ** 33,
  flags: ['max-request-bytes=10485760', 'max-txn-ops=500', 'watch-progress-notify-interval=5s'],
};

test('each smaller limit has a warning with the setting that keeps it', () => {
  const { comparison, warnings } = planFor(tuned);
  expect(comparison).toContain('quotaMiB: 8192 in the old cluster, 2048 in this stack');
  const settings = ['"quotaMiB": 8192', '"maxRequestBytes": 10485760', '"maxTxnOps": 500', '"watchProgressSeconds": 5'];
  expect(warnings).toEqual(settings.map((setting) => expect.stringContaining(setting)));
});

test.each([
  [8_192, tuned.flags],
  [9_000, ['max-request-bytes=10485760', 'max-txn-ops=501', 'watch-progress-notify-interval=1s']],
])('a stack with a quota of %i and %j has no warning, and no limit to check', (quotaMiB, flags) => {
  const { warnings, toCheck } = planFor(tuned, { quotaMiB, flags });
  expect(warnings).toEqual([]);
  expect(toCheck?.join()).not.toMatch(/quotaMiB|max[A-Z]|watchProgress/);
});

test('limits that the old members do not show are listed for the operator, as far as the release has them', () => {
  const listed = (version: string) =>
    planFor({}, {}, version).toCheck?.flatMap((one) => /^(\w+) is \d/.exec(one)?.[1] ?? []);
  expect(listed('3.6.17')).toEqual(['quotaMiB', 'maxRequestBytes', 'maxTxnOps', 'watchProgressSeconds']);
  expect(listed('3.2.32')).toEqual(['quotaMiB', 'maxRequestBytes']);
  expect(listed('2.3.8')).toEqual([]);
});

test.each<[string, State, Partial<AdoptionFacts>, string]>([
  ['"watchProgressSeconds": 90', { flags: ['watch-progress-notify-interval=1m30s'] }, {}, '3.6.17'],
  ['"watchProgressSeconds": 1', { flags: ['watch-progress-notify-interval=250ms'] }, {}, '3.6.17'],
  ['"quotaMiB": 4096', { flags: ['quota-backend-bytes=4294967296'] }, {}, '3.6.17'],
  ['largest value of this setting is 8192', { quotaBytes: 2 ** 34 }, {}, '3.6.17'],
  ['this stack does not compact', { flags: ['auto-compaction-retention=1h'] }, {}, '3.6.17'],
  [
    'ones: --election-timeout=5000.',
    { flags: ['election-timeout=5000', 'metrics=basic'] },
    { flags: ['metrics=basic'] },
    '3.6.17',
  ],
  ['watchProgressSeconds needs etcd 3.4.11', {}, { flags: ['watch-progress-notify-interval=5s'] }, '3.3.27'],
  ['survive the loss of fewer members', {}, { members: 1 }, '3.6.17'],
  ['/large is larger than maxRequestBytes', {}, withLargest(1_572_865), '3.6.17'],
])('the plan warns: %s', (text, state, stack, version) =>
  expect(planFor(state, stack, version).warnings).toEqual([expect.stringContaining(text)]),
);

test('a stack that compacts has a warning only if the old cluster has its whole history', () => {
  const warningsFor = (isCompacted: boolean) => {
    const members = [1, 2, 3].map((n) => oldMember(n, { version: '3.6.17', isCompacted }));
    return buildAdoptionPlan(factsWith({ members, servesV2: false }, { compactionHours: 24 })).warnings;
  };
  expect([warningsFor(true), warningsFor(false)]).toEqual([[], [expect.stringContaining('this stack compacts')]]);
});

test('keys that were not read are listed for the operator', () =>
  expect(planFor({}, withLargest(100, 'timeout')).toCheck).toContainEqual(
    expect.stringContaining('has only read 9 keys: timeout'),
  ));

test.each<[number, Partial<AdoptionFacts>, boolean]>([
  [1_572_864, {}, false],
  [1_572_865, {}, true],
  [1_572_865, { ignore: ['limits'] }, false],
  [1_572_865, { flags: ['max-request-bytes=2000000'] }, false],
  // The old release cannot run with this value.
  [1_572_865, { flags: ['max-request-bytes=5000000'] }, true],
])('a value of %i bytes with %j is refused: %s', (bytes, stack, isRefused) =>
  expect(whyValueDoesNotFit(factsWith({}, { ...withLargest(bytes), ...stack }), [oldMember(1)])).toEqual(
    isRefused
      ? expect.objectContaining({ ways: [expect.objectContaining({ kind: 'amend', input: { ignore: ['limits'] } })] })
      : null,
  ),
);
