/** The plan and the record of an upgrade that was halted during a hop, and what the next execution may request. */
import { expect, test } from '@jest/globals';
import type { UpgradeRecord } from '#model/record/record.ts';
import type { Survey } from '../../../../agent/protocol.ts';
import type { MemberSurvey } from '../../../../tasks/cluster/decide/clusterFacts.ts';
import { planAdmission } from '../../../../tasks/upgrade/decide/admission.ts';
import { plainHop } from '../../../../tasks/upgrade/decide/hop.ts';
import { upgradeTo } from '../../../../tasks/upgrade/decide/memberUpgrade.ts';
import { planAbandonment, planUpgrade } from '../../../../tasks/upgrade/decide/upgradePlan.ts';
import { buildBegunUpgrade, withHop } from '../../../../tasks/upgrade/decide/upgradeRecord.ts';
import { upgradeInput } from '../../../../tasks/upgrade/decide/upgradeRequest.ts';
import type { UpgradePlan } from '../../../../tasks/upgrade/tasks.ts';
import { partly } from '../../../partly.ts';
import { factsOf, silentSurvey, surveyOf } from '../../cluster/decide/surveys.ts';

const [from, to] = ['3.5.36', '3.6.17'];
const releases = [from, to, '3.7.4'].map((version) => ({ version, from: 'official', arch: null }) as const);
const lock = { cluster: 'etcd', item: 'lock', holder: 'first', token: 7 } as const;
const halted: UpgradeRecord = {
  cluster: 'etcd',
  item: 'upgrade',
  token: 7,
  execution: 'first',
  from,
  to,
  current: { from, to },
  strategy: 'inPlace',
  v2Keys: 'keep',
  beganAt: 'then',
  done: [],
};
const running = (version: string, more: Partial<Survey> = {}) => [surveyOf('i-1', { version }, more)];

function plan(surveys: readonly MemberSurvey[], more: Partial<UpgradeRecord>, input: object = { action: 'resume' }) {
  const facts = factsOf(surveys, { releases, lock, upgrade: { ...halted, ...more } });
  const planned = planUpgrade(facts, upgradeInput.read(input), 'etcd');
  if (planned.verdict === 'refused') throw new Error(planned.reasons.join());
  return planned.plan;
}

const into35 = { current: { from: '3.4.45', to: from }, v2Keys: 'delete' } as const;
const [small, served] = [{ snapshotCount: 100 }, { v2Api: true, v2Keys: ['/a'] }];
test.each<[string, string, readonly MemberSurvey[], Partial<UpgradeRecord>]>([
  ['the members need a raft snapshot', 'finish restart minor', running(to), { to: '3.7.4' }],
  ['it takes the raft snapshot itself', 'finish minor', running(to, small), { to: '3.7.4' }],
  ['the v2 API has to be on', 'finish restart restart minor', running(from, small), into35],
  ['the v2 keys have to be deleted', 'finish restart minor', running(from, { ...small, ...served }), into35],
  ['the next hop needs no restart', 'finish minor', running(from, small), { ...into35, v2Keys: 'keep' }],
  ['it is a restart', 'restart minor', running(to), { to: '3.7.4', current: { from: to, to } }],
  [
    'only one member has its release',
    'minor',
    [...running(to), surveyOf('i-2')],
    { current: { from: '3.4.45', to: from } },
  ],
  ['no member answers', '', [silentSurvey('i-1')], {}],
])('after a halted hop, if %s, the hops are: %s', (_, kinds, surveys, more) =>
  expect(
    plan(surveys, more)
      .hops.map(({ kind }) => kind)
      .join(' '),
  ).toBe(kinds),
);

test('an upgrade resumes although a later execution has taken the lock and recorded nothing', () =>
  expect(plan(running(from), { token: 6 })).toMatchObject({ to, resumedFrom: 'then' }));

test('a rollback does not confirm the hop that it reverses, although every member has its release', () => {
  const patch = { to: from, current: { from: '3.5.35', to: from } };
  const surveys = running(from, { releases: ['3.5.35', from] });
  expect(plan(surveys, patch, { action: 'rollBack' }).hops.map(({ kind }) => kind)).toEqual(['rollBack']);
});

test('a release that the only member has installed needs no source', () =>
  expect(plan(running(from), {}, { action: 'rollBack' }).releases).toEqual([{ version: from, from: 'installed' }]));

test('the hop of an abandoned upgrade is not confirmed by a new one', () =>
  expect(plan(running(to), { endedAt: 'then' }, { to }).hops).toEqual([]));

test('a hop is confirmed with the flags that any member has', () => {
  const surveys = [surveyOf('i-2'), ...running(from, { v2Api: true, snapshotCount: 1_000 })];
  const { hops, steps } = plan(surveys, { to: from, current: into35.current });
  expect(hops).toMatchObject([{ kind: 'finish', from: '3.4.45', to: from, snapshotCount: 1_000, v2Api: true }]);
  expect(steps[1]).toBe('wait until every member is healthy with 3.5.36 and reports the cluster version 3.5.0');
});

