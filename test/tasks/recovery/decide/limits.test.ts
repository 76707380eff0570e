/** The limits of the decisions in a recovery, and the exact texts of its plan. */

import { expect, test } from '@jest/globals';
import { archivedBackupKey, logPartKey } from '#model/formats/archive.ts';
import type { DormantRecord } from '#model/record/dormant.ts';
import type { StoredMemberData } from '#model/record/recoveryRecord.ts';
import { formatFinding } from '#model/reports/findings.ts';
import type { Description } from '../../../../agent/protocol.ts';
import * as archive from '../../../../tasks/recovery/decide/archivedState.ts';
import { isPartExpired, listExpiredBackups } from '../../../../tasks/recovery/decide/expiredBackups.ts';
import { keysInput } from '../../../../tasks/recovery/decide/keysRequest.ts';
import { findLastStart } from '../../../../tasks/recovery/decide/recoveryPhase.ts';
import * as plan from '../../../../tasks/recovery/decide/recoveryPlan.ts';
import { describeRecoverySteps } from '../../../../tasks/recovery/decide/recoverySteps.ts';
import { searchIndexOfRevision } from '../../../../tasks/recovery/decide/revisionSearch.ts';
import { toStepFields } from '../../../../tasks/recovery/decide/steps.ts';
import { type Partly, partly } from '../../../partly.ts';
import { surveyKeys } from './surveyKeys.ts';

const place = (atMs: number, name = 'a') => ({ archive: name, from: 10, upTo: 12, beganMs: atMs - 10, atMs });
const backupKey = (atMs: number, name = 'a') => archivedBackupKey('t', place(atMs, name));
const backup = (atMs: number) => ({ ...place(atMs), key: backupKey(atMs) });
const part = (first: number, last: number, atMs: number, name = 'a') =>
  logPartKey('t', { archive: name, first, last, term: 2, atMs });
const state = (log: string[], toMs: number | null = null) =>
  archive.followLog(backup(100), archive.parsePartKeys(log), toMs);

test.each<[string, string[], number | null, number, boolean]>([
  ['no log', [], null, 10, false],
  ['a part with a single entry', [part(11, 11, 200)], null, 11, false],
  ['a log that lacks the first entry after the backup', [part(12, 20, 200)], null, 10, true],
  ['a part that ends exactly at the time', [part(11, 20, 200), part(21, 30, 300)], 200, 20, false],
])('the end of a state with %s', (_what, log, toMs, last, endsAtGap) =>
  expect([archive.getLastArchivedIndex(state(log, toMs)), state(log, toMs).endsAtGap]).toEqual([last, endsAtGap]),
);

test('backups are ordered by their time, and one at the end of a period continues it', () =>
  expect(surveyKeys([backupKey(200), backupKey(100), part(11, 20, 200)]).periods).toEqual([
    { fromMs: 100, toMs: 200, backups: 2 },
  ]));

test('a daily backup and the log of an earlier archive expire only after their time', () => {
  const day = 86_400_000;
  const expired = (nowMs: number) =>
    listExpiredBackups([backupKey(day)], backup(2 * day), nowMs, { restoreDays: 1, backupDays: 3 });
  expect([expired(4 * day), expired(4 * day + 1)]).toEqual([[], [backup(day)]]);
  expect([99, 100].map((atMs) => isPartExpired(part(1, 2, atMs, 'z'), backup(100)))).toEqual([true, false]);
});

test('RestoreKeys converts a time to UTC, and by default reads the newest state', () => {
  const input = { key: 'a', to: '2026-12-17T15:02+01:00', put: true };
  expect(keysInput.read(input)).toEqual({ ...input, to: '2026-12-17T14:02:00.000Z', dryRun: false });
  expect(keysInput.read({ key: 'a' })).toEqual({ key: 'a', to: null, put: false, dryRun: false });
});

test.each([[['2026-12-17T14:02Z']], [{ revision: 1.5 }], [{ revision: 'seven' }]])('%j is no restore point', (to) =>
  expect(() => keysInput.read({ key: 'a', to })).toThrow('allowed: a time'),
);

test.each<[string, number, (index: number) => number, number | null]>([
  ['finds the earliest possible entry', 105, (index) => 90 + index, 15],
  ['passes entries without a revision', 103, (index) => (index < 18 ? 100 : 83 + index), 20],
  ['ends if the revision is skipped', 103, (index) => (index < 12 ? 100 : 104), null],
])('the search for a revision %s', async (_what, revision, revisionAt, index) =>
  expect(await searchIndexOfRevision(revision, { index: 10, revision: 100 }, 50, async (at) => revisionAt(at))).toBe(
    index,
  ),
);

