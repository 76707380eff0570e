/** The ways out of a halt. The planner judges each of them, and the cause and the status show the same. */

import { expect, test } from '@jest/globals';
import type { LockRecord, RegionChangeRecord, UpgradeRecord } from '#model/record/record.ts';
import { formatFinding } from '#model/reports/findings.ts';
import { formatWays } from '#model/reports/wayOut.ts';
import { listCommandWords } from '../../../../infra/cli/operations/advice.ts';
import { requestOf } from '../../../../infra/cli/operations/request.ts';
import { describeHalt } from '../../../../infra/cli/status/problems/haltedOperation.ts';
import { summarizeHalt } from '../../../../tasks/advice/decide/haltSummary.ts';
import type { HaltFacts } from '../../../../tasks/advice/decide/wayOut.ts';
import { type MemberSurvey, toReports } from '../../../../tasks/cluster/decide/clusterFacts.ts';
import { toSeenCluster } from '../../../../tasks/cluster/decide/clusterPicture.ts';
import { listWaysOut } from '../../../../tasks/halts/decide/chooseWays.ts';
import { planAbandonment, planUpgrade } from '../../../../tasks/upgrade/decide/upgradePlan.ts';
import { upgradeInput } from '../../../../tasks/upgrade/decide/upgradeRequest.ts';
import { listAdvisedStarts } from '../../../cluster/support/advisedStarts.ts';
import { healthy, instance } from '../../../infra/cli/status/healthy.ts';
import { partly } from '../../../partly.ts';
import { factsOf, silentSurvey, surveyOf } from '../../cluster/decide/surveys.ts';

const holder = 'arn:aws:states:r:1:execution:etcd-main-RollingUpgrade:tonight';
/** Its stored advice is wrong in most cases. */
/** As release 1.4 has stored it, with its advice. */
const alarmHalt = { alarms: ['errors'], at: '', wayBack: { text: 'stale', input: { action: 'rollBack' } } } as const;
const alarm = { lock: { alarmHalt } };

interface Changes {
  readonly lock?: Partial<LockRecord>;
  readonly upgrade?: object;
  readonly firing?: readonly string[];
}

/**
 * @param hop such as `3.5.36 3.6.17`
 * @param members a letter for each: o(ld), n(ew), c(rashes on the new release), f(ails on the old one), s(ilent) or l(ost)
 */
function halt(hop: string, members: string, changes: Changes = {}): HaltFacts & { surveys: readonly MemberSurvey[] } {
  const [from = '', to = ''] = hop.split(' ');
  const lists = [...members].map((_, index) => `i-${index + 1}`);
  const surveys = lists.flatMap((name, index) => {
    const state = members[index];
    if (state === 'l') return [];
    if (state === 's') return silentSurvey(name);
    const one = surveyOf(name, { version: state === 'o' || state === 'f' ? from : to, lists });
    const crashes = state === 'c' || state === 'f';
    const answersReads = !crashes && members.replace(/[^on]/g, '').length > members.length / 2;
    Object.assign(one.survey?.description ?? {}, { answersReads }, crashes && { phase: 'crashLooping', member: null });
    return one;
  });
  const begun = { token: 3, execution: holder, from, to, current: { from, to }, beganAt: 'then', done: [] };
  return {
    lock: partly<LockRecord>({
      holder,
      token: 3,
      purpose: 'RollingUpgrade',
      allowsRepairs: true,
      instances: lists,
      ...changes.lock,
    }),
    upgrade: partly<UpgradeRecord>({ ...begun, ...changes.upgrade }),
    regionChange: null,
    surveys,
    reports: toReports(surveys),
    firing: changes.firing ?? [],
  };
}

const [patch, minor, old, toThree, down] = [
  '3.5.31 3.5.36',
  '3.5.36 3.6.17',
  '3.4.45 3.5.36',
  '2.3.7 3.0.17',
  '3.6.17 3.5.36',
] as const;
const back = { upgrade: { to: '3.5.36', current: { from: '3.5.36', to: '3.6.17', back: true } } };
const betweenHops = { upgrade: { to: '3.7.4', current: undefined, done: [{ to: '3.6.17' }] } };
const afterPatch = { upgrade: { from: '3.5.31', done: [{ to: '3.5.36' }] } };
const revival = { upgrade: { crashedOn: '3.5.36' } };
const releases = ['2.3.7', '3.0.17', '3.4.45', '3.5.2', '3.5.31', '3.5.36', '3.6.17', '3.7.4'].map(
  (version) => ({ version, from: 'bucket', arch: null }) as const,
);

