/** Each way in which data leaves the archive refuses a doubtful backup, and a replay that differs. */

import { expect, jest, test } from '@jest/globals';
import { updateRecordedData } from '#model/data/memberData.ts';
import { formatBackupDataKey } from '#model/formats/archive.ts';
import { formatDoubtKey } from '#model/formats/doubts.ts';
import { describeShortfalls } from '#model/rules/restoredCluster.ts';
import { beginInvocation } from '../../../tasks/recovery/restoring/functionTime.ts';
import type { RecoveryPlan } from '../../../tasks/recovery/tasks.ts';
import { stubVariable } from '../../environment.ts';
import { onTestFinished } from '../../jest/lifecycle.ts';
import { recoveryHandler as handler } from '../explained.ts';
import { at, execution, fault, held, item, lock, member, ms, now, one, record, two } from '../localCluster.ts';
import { fakeEtcd, restorableArchive } from './fakeEtcd.ts';
import {
  archive,
  archived,
  backup,
  copyOf,
  part,
  put,
  recovering,
  storeCopies,
  useLocalArchive,
} from './localArchive.ts';
import { packMember, writes } from './packedMember.ts';

useLocalArchive();

async function run<Output>(task: string, input: object = held): Promise<Output> {
  return (await handler({ task, input, state: task, redrives: 0, execution })) as Output;
}
const plan = async (request = {}) =>
  run<RecoveryPlan>('planRecovery', { execution, request: await run('checkRecovery', { request }) });
const readStartWarnings = async () => describeShortfalls((await item('dormant')) as never);

async function readKeys(request: object): Promise<readonly string[]> {
  const input = { execution, request: await run('checkKeys', { request }) };
  return (await run<{ warnings?: string[] }>('readKeys', input)).warnings ?? [];
}

async function recover(request: object): Promise<readonly string[]> {
  const planned = await plan(request);
  await record({ lock });
  await run('beginRecovery', { ...held, plan: planned });
  await run('storeRecoveredData');
  return readStartWarnings();
}

/** Each returns the warnings of its result. */
const ways: Readonly<Record<string, (more: object) => Promise<readonly string[]>>> = {
  'a read': (more) => readKeys({ key: 'a', ...more }),
  'a put': (more) => readKeys({ key: 'a', put: true, ...more }),
  'the dry run of a put': (more) => readKeys({ key: 'a', dryRun: true, ...more }),
  'the dry run of a recovery': async (more) => (await plan({ dryRun: true, ...more })).warnings ?? [],
  'a recovery': (more) => recover({ ...('to' in more && { confirm: 'etcd' }), ...more }),
  async 'a clone'(more) {
    stubVariable('RESTORE_FROM', JSON.stringify(more));
    await run('restoreClone', { execution });
    return readStartWarnings();
  },
};

/** An earlier archive ends at second -50. The only backup of the current one is by a member that has differed. */
async function markOnlyBackup(more = {}): Promise<void> {
  const earlier = '20261217T090000Z-i-2';
  await backup(3, -60, { archive: earlier });
  await part(4, 9, -50, { archive: earlier });
  const key = formatBackupDataKey({ clusterToken: 'etcd', archive, atMs: ms(0), member: 'i-9' });
  await restorableArchive({ key: await put(key, await packMember(true)), ...more });
  await put(formatDoubtKey('etcd', { member: 'i-9', sinceMs: ms(-1), untilMs: ms(2) }));
  await record({ archive: archived });
}

/** The members agree with the replay in a pause until second 25. Their revision after the next writes is one lower. */
async function divergeReplay(more = {}): Promise<void> {
  await restorableArchive(more);
  const pause = (index: number, revision: number, seconds: number) =>
    [seconds - 3, seconds].map((second) => ({ index, atMs: ms(second), tookMs: 0, revision }));
  await part(31, 40, 35, { entries: writes(31, 10), marks: [...pause(30, 30, 25), ...pause(40, 39, 35)] });
  await record({ archive: { ...archived, last: { index: 40, term: 2 }, writes: 400, at: at(35) } });
}

const doubts = [
  { kind: 'doubtful', prepare: markOnlyBackup, reason: 'can have wrong values', soundAt: at(-50) },
  { kind: 'replay', prepare: divergeReplay, reason: 'but the members had 39', soundAt: at(25) },
];
const cases = doubts.flatMap((doubt) => Object.entries(ways).map(([way, use]) => ({ ...doubt, way, use })));

test.each(cases)('$way needs "$kind" in "ignore", and its refusal names the newest sound state', async (given) => {
  const { kind, prepare, reason, soundAt, way, use } = given;
  await prepare();
  fakeEtcd();
  const sets = (field: string) => (way === 'a clone' ? `restoreFrom.${field} to` : `"${field}":`);
  const refusal = new RegExp(`${reason}.*${sets('to')} "${soundAt}".*${sets('ignore')} \\["${kind}"\\]`);
  await expect(use({})).rejects.toMatchObject({ name: 'PreflightFailed', message: expect.stringMatching(refusal) });
  await expect(use({ ignore: [kind === 'replay' ? 'doubtful' : 'replay'] })).rejects.toThrow(reason);
  expect(await item('dormant')).toBeUndefined();
  expect(await use({ ignore: [kind] })).toContainEqual(expect.stringContaining(reason));
});