test.each([
  [null, []],
  ['joining', []],
  ['preparing', [expect.stringContaining('only the old cluster has members (the adoption is in the phase preparing)')]],
  [
    'leaving',
    [
      {
        text: 'an adoption is being rolled back',
        ways: [expect.objectContaining({ machine: 'AdoptCluster', input: { action: 'adopt' } })],
      },
    ],
  ],
] as const)('the obstacles of an adoption in the phase %s', (phase, obstacles) =>
  expect(plan.listAdoptionObstacles(phase && { phase })).toEqual(obstacles),
);

test('stored data counts as the last start only after the cluster has started with it', () => {
  expect(findLastStart(null, partly<DormantRecord>({ token: 7, data: { key: 'a' } }))).toEqual({ dormantToken: 7 });
  expect(plan.isOlderThanLastStart(null, {})).toBe(false);
});

test('without an archive, a member with an empty log is chosen', () => {
  const copy = partly<StoredMemberData>({ member: 'i-1', log: { lastTerm: 0, lastIndex: 0 } });
  expect(plan.chooseBestCopy(null, [copy], null)).toBe(copy);
});

type Given = Partly<plan.RecoveryFacts>;
const report = (instanceId: string, description: Partly<Description> | null) => ({
  instanceId,
  description: description && { problems: [], ...description },
});
const member = report('i-1', { holdsData: true, answersReads: false });
const facts = (more: Given, to: string | null = null) =>
  partly<plan.RecoveryFacts>({
    cluster: 'orders',
    request: { to, confirm: to && 'orders', stopped: [], dryRun: false },
    operationObstacles: [],
    instances: [],
    reports: [],
    copies: [],
    foreign: [],
    differing: [],
    logEnds: new Map(),
    archived: state([part(11, 20, 200)]),
    from: null,
    dormant: null,
    newestAt: '2027',
    serving: { verdict: 'no' },
    loss: null,
    laterWrites: null,
    writesPerSecond: null,
    ...more,
  });

test('the instance with the claim is replaced only if its agent answers', () =>
  expect(plan.listOldMembers(facts({ reports: [report('i-1', null)], dormant: { claim: member } }))).toEqual([]));

test.each<[string, Given, string | null, string]>([
  ['a member serves', { reports: [member], serving: { verdict: 'yes' } }, null, 'it answers reads'],
  [
    'only members have data, for a time',
    { reports: [member], archived: null },
    '2026',
    'the archive has no state from',
  ],
  ['the archive has only a log', { archived: null }, null, 'the archive has no data'],
])('a recovery is refused if %s', (_what, more, to, reason) =>
  expect(plan.listRecoveryRefusals(facts(more, to)).map(formatFinding)).toEqual([expect.stringContaining(reason)]),
);

const stop = 'Stop etcd on i-1 and store its data in the bucket.';
const terminate = 'Terminate i-1. The Auto Scaling group launches new instances.';
const start = (source: string) => `Start a new cluster with the data of ${source}. The other instances join it.`;
const end = '1970-01-01T00:00:00.200Z';
const fromArchive = start(`the archive until ${end} (entry 20 of the WAL)`);
test.each<[string, Given, string | null, string[]]>([
  [
    'the archive alone',
    { differing: ['i-1'] },
    null,
    [fromArchive, `Writes after ${end} are lost: usually those of less than 5 seconds.`],
  ],
  ['a time without members', {}, '2026', [fromArchive]],
  [
    'members without an archive',
    { reports: [member], archived: null, newestAt: null, laterWrites: 2, differing: ['i-1'] },
    null,
    [
      stop,
      'Leave out about 2 newer writes. They stay in the bucket.',
      terminate,
      start('the member whose WAL reaches furthest'),
      'The data of i-1 differs from that of the other members, and is only used if there is no other.',
    ],
  ],
])('the steps of a recovery from %s', (_what, more, to, steps) =>
  expect(toStepFields(describeRecoverySteps(facts(more, to))).steps).toEqual(steps),
);

test.each(['onlyMissing', 'withLeases'])('%s is refused if it would have no effect', (option) => {
  expect(() => keysInput.read({ key: 'a', [option]: true })).toThrow(`${option} needs put`);
  expect(() => keysInput.read({ key: 'a', put: true, [option]: 'yes' })).toThrow('allowed: true or false');
  for (const mode of ['put', 'dryRun'])
    expect(keysInput.read({ key: 'a', [option]: true, [mode]: true })).toMatchObject({ [option]: true, [mode]: true });
});

test('a recovery does not ignore a member whose data volume cannot be read', () => {
  const instances = [{ instanceId: 'i-1', region: 'eu-west-1', state: 'running' }];
  const reports = [report('i-1', { holdsData: true, problems: [{ heading: 'data-volume-failed' }] })];
  expect(plan.listRecoveryRefusals(facts({ instances, reports })).map(formatFinding)).toEqual([
    expect.stringMatching(/^i-1 may hold newer data, and its data volume cannot be read.*create-snapshots/),
  ]);
});