test.each<[string, string, string, Changes]>([
  [minor, 'noo', 'resume, rollBack, abandon', {}],
  [minor, 'nnn', 'resume, 3.5.36, abandon', {}],
  [minor, 'nnn', 'resume, abandon', betweenHops],
  [minor, 'nnn', 'resume pauseBetweenHops, abandon', { ...betweenHops, lock: { pausesBetweenHops: true } }],
  [minor, 'nnc', 'rollBack, resume, abandon', {}],
  [minor, 'ooo', 'abandon, resume', alarm],
  [minor, 'nno', 'rollBack, resume, abandon', alarm],
  [minor, 'nns', 'rollBack, resume, abandon', alarm],
  [minor, 'nnl', '3.5.36, resume, abandon', alarm],
  [minor, 'nnn', '3.5.36, resume, abandon', alarm],
  [minor, 'noo', 'rollBack, resume, abandon', { firing: ['errors'], upgrade: { bakeSeconds: 300 } }],
  [minor, 'noo', 'resume ignoreAlarms, rollBack, abandon', { firing: ['errors'] }],
  [minor, 'noo', 'rollBack, abandon', back],
  [minor, 'ooo', 'rollBack, abandon', back],
  [minor, 'nnn', '3.5.36, resume, abandon', back],
  [minor, 'ooo', 'abandon', { upgrade: { token: 1, endedAt: 'then' } }],
  [minor, 'nnn', 'resume', { upgrade: { endedAt: 'then' } }],
  [minor, 'nll', 'dryRun', alarm],
  [minor, 'cco', 'rollBack, dryRun', {}],
  [patch, 'ccc', 'rollBack, dryRun', {}],
  [patch, 'c', 'rollBack, resume, abandon, dryRun', {}],
  [minor, 'ccc', 'dryRun', {}],
  [minor, 'ccn', 'dryRun', {}],
  [patch, 'ccs', 'rollBack, dryRun', {}],
  [patch, 'col', 'rollBack, dryRun', {}],
  [patch, 'cll', 'dryRun', {}],
  [patch, 'ccn', '3.5.31, dryRun', { upgrade: { current: undefined, done: [{ to: '3.5.36' }] } }],
  [minor, 'ffo', '3.5.31, dryRun', afterPatch],
  [minor, 'foo', 'resume, abandon', afterPatch],
  [minor, 'ffn', 'dryRun', afterPatch],
  ['3.5.36 3.5.31', 'cco', 'rollBack, dryRun', {}],
  ['3.5.36 3.5.31', 'cco', 'dryRun', revival],
  ['3.5.36 3.5.31', 'coo', 'abandon, resume', revival],
  ['3.5.36 3.5.31', 'nno', 'resume, abandon', revival],
  ['3.5.36 3.5.31', 'nff', '3.5.31, dryRun', revival],
  [toThree, 'cco', 'dryRun', {}],
  [minor, 'lll', 'dryRun', {}],
  [minor, 'sss', 'resume, rollBack, abandon', {}],
  [patch, 'nnn', 'rollBack, resume, abandon', alarm],
  [patch, 'n', '3.5.31 replace, resume, abandon', { ...alarm, upgrade: { strategy: 'replace' } }],
  ['3.5.2 3.5.36', 'n', 'rollBack, resume, abandon', { ...alarm, upgrade: { strategy: 'replace' } }],
  [old, 'nnn', 'then dryRun, resume, abandon', alarm],
  [old, 'n', 'noon dryRun, resume, abandon', { ...alarm, upgrade: { timesBefore: { '3.5.36': 'noon' } } }],
  ['3.5.36 3.5.36', 'o', 'noon dryRun, resume, abandon', { ...alarm, upgrade: { timesBefore: { v2Keys: 'noon' } } }],
  [
    '3.6.17 3.7.4',
    'ooo',
    '3.5.36, resume, abandon',
    { ...alarm, upgrade: { from: '3.5.36', done: [{ to: '3.6.17' }] } },
  ],
  [toThree, 'noo', 'resume, rollBack, abandon', {}],
  [toThree, 'nco', 'rollBack, resume, abandon', {}],
  [toThree, 'nnc', 'resume, then dryRun, abandon', {}],
  [down, 'noo', 'resume, rollBack, abandon', {}],
  [down, 'nol', 'abandon', {}],
])('the hop %s with the members %s has the ways out: %s (%#)', (hop, members, expected, changes) => {
  const facts = halt(hop, members, changes);
  const { lock, upgrade, surveys, reports, firing } = facts;
  const ways = listWaysOut(facts);
  const words = ways.map(({ input }) => Object.entries(input).map(([key, value]) => (value === true ? key : value)));
  expect(words.map((some) => some.join(' ')).join(', ')).toBe(expected);

  for (const way of ways.filter(({ machine }) => machine === 'RollingUpgrade')) {
    const request = upgradeInput.read(way.input);
    const planned =
      request.action === 'abandon'
        ? planAbandonment(facts, 'etcd')
        : planUpgrade(factsOf(surveys, { lock, upgrade, releases, holderEnded: true }), request, 'etcd');
    expect(planned).toMatchObject({ verdict: 'planned' });
    const options = listCommandWords(way).slice(2);
    expect(requestOf('upgrade', options)?.input).toEqual(way.input);
  }

  const instances = reports.map(({ instanceId, description }) => instance(1, { instanceId, agent: description }));
  const upgradeAlarms = { firing, withoutData: [], unknown: null };
  const status = {
    ...healthy,
    lock,
    upgrade,
    upgradeAlarms,
    holderEnded: true,
    group: { ...healthy.group, instances },
  };
  for (const text of [
    summarizeHalt(holder, { error: 'Broken', text: '' }, { lock, ways }).summary,
    formatFinding(describeHalt(status)),
  ])
    expect(listAdvisedStarts(text)).toEqual(ways.map(({ machine, input }) => ({ machine, input })));
});

