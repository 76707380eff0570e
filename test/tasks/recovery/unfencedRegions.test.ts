/** A recovery that no member at home can tell the voters, because all are lost. Only the table is left. */
import { marshall } from '@aws-sdk/util-dynamodb';
import { beforeEach, expect, test } from '@jest/globals';
import type { MemberReport } from '../../../tasks/cluster/decide/memberReports.ts';
import { whyOldClusterMayContinue } from '../../../tasks/recovery/cluster/unfencedRegions.ts';
import { stubVariable } from '../../environment.ts';
import { partly } from '../../partly.ts';
import { answer, home, recordWith, second, useScriptedAws } from '../scriptedAws.ts';

useScriptedAws();
beforeEach(() => void stubVariable('REGIONS', [home, second].join()));

/** `h` is a member at home, and `s` one in the silent region. */
const toRecorded = (names: string): readonly string[] => names.split(' ').map((name) => `id-${name} ${name}`);
const at = '2026-12-01T00:00:00.000Z';
const recorded = { at, event: 'membership' };
const add = (name: string, to: string) => ({ ...recorded, before: toRecorded(to), after: toRecorded(`${to} ${name}`) });
const remove = (name: string, left: string) => ({
  ...recorded,
  before: toRecorded(`${name} ${left}`),
  after: toRecorded(left),
});
const promote = (name: string) => ({ ...recorded, after: { memberId: `id-${name}` } });

function recordTrail(first: string, changes: readonly object[], more: Record<string, object> = {}): void {
  const claims = ['s1', 's2', 's3'].map((name) => [`started#${name}`, { zone: `${second}a` }]);
  const bootstrap = { members: first.split(' ').map((name) => ({ name })) };
  answer(recordWith({ ...Object.fromEntries(claims), bootstrap, ...more }));
  answer({ Query: { Items: changes.toReversed().map((change) => marshall(change)) } });
}

async function isRefused(...trail: Parameters<typeof recordTrail>): Promise<boolean> {
  recordTrail(...trail);
  return (await whyOldClusterMayContinue([], second)) !== null;
}

test.each([
  ['2 + 1', false, 'h1 h2 s1', []],
  ['3 + 2', false, 'h1 h2 h3 s1 s2', []],
  ['4 + 1', false, 'h1 h2 h3 h4 s1', []],
  ['1 + 2', true, 'h1 s1 s2', []],
  ['2 + 3', true, 'h1 h2 s1 s2 s3', []],
  ['3 + 2 during a far replacement', false, 'h1 h2 h3 s1 s2', [add('s3', 'h1 h2 h3 s1 s2'), promote('s3')]],
  [
    '3 + 2 that has become 2 + 3',
    true,
    'h1 h2 h3 s1 s2',
    [add('s3', 'h1 h2 h3 s1 s2'), remove('h3', 'h1 h2 s1 s2 s3')],
  ],
  ['2 + 3 with a learner at home', true, 'h1 h2 s1 s2 s3', [add('h3', 'h1 h2 s1 s2 s3')]],
  ['2 + 3 after its promotion', false, 'h1 h2 s1 s2 s3', [add('h3', 'h1 h2 s1 s2 s3'), promote('h3')]],
  [
    'a learner at home that outlasts a removal',
    true,
    'h1 h2 s1 s2',
    [add('h3', 'h1 h2 s1 s2'), remove('h2', 'h1 s1 s2 h3')],
  ],
])('with %s, the recovery is refused: %s', async (_, expected, first, changes) => {
  expect(await isRefused(first, changes)).toBe(expected);
});

const turn = { holder: 'h1', purpose: 'leave', token: 7 };
const unknownOutcome = { at, before: turn };
const toThreeAndThree = [add('h3', 'h1 h2 s1 s2 s3'), promote('h3')];