test.each(doubts)('an export needs "$kind" too', async ({ prepare, reason }) => {
  await prepare();
  fakeEtcd();
  await expect(readKeys({ snapshot: true })).rejects.toMatchObject(fault('PreflightFailed', reason));
});

test.each(Object.entries(ways))('%s gets the state before a difference without a warning', async (_, use) => {
  await divergeReplay();
  fakeEtcd();
  expect(await use({ to: at(25) })).toEqual([]);
});

test.each(['a recovery', 'a clone'])('%s also compares the replay of a large backup', async (way) => {
  await divergeReplay({ bytes: 200e6 });
  fakeEtcd();
  await expect(ways[way]?.({})).rejects.toThrow('but the members had 39');
});

test.each(['a recovery', 'a clone'])('%s names a comparison that cannot finish as unknown', async (way) => {
  await divergeReplay();
  fakeEtcd({ isKilled: true });
  expect(await ways[way]?.({})).toContainEqual(expect.stringContaining('unknown whether its replay is exact'));
});

test.each(doubts)('a survivor behind the archive is preferred to "$kind" data, with its loss', async (doubt) => {
  await doubt.prepare();
  fakeEtcd();
  member(one);
  await record({ [`log#${one}`]: { lastTerm: 2, lastIndex: 20, voters: [], readAt: now } });
  await expect(plan()).rejects.toThrow(new RegExp(`${doubt.reason}.*"ignore".*"confirm"`));
  const planned = await plan({ confirm: 'etcd' });
  await record({ lock });
  await run('beginRecovery', { ...held, plan: planned });
  await storeCopies([copyOf(one, 20)]);
  expect(await run('storeRecoveredData')).toMatchObject({ source: one, to: at(9), loss: expect.any(String) });
});

test.each(doubts)('"$kind" data is also refused if only the choice after the plan needs it', async (doubt) => {
  await doubt.prepare();
  fakeEtcd();
  await storeCopies([copyOf(one, 50)]);
  await record({ lock, recovering: { ...recovering, members: [one], notLoaded: [one], acceptsLoss: true } });
  await expect(run('storeRecoveredData')).rejects.toMatchObject(fault('PreflightFailed', doubt.reason));
  expect(await item('dormant')).toBeUndefined();
});

/** The only survivor has all writes, but was found to differ. The bucket has no backup. */
async function keepDifferingMember(data: object = { findings: [{ name: one, times: 3 }] }): Promise<void> {
  fakeEtcd();
  member(one);
  await record({
    [`log#${one}`]: { lastTerm: 2, lastIndex: 50, voters: [], readAt: now },
    data,
  });
}

const ofDiffering = new RegExp(`wrong values.*${one}`);

test.each([{}, { dryRun: true }, { confirm: 'etcd' }])(
  'the plan for %j refuses the data of a member that differs, before that member is stopped',
  async (request) => {
    await keepDifferingMember();
    await expect(plan(request)).rejects.toMatchObject(fault('PreflightFailed', '"ignore": ["doubtful"]'));
  },
);

/** The item `data` after two members have disagreed while the third was down. */
const withoutMajority = updateRecordedData(
  { findings: [], agreedVoters: [] },
  { verdict: 'split', revision: 50, between: ['a', 'b'] },
  Object.entries({ a: one, b: two, c: 'i-down' }).map(([id, name]) => ({ id, name, isLearner: false })),
);

test('the plan refuses the data of a member with which no majority has agreed', async () => {
  await keepDifferingMember(withoutMajority);
  await expect(plan({})).rejects.toMatchObject(fault('PreflightFailed', '"ignore": ["doubtful"]'));
});

test.each([
  ['differs from the majority', undefined],
  ['has disagreed with the only other one', withoutMajority],
])('with "doubtful" in "ignore", the plan and the new cluster warn of a member that %s', async (_, data) => {
  await keepDifferingMember(data);
  const planned = await plan({ ignore: ['doubtful'] });
  expect(planned.warnings).toContainEqual(expect.stringMatching(ofDiffering));
  await record({ lock });
  await run('beginRecovery', { ...held, plan: planned });
  await storeCopies([copyOf(one, 50)]);
  expect(await run('storeRecoveredData')).toMatchObject({ source: one });
  expect(await readStartWarnings()).toContainEqual(expect.stringMatching(ofDiffering));
});

test('the data of a member that differs is also refused if only the choice after the plan needs it', async () => {
  await storeCopies([copyOf(one, 50), copyOf(two, 50)]);
  const members = { members: [one, two], differing: [one], notLoaded: [two] };
  await record({ lock, recovering: { ...recovering, ...members, acceptsLoss: true } });
  await expect(run('storeRecoveredData')).rejects.toThrow(ofDiffering);
  expect(await item('dormant')).toBeUndefined();
});

test('a clone gives up a test that would leave too little time to copy the data', async () => {
  await divergeReplay({ bytes: 200e6 });
  fakeEtcd();
  stubVariable('RESTORE_FROM', '{}');
  let nowMs = 0;
  jest.spyOn(performance, 'now').mockImplementation(() => (nowMs += 60_000));
  onTestFinished(() => beginInvocation());
  const event = { task: 'restoreClone', input: { execution }, state: 'Restore', redrives: 0, execution };
  await handler(event, { getRemainingTimeInMillis: () => 800_000 });
  expect(await readStartWarnings()).toContainEqual(expect.stringMatching(/not tested.*would time out/));
});