test.each([
  ['nno', true],
  ['nns', true],
  ['ooo', false],
])('the advice to abandon the members %s warns of a rebalancing: %s', (members, warns) => {
  expect(formatWays(listWaysOut(halt(minor, members))).includes('rebalancing')).toBe(warns);
});

test.each([
  [{}, ['resume', 'rollBack', 'abandon']],
  [{ endedAt: 'then' }, ['abandon']],
])('a region change with %j has the ways out %j', (more, actions) => {
  const facts = halt(minor, 'ooo', { lock: { purpose: 'MultiregionMigration' } });
  const regionChange = partly<RegionChangeRecord>({ from: { home: 3, second: 0 }, ...more });
  expect(listWaysOut({ ...facts, regionChange }).map(({ input }) => input.action)).toEqual(actions);
});

test.each(['RollingUpgrade', 'RotateInstances', 'MultiregionMigration'])(
  'a halt of %s offers no recovery while voters in other regions may serve unseen',
  (purpose) => {
    const facts = halt(minor, 'oss', { lock: { purpose } });
    const listKinds = (more: object) => listWaysOut({ ...facts, ...more }).map(({ kind }) => kind);
    expect(listKinds({})).toContain('recover');
    const seen = { ...toSeenCluster(facts.reports), regions: 'unknown' };
    expect(listKinds({ seen })).not.toContain('recover');
    expect(listKinds({ seen })).toContain('abandon');
  },
);

test.each([
  ['noo', 300, 'back'],
  ['ooo', 300, 'abandon'],
  ['noo', undefined, 'resume'],
])(
  'with the members %s, the bake time %s and an unreadable alarm, the first way is %s',
  (members, bakeSeconds, kind) => {
    const facts = halt(patch, members, { upgrade: { bakeSeconds } });
    expect(listWaysOut({ ...facts, hasUnreadAlarms: true })[0]?.kind).toBe(kind);
  },
);

test.each(['RotateCertificateAuthority', 'AdoptCluster'])(
  'the advice to continue %s warns if the halted input is unknown',
  (purpose) => {
    const facts = { ...halt(minor, 'ooo', { lock: { purpose } }), adoption: 'joining' } as const;
    expect(listWaysOut(facts)[0]?.remark).toMatch(/may have been a rollback/);
    expect(listWaysOut({ ...facts, haltedInput: {} })[0]?.remark).toBeUndefined();
  },
);

test('the plan of a rollback from 3.0 does not take a silent member for an old one', () => {
  const { surveys, lock, upgrade } = halt(toThree, 'soo');
  const request = upgradeInput.read({ action: 'rollBack' });
  expect(planUpgrade(factsOf(surveys, { lock, upgrade, releases }), request, 'etcd')).toMatchObject({
    plan: { hops: [{ replaces: ['i-1'] }], warnings: [expect.stringContaining('i-1')] },
  });
});

test('the advice to roll back from 3.0 says what has to happen first if two of five members are down', () => {
  expect(listWaysOut(halt(toThree, 'ccooo'))[0]?.remark).toMatch(/repair .*i-1, i-2/);
  expect(listWaysOut(halt(minor, 'ccooo'))[0]?.remark).toBeUndefined();
});