test.each([
  ['3 + 3 whose turn is still held', true, toThreeAndThree, { membership: turn }],
  ['3 + 3 after a turn without a report', true, [...toThreeAndThree, unknownOutcome], {}],
  ['3 + 3 while a silent member leaves', false, toThreeAndThree, { membership: { ...turn, holder: 's1' } }],
  ['3 + 3 while a member is promoted', false, toThreeAndThree, { membership: { ...turn, purpose: 'promote h3' } }],
  ['3 + 3 while a member joins', true, toThreeAndThree, { membership: { ...turn, holder: 's4', purpose: 'join' } }],
  [
    '3 + 3 while a silent member leaves, after such a turn at home',
    true,
    [...toThreeAndThree, unknownOutcome],
    { membership: { ...turn, holder: 's1' } },
  ],
  ['3 + 3 that was recorded after such a turn', false, [unknownOutcome, ...toThreeAndThree], {}],
  ['3 + 3 while a member restarts', false, toThreeAndThree, { membership: { ...turn, drains: true } }],
  ['3 + 2 after a turn without a report', false, [remove('s3', 'h1 h2 h3 s1 s2'), unknownOutcome], {}],
])('with %s, the recovery is refused: %s', async (_, expected, changes, items) => {
  expect(await isRefused('h1 h2 s1 s2 s3', changes, items)).toBe(expected);
});

test.each([
  ['is starting', true, {}],
  ['has started since the last change', true, { resumedAt: '2026-12-02T00:00:00.000Z' }],
  ['was joined by others', false, { resumedAt: '2026-11-30T00:00:00.000Z' }],
])('if a silent instance with the stored data %s, the recovery is refused: %s', async (_, expected, times) => {
  const dormant = { claim: { instanceId: 's1' }, ...times };
  expect(await isRefused('h1 h2 s1', [add('h2', 's1 h1')], { dormant })).toBe(expected);
});

const toTwoAndTwo = [add('s2', 'h1 h2 s1'), promote('s2')];
const lock = { item: 'lock', holder: 'arn', purpose: 'RotateInstances', token: 3 };
const ended = (purpose: string) => ({ at, before: { ...turn, purpose } });

test.each([
  ['a takeover of the lock', { at, event: 'lock', before: lock }],
  ['a release of the lock that is no event', { at, before: lock }],
])('2 + 2 is recovered after %s', async (_, entry) => {
  expect(await isRefused('h1 h2 s1', [...toTwoAndTwo, entry])).toBe(false);
});

test.each([
  ['defragment h1', false],
  ['operationStep', false],
  ['shed clients', false],
  ['replace instance', false],
  ['peer URL', false],
  ['withdraw', false],
  ['join', true],
  ['remove id-h2', true],
  ['replace id-h1', true],
  ['a purpose of a later release', true],
])('with 2 + 2, an unreported turn for "%s" prevents the recovery: %s', async (purpose, expected) => {
  expect(await isRefused('h1 h2 s1', [...toTwoAndTwo, ended(purpose)])).toBe(expected);
  expect(await isRefused('h1 h2 s1', toTwoAndTwo, { membership: { ...turn, purpose } })).toBe(expected);
});

test.each([
  ['the lock', { at, event: 'lock', before: lock }],
  ['defragmentations', ended('defragment h1')],
  ['failed joins', ended('join')],
])('many entries about %s do not hide that the silent region has become the majority', async (_, entry) => {
  const toOneAndTwo = [...toTwoAndTwo, remove('h2', 'h1 s1 s2')];
  expect(await isRefused('h1 h2 s1', [...toOneAndTwo, ...Array(200).fill(entry)])).toBe(true);
});

test('the refusal names an interrupted change only if that is its cause', async () => {
  recordTrail('h1 h2 s1', [...toTwoAndTwo, ended('remove id-h2')]);
  expect((await whyOldClusterMayContinue([], second))?.text).toMatch(
    /interrupted.*"remove id-h2" by h1.*could be a quorum/,
  );
  recordTrail('h1 s1 s2', [ended('remove id-h2')]);
  expect((await whyOldClusterMayContinue([], second))?.text).not.toContain('interrupted');
});

test('3 + 3 without a recorded promotion, as before etcd 3.4, is recovered if a survivor lists the new voter', async () => {
  recordTrail('h1 h2 s1 s2 s3', [add('h3', 'h1 h2 s1 s2 s3')]);
  const members = ['h1', 'h2', 'h3', 's1', 's2', 's3'].map((name) => ({ id: `id-${name}`, name, isLearner: false }));
  const survivor = partly<MemberReport>({ instanceId: 'h1', description: { member: { members } } });
  expect(await whyOldClusterMayContinue([survivor], second)).toBeNull();
});