test('the plan starts at the lowest release, and estimates the members that each hop has left', () => {
  const surveys = [...running(to, { dataBytes: 5_000 * 1024 ** 2 }), surveyOf('i-2')];
  expect(plan(surveys, { to: '3.7.4' })).toMatchObject({
    from,
    to: '3.7.4',
    estimates: [{ memberSeconds: { length: 1 } }, { memberSeconds: { length: 2 } }],
  });
});

test('the plan explains a restart for a raft snapshot', () =>
  expect(plan(running(to), { to: '3.7.4' }).steps[2]).toContain('with 3.6.17 so that it takes a raft snapshot'));

test('a release does not count as installed while no member answers', () =>
  expect(plan([silentSurvey('i-1')], {}, { action: 'rollBack' }).releases).toEqual([
    { version: from, from: 'official' },
  ]));

test('an upgrade can replace instances, by a rotation of all of them without pauses', () => {
  expect(plan(running(from), {}, { to, strategy: 'replace' }).hops).toHaveLength(1);
  expect(planAdmission(plainHop('minor', from, to), halted, null).request).toEqual({
    reason: 'upgrade of then to etcd 3.6.17',
    instances: 'all',
    pauseBetweenMembersSeconds: 0,
    dryRun: false,
  });
});

test('abandoning names the halted upgrade, and takes no time', () =>
  expect(planAbandonment({ lock, upgrade: halted }, 'etcd')).toMatchObject({
    plan: { from, to, estimatedSeconds: 0 },
  }));

test('the first record has the request and the plan, and no undefined attribute', () => {
  const request = upgradeInput.read({ to, strategy: 'replace', v2Keys: 'delete' });
  const own = { cluster: 'etcd', execution: 'second', token: 8 };
  expect(
    buildBegunUpgrade(null, { ...own, now: 'now', request, plan: partly<UpgradePlan>({ from, to, hops: [] }) }),
  ).toStrictEqual({
    ...own,
    item: 'upgrade',
    from,
    to,
    strategy: 'replace',
    v2Keys: 'delete',
    beganAt: 'now',
    done: [],
  });
});

test('the record has a hop that deletes the v2 keys, and the next hop records them as deleted', () => {
  const record = { ...halted, versionChange: { clusterVersion: '3.5.0', raftIndex: 9 } };
  const deleting = withHop(record, { ...plainHop('restart', from, from), deletesV2Keys: true });
  expect(deleting).toEqual({ ...record, current: { from, to: from, deletesV2Keys: true } });
  expect(withHop(deleting, plainHop('minor', from, to))).toEqual({ ...record, v2Keys: 'deleted' });
  expect(withHop(record, plainHop('minor', from, to))).toEqual(record);
});

test.each([
  [{}, 'to is missing'],
  [{ action: 'resume', to }, 'to must be omitted with the action "resume"'],
  [{ to: '9.0.0' }, 'to is "9.0.0"; allowed: X.Y.Z'],
  [{ to: [to] }, 'allowed: X.Y.Z'],
])('the request %j is refused: %s', (input, message) => expect(() => upgradeInput.read(input)).toThrow(message));

test('a request keeps its values, and by default neither pauses nor is a dry run', () => {
  const request = { action: 'upgrade', to, strategy: 'replace', v2Keys: 'delete', pauseBetweenMembersSeconds: 5 };
  const defaults = { dryRun: false, pauseBetweenHops: false };
  for (const flags of [{}, { dryRun: true }, { pauseBetweenHops: true }])
    expect(upgradeInput.read({ ...request, ...flags })).toEqual({ ...request, ...defaults, ...flags });
});

test('a member has finished a hop once it has its release and its flags, and a silent one is repaired', () => {
  const { isDone, repairsSilent } = upgradeTo({ ...plainHop('restart', from, from), ...small, v2Api: true });
  const members = [
    running(from, { ...small, ...served }),
    running(to, { ...small, ...served }),
    running(from, small),
    running(from, served),
  ];
  expect(members.map(([one]) => isDone(one?.survey as Survey))).toEqual([true, false, false, false]);
  expect(repairsSilent).toBe(true);
});

test('the dry run of a new upgrade mentions the halt', () => {
  const warningsOf = (holderEnded: boolean, more: Partial<UpgradeRecord> = {}) => {
    const facts = factsOf(running(from), { releases, lock, holderEnded, upgrade: { ...halted, ...more } });
    return JSON.stringify(planUpgrade(facts, upgradeInput.read({ to, dryRun: true }), 'etcd'));
  };
  expect(warningsOf(true)).toContain(`upgrade to etcd ${to} has halted`);
  expect(warningsOf(false, { endedAt: 'later' })).not.toContain('halted');
});
