import { describe, expect, test } from '@jest/globals';
import type { UpgradeRecord } from '#model/record/record.ts';
import { formatFinding } from '#model/reports/findings.ts';
import { chooseJoinStart, planAdmission } from '../../../../tasks/upgrade/decide/admission.ts';
import { type UpgradeFacts, upgradeProblems } from '../../../../tasks/upgrade/decide/upgradeFacts.ts';
import { chooseBackupMembers, planAbandonment, planUpgrade } from '../../../../tasks/upgrade/decide/upgradePlan.ts';
import { buildBegunUpgrade, withFinishedHop, withHop } from '../../../../tasks/upgrade/decide/upgradeRecord.ts';
import { upgradeInput } from '../../../../tasks/upgrade/decide/upgradeRequest.ts';
import type { CheckedUpgrade, Hop } from '../../../../tasks/upgrade/tasks.ts';
import { partly } from '../../../partly.ts';
import { factsOf, names, silentSurvey, surveyOf } from '../../cluster/decide/surveys.ts';
import { groupOf, instance, whole } from '../../rotation/decide/rotationFacts.ts';

const facts = (changes: Partial<UpgradeFacts> = {}): UpgradeFacts =>
  factsOf(
    names.map((name) => surveyOf(name)),
    {
      releases: [
        { version: '3.5.36', from: 'bucket', arch: 'amd64' },
        { version: '3.6.17', from: 'bucket', arch: 'amd64' },
        { version: '3.6.14', from: 'bucket', arch: 'arm64' },
        { version: '3.7.4', from: 'official', arch: null },
      ],
      ...changes,
    },
  );
const request = (input: object): CheckedUpgrade => upgradeInput.read(input);
const hop = (changes: Partial<Hop> = {}): Hop => ({
  kind: 'minor',
  from: '3.5.36',
  to: '3.6.17',
  snapshotCount: 0,
  clusterVersion: '3.6.0',
  raftSnapshot: false,
  v2Api: false,
  deletesV2Keys: false,
  checksV2Store: true,
  gates: [],
  ...changes,
});
const halted: UpgradeRecord = {
  cluster: 'etcd',
  item: 'upgrade',
  token: 7,
  execution: 'first',
  from: '3.5.36',
  to: '3.6.17',
  strategy: 'inPlace',
  v2Keys: 'keep',
  beganAt: '2026-01-01T00:00:00Z',
  current: { from: '3.5.36', to: '3.6.17' },
  done: [],
};
const heldLock = { cluster: 'etcd', item: 'lock', token: 7, holder: 'first', purpose: 'RollingUpgrade' } as const;

describe('the preflight', () => {
  const problems = (changes: Partial<UpgradeFacts>) => {
    const { lasting, passing } = upgradeProblems(facts(changes), { strategy: 'inPlace', action: 'upgrade' });
    return [...lasting, ...passing].map(formatFinding);
  };

  test('accepts a healthy cluster', () => expect(problems({})).toEqual([]));

  test('accepts auth if the agent’s user exists, and names a member that has another fault', () => {
    const withAuth = (member: object) =>
      names.map((name) => surveyOf(name, name === 'i-1' ? member : {}, { authEnabled: true }));
    expect(problems({ surveys: withAuth({}) })).toEqual([]);
    expect(problems({ surveys: withAuth({ unwell: 'i-1 sees no leader' }) })).toEqual(['i-1 sees no leader']);
  });

  test.each(['inPlace', 'replace'] as const)('refuses once while a member holds different data (%s)', (strategy) => {
    const surveys = [surveyOf('i-1', { odd: ['i-2'] }), ...names.slice(1).map((name) => surveyOf(name))];
    const { lasting } = upgradeProblems(facts({ surveys }), { strategy, action: 'upgrade' });
    expect(lasting).toEqual([
      { member: 'i-2', text: expect.stringContaining('the data of i-2 differs from that of other members') },
    ]);
    const resumed = upgradeProblems(facts({ surveys, holderEnded: true }), { strategy, action: 'resume' });
    expect(resumed.lasting).toEqual([]);
  });

  test('lists all problems, not only the first', () => {
    const found = problems({
      lock: { ...heldLock, takenAt: 'now' },
      surveys: [
        surveyOf('i-1', { unwell: 'i-1 has the alarm NOSPACE' }),
        surveyOf('i-2', {}, { freeBytes: 1_000, clockMs: 2_000_000, raftIndex: 9_000 }),
        silentSurvey('i-3'),
      ],
    });
    for (const part of [
      'has held the operation lock',
      'alarm NOSPACE',
      'data volume of i-2 has 1 MiB of free space',
      'clock of i-2 is',
      'i-1 is 8000 raft entries behind',
      'agent of i-3 does not answer',
    ])
      expect(found.join('\n')).toContain(part);
  });

  test.each([
    [
      'the group has fewer instances than its capacity',
      { groups: [groupOf([instance('i-1'), instance('i-2')])] },
      '2 instances, but its desired capacity is 3',
    ],
    ['the cluster was never created', { bootstrap: null }, 'is not marked as created'],
    [
      'there is no space for a release',
      { surveys: [surveyOf('i-1', {}, { releasesFreeBytes: 1 })] },
      'releases of i-1 has 1 MiB of free space',
    ],
    [
      'there are two members',
      { surveys: ['i-1', 'i-2'].map((name) => surveyOf(name, { lists: ['i-1', 'i-2'] })) },
      'two members',
    ],
  ])('reports that %s', (_what, changes, message) => {
    expect(problems(changes as Partial<UpgradeFacts>).join('; ')).toContain(message);
  });

  test.each([
    ['tls', '3.5.36', 'Add the user'],
    ['both', '3.2.32', 'Add the user'],
    ['tls', '3.1.20', 'Disable authentication'],
    ['plain', '3.5.36', 'Disable authentication'],
  ] as const)(
    'reports rejected agents with %s and etcd %s beside the other faults: %s',
    (transport, version, remedy) => {
      const rejected = { unwell: 'permission denied at i-1', code: 'authRejected', transport, version } as const;
      const found = problems({ surveys: [surveyOf('i-1', rejected, { authEnabled: true }), silentSurvey('i-2')] }).join(
        '; ',
      );
      expect(found).toContain('permission denied at i-1');
      expect(found).toContain('the agent of i-2 does not answer');
      expect(found.match(/Add the user|disable auth\w*/gi)).toEqual([remedy]);
    },
  );

  test('reports a cluster version behind the members, and a v2 store that does not respond', () => {
    const behind = names.map((name) => surveyOf(name, {}, { v2Problem: 'timeout' }));
    for (const { survey } of behind) Object.assign(survey?.description.member ?? {}, { clusterVersion: '3.4.0' });
    const found = problems({ surveys: behind }).join('; ');
    expect(found).toContain('i-1 reports the cluster version 3.4.0, although every member runs 3.5');
    expect(found).toContain('the v2 store of i-1 could not be listed: timeout');
  });

  test('lets a rollback start without space or synchronized clocks, but not under another lock', () => {
    const surveys = [surveyOf('i-1', {}, { freeBytes: 1, clockMs: 0 })];
    const back = { strategy: 'inPlace', action: 'rollBack' } as const;
    expect(upgradeProblems(facts({ surveys }), back)).toEqual({ lasting: [], passing: [] });
    expect(upgradeProblems(facts({ lock: { ...heldLock, takenAt: 'now' } }), back).lasting).toHaveLength(1);
  });

  const rotation = (more: object, machine = 'RotateInstances') =>
    partly<UpgradeFacts['rotation']>({
      execution: `execution:etcd-etcd-${machine}:first`,
      beganAt: '2026-01-01T00:01:00Z',
      ...more,
    });
  const ofUpgrade = rotation({}, 'RollingUpgrade');
  test.each<[string, Partial<UpgradeFacts>, number]>([
    ['has restored its group', { rotation: rotation({ restoredAt: 'now' }) }, 0],
    ['belongs to the halted upgrade', { rotation: ofUpgrade, upgrade: halted }, 0],
    ['belongs to an ended upgrade', { rotation: ofUpgrade, upgrade: { ...halted, endedAt: 'now' } }, 1],
    ['is of another machine', { rotation: rotation({}), upgrade: halted }, 1],
    [
      'is of an earlier upgrade',
      { rotation: rotation({ beganAt: '2025-12-31T00:00:00Z' }, 'RollingUpgrade'), upgrade: halted },
      1,
    ],
    ['has no upgrade', { rotation: ofUpgrade }, 1],
  ])('reports an unfinished rotation of another operation: it %s', (_what, changes, count) =>
    expect(problems(changes)).toEqual(Array(count).fill(expect.stringContaining('has not restored the Auto Scaling'))),
  );

  test.each([
    [0, 0],
    [1, 2],
  ])('needs 64 MiB more than the data, and 400 MiB for releases: %i bytes less', (less, count) => {
    const space = { freeBytes: 64 * 1024 ** 2 + 1_000_000 - less, releasesFreeBytes: 400 * 1024 ** 2 - less };
    expect(problems({ surveys: names.map((name) => surveyOf(name, {}, space)) })).toHaveLength(3 * count);
  });

  test('requires a group that can grow if instances are replaced', () => {
    const full = groupOf(whole.instances, { maxSize: 3 });
    expect(
      upgradeProblems(facts({ groups: [full] }), { strategy: 'replace', action: 'upgrade' }).lasting.join(),
    ).toContain('too small for an additional instance');
  });
});

describe('the plan', () => {
  const planned = (changes: Partial<UpgradeFacts>, input: object) =>
    planUpgrade(facts(changes), request(input), 'etcd');

  test('has hops, the order of the members, releases and steps', () => {
    const { verdict, plan } = planned({}, { to: '3.6.17' }) as Extract<
      ReturnType<typeof planned>,
      { verdict: 'planned' }
    >;
    expect(verdict).toBe('planned');
    expect(plan.hops).toMatchObject([{ kind: 'minor', from: '3.5.36', to: '3.6.17', checksV2Store: true }]);
    expect(plan.order.map(({ member }) => member)).toEqual(['i-1', 'i-2', 'i-3']);
    expect(plan.order.at(-1)).toMatchObject({ leads: true });
    expect(plan.releases).toEqual([{ version: '3.6.17', from: 'bucket' }]);
    expect(plan.steps).toHaveLength(3);
    // Three drains with a TTL of 10 s, after Route 53 has needed 20 to 60 s.
    expect(plan.estimatedSeconds).toBeGreaterThan(3 * 30);
    expect(plan.estimatedSeconds).toBeLessThan(3 * 70);
  });

  test('uses releases for the members’ architecture, and releases that all members have installed', () => {
    expect(planned({}, { to: '3.6.14' })).toMatchObject({
      reasons: [expect.stringContaining('etcd 3.6.14 is not available')],
    });
    const surveys = names.map((name) => surveyOf(name, {}, { releases: ['3.6.14'] }));
    expect(planned({ surveys }, { to: '3.6.14' })).toMatchObject({ plan: { releases: [{ from: 'installed' }] } });
    expect(planned({}, { to: '3.7.4' })).toMatchObject({
      plan: { releases: [{ from: 'bucket' }, { from: 'official' }] },
    });
  });

  test('is refused if a release is not available, with its version', () => {
    expect(planned({}, { to: '3.6.15' })).toMatchObject({
      verdict: 'refused',
      reasons: [expect.stringContaining('etcd 3.6.15 is not available')],
    });
  });

  test('rolls a halted hop back while the cluster version has not changed', () => {
    const back = planned({ upgrade: halted, lock: heldLock }, { action: 'rollBack' });
    expect(back).toMatchObject({
      verdict: 'planned',
      plan: {
        to: '3.5.36',
        hops: [{ kind: 'rollBack', to: '3.5.36', snapshotCount: 0, raftSnapshot: false, deletesV2Keys: false }],
      },
    });
    const surveys = names.map((name) => surveyOf(name));
    for (const { survey } of surveys) Object.assign(survey?.description.member ?? {}, { clusterVersion: '3.6.0' });
    expect(planned({ upgrade: halted, lock: heldLock, surveys }, { action: 'rollBack' })).toMatchObject({
      verdict: 'refused',
      reasons: [expect.stringContaining('the cluster version is already 3.6.0')],
    });
  });

  test('rolls back a member that has run 3.0 by replacement, since 2.3 cannot read its log', () => {
    const hop = { ...halted, to: '3.0.17', current: { ...halted.current, from: '2.3.7', to: '3.0.17' } };
    const facts = (versions: readonly string[]) => ({
      upgrade: hop as typeof halted,
      lock: heldLock,
      releases: [{ version: '2.3.7', from: 'bucket', arch: null }] as const,
      surveys: names.map((name, index) => surveyOf(name, { version: versions[index] ?? '2.3.7' })),
    });
    const of = (...versions: readonly string[]) => {
      const given = facts(versions);
      for (const { survey } of given.surveys)
        Object.assign(survey?.description.member ?? {}, { clusterVersion: '2.3.0' });
      return planned(given, { action: 'rollBack' });
    };
    expect(of('3.0.17')).toMatchObject({ plan: { hops: [{ kind: 'rollBack', replaces: ['i-1'] }] } });
    const { surveys, ...halt } = facts(['3.0.17']);
    const stuck = factsOf(surveys, {
      ...halt,
      holderEnded: true,
      groups: [{ ...whole, suspendedProcesses: ['Launch'] }],
    });
    expect(upgradeProblems(stuck, { action: 'rollBack', strategy: 'inPlace' }).lasting.join()).toContain('Launch');
    expect(of()).toMatchObject({ verdict: 'planned', plan: { hops: [{ kind: 'rollBack', to: '2.3.7' }] } });
  });

  test('finishes a hop that all members run before it continues or ends', () => {
    const swapped = names.map((name) => surveyOf(name, { version: '3.6.17' }, { snapshotCount: 100 }));
    const lastSwapped = { upgrade: halted, lock: heldLock, surveys: swapped };
    expect(planned(lastSwapped, { action: 'resume' })).toMatchObject({
      plan: { hops: [{ kind: 'finish', from: '3.5.36', to: '3.6.17', snapshotCount: 100, clusterVersion: '3.6.0' }] },
    });
    expect(planned({ ...lastSwapped, upgrade: { ...halted, to: '3.7.4' } }, { action: 'resume' })).toMatchObject({
      plan: {
        hops: [
          { kind: 'finish', raftSnapshot: true },
          { kind: 'minor', to: '3.7.4' },
        ],
      },
    });
    const { current: _, ...noted } = halted;
    expect(planned({ ...lastSwapped, upgrade: noted }, { action: 'resume' })).toMatchObject({ plan: { hops: [] } });
    // A hop that was halted in the middle is planned again.
    const [first, ...others] = names.map((name) => surveyOf(name));
    const half = [surveyOf('i-1', { version: '3.6.17' }), ...others];
    expect(first).toBeDefined();
    expect(planned({ ...lastSwapped, surveys: half }, { action: 'resume' })).toMatchObject({
      plan: { hops: [{ kind: 'minor', to: '3.6.17' }] },
    });
  });

  test('continues a halted rollback, and ends with the old release', () => {
    const back = { ...halted, to: '3.5.36', current: { from: '3.5.36', to: '3.6.17', back: true } } as const;
    const half = ['i-1', 'i-2'].map((name) => surveyOf(name)).concat(surveyOf('i-3', { version: '3.6.17' }));
    expect(planned({ upgrade: back, lock: heldLock, surveys: half }, { action: 'resume' })).toMatchObject({
      plan: { hops: [{ kind: 'rollBack', to: '3.5.36' }] },
    });
    // A rollback may restore a release that is not allowed as a target.
    const { current: _, ...bad } = { ...back, from: '3.5.1', to: '3.5.1' };
    const surveys = names.map((name) => surveyOf(name, { version: '3.5.1' }));
    expect(planned({ upgrade: bad, lock: heldLock, surveys }, { action: 'resume' })).toMatchObject({
      plan: { hops: [] },
    });
  });

  test('goes forward if a halted rollback is no longer possible', () => {
    const back = { ...halted, to: '3.5.36', current: { from: '3.5.36', to: '3.6.17', back: true } } as const;
    const surveys = names.map((name) => surveyOf(name, { version: '3.6.17' }));
    for (const { survey } of surveys) Object.assign(survey?.description.member ?? {}, { clusterVersion: '3.6.0' });
    const forward = planned({ upgrade: back, lock: heldLock, surveys }, { action: 'resume' });
    expect(forward).toMatchObject({ verdict: 'planned', plan: { to: '3.6.17', hops: [] } });
    if (forward.verdict === 'refused') return;
    const checked = request({ action: 'resume' });
    const begun = { cluster: 'etcd', execution: 'e', token: 8, now: 'now', request: checked, plan: forward.plan };
    expect(buildBegunUpgrade(back, begun)).toMatchObject({ to: '3.6.17', current: { from: '3.5.36', to: '3.6.17' } });
    expect(buildBegunUpgrade(back, begun).current).not.toHaveProperty('back');
  });

  test('does not resume a record that ended before the lock was taken', () => {
    const ended = { ...halted, endedAt: 'then' };
    expect(planned({ upgrade: ended, lock: { ...heldLock, token: 8 } }, { action: 'resume' })).toMatchObject({
      reasons: [{ text: expect.stringContaining('first holds the lock but recorded no upgrade') }],
    });
    // The lock belongs to the ended upgrade, so that only its release remains.
    expect(planned({ upgrade: ended, lock: heldLock }, { action: 'resume' })).toMatchObject({ plan: { hops: [] } });
  });

  const { current: _, ...betweenHops } = halted;
  test.each<[string, Partial<UpgradeFacts>, string]>([
    ['resume', { lock: heldLock }, 'no halted upgrade to resume'],
    ['rollBack', { upgrade: halted }, 'no halted upgrade to roll back'],
    ['rollBack', { upgrade: betweenHops, lock: heldLock }, 'has no unfinished hop'],
  ])('refuses the action %s if there is nothing to do (%#)', (action, changes, reason) =>
    expect(planned(changes, { action })).toMatchObject({
      verdict: 'refused',
      reasons: [{ text: expect.stringContaining(reason) }],
    }),
  );

  test('confirms an unfinished hop without a raft snapshot if the members have the default snapshot count', () => {
    const surveys = names.map((name) => surveyOf(name, { version: '3.6.17' }));
    expect(planned({ upgrade: halted, lock: heldLock, surveys }, { action: 'resume' })).toMatchObject({
      plan: { hops: [{ kind: 'finish', snapshotCount: 0, raftSnapshot: false, deletesV2Keys: false }] },
    });
  });

  test('considers each member for its architecture, its installed releases and its v2 API', () => {
    const surveys = [
      surveyOf('i-1', {}, { arch: 'arm64', releases: ['3.6.14', '3.5.36'], v2Api: true }),
      surveyOf('i-2'),
    ];
    expect(planned({ surveys }, { to: '3.6.14' })).toMatchObject({ verdict: 'refused' });
    expect(planned({ surveys, upgrade: halted, lock: heldLock }, { action: 'rollBack' })).toMatchObject({
      plan: { hops: [{ v2Api: true }] },
    });
  });

  test('describes each hop, and resumes nothing as a new upgrade', () => {
    const order = 'one member at a time (i-1, then i-2, then i-3 (currently the leader))';
    const upgrade = { ...halted, endedAt: 'then' };
    expect(planned({ upgrade }, { to: '3.6.17', v2Keys: 'delete' })).toMatchObject({
      plan: {
        resumedFrom: null,
        steps: [
          'take the lock of the cluster',
          `restart every member with 3.5.36 with the v2 API on: ${order}`,
          expect.stringMatching(
            /without the v2 API, after its keys are deleted: .* take a raft snapshot on every member$/,
          ),
          `3.5.36 to 3.6.17, after a backup: ${order}, then wait until every member reports the cluster version 3.6.0`,
          'release the lock: every member runs 3.6.17',
        ],
      },
    });
    expect(planned({}, { to: '3.5.36' })).toMatchObject({ plan: { steps: ['every member already runs 3.5.36'] } });
  });

  test('of an abandoned upgrade leaves the members as they are', () => {
    expect(planAbandonment({ upgrade: halted, lock: heldLock }, 'etcd')).toMatchObject({
      plan: { hops: [], resumedFrom: halted.beganAt },
    });
    expect(planAbandonment({ upgrade: null, lock: heldLock }, 'etcd')).toMatchObject({ plan: { resumedFrom: null } });
    const ended = { upgrade: { ...halted, endedAt: 'then' }, lock: heldLock };
    expect(planAbandonment(ended, 'etcd')).toMatchObject({ plan: { resumedFrom: null } });
    expect(planAbandonment({ upgrade: halted, lock: null }, 'etcd')).toMatchObject({
      reasons: [{ text: expect.stringContaining('no halted upgrade to abandon'), ways: [{ asks: { to: 'X.Y.Z' } }] }],
    });
  });

  test('continues a halted upgrade to its target', () => {
    expect(planned({ upgrade: halted, lock: heldLock }, { action: 'resume' })).toMatchObject({
      plan: { to: '3.6.17', resumedFrom: halted.beganAt },
    });
    const ended = { ...halted, endedAt: 'then' };
    expect(planned({ upgrade: ended }, { action: 'resume' })).toMatchObject({ verdict: 'refused' });
    // The upgrade ended but stopped before it released the lock.
    expect(planned({ upgrade: ended, lock: heldLock }, { action: 'resume' })).toMatchObject({ verdict: 'planned' });
    expect(planned({ upgrade: ended, lock: heldLock }, { action: 'rollBack' })).toMatchObject({ verdict: 'refused' });
  });
});

test('one member is backed up before a hop that cannot be rolled back', () => {
  const backups = (more: Partial<Hop>) =>
    chooseBackupMembers({ surveys: names.map((name) => surveyOf(name)) }, hop(more));
  expect(backups({})).toEqual(['i-1']);
  expect(backups({ kind: 'patch' })).toEqual([]);
  expect(backups({ kind: 'restart', deletesV2Keys: true })).toEqual(['i-1']);
});

describe('new members', () => {
  test('start with the hop’s release, but with the old one during the hop to 3.0', () => {
    expect(chooseJoinStart(hop({ snapshotCount: 100 }))).toEqual({
      version: '3.6.17',
      snapshotCount: 100,
      v2Api: false,
    });
    expect(chooseJoinStart(hop({ kind: 'patch', from: '3.0.16', to: '3.0.17' })).version).toBe('3.0.17');
    expect(chooseJoinStart(hop({ from: '2.3.7', to: '3.0.17', snapshotCount: 100 }))).toEqual({
      version: '2.3.7',
      snapshotCount: 0,
      v2Api: false,
    });
  });

  test('of a resumed hop belong to the rotation that it started', () => {
    const first = planAdmission(hop(), halted, null);
    expect(first.plan.resumedFrom).toBeNull();
    const rotation = partly<UpgradeFacts['rotation']>({ reason: first.request.reason, beganAt: 'then' });
    expect(planAdmission(hop(), halted, rotation).plan.resumedFrom).toBe('then');
    expect(planAdmission(hop(), { ...halted, beganAt: 'another' }, rotation).plan.resumedFrom).toBeNull();
  });
});

describe('the record', () => {
  const beginning = (input: object) => {
    const checked = request(input);
    const planned = planUpgrade(facts({ upgrade: halted, lock: heldLock }), checked, 'etcd');
    if (planned.verdict === 'refused') throw new Error(planned.reasons.join());
    return { cluster: 'etcd', execution: 'second', token: 8, now: 'now', request: checked, plan: planned.plan };
  };

  test('is resumed, reversed or started again', () => {
    expect(buildBegunUpgrade(halted, beginning({ action: 'resume' }))).toMatchObject({
      token: 8,
      to: '3.6.17',
      current: halted.current,
    });
    expect(buildBegunUpgrade(halted, beginning({ action: 'rollBack' }))).toMatchObject({
      token: 8,
      to: '3.5.36',
      current: { ...halted.current, back: true },
    });
    const next = buildBegunUpgrade(
      { ...halted, versionChange: { clusterVersion: '3.5.0', raftIndex: 9 } },
      beginning({ to: '3.6.17' }),
    );
    // The halted hop is finished first if all members run it.
    expect(next).toMatchObject({
      token: 8,
      beganAt: 'now',
      done: [],
      versionChange: { raftIndex: 9 },
      current: halted.current,
    });
    const ended = buildBegunUpgrade({ ...halted, endedAt: 'then' }, beginning({ to: '3.6.17' }));
    expect(ended.current).toBeUndefined();
  });

  test('of a halted rollback keeps its direction and its original hop, unless a new upgrade begins', () => {
    const back = buildBegunUpgrade(halted, beginning({ action: 'rollBack' }));
    const { plan } = beginning({ action: 'rollBack' });
    expect(buildBegunUpgrade(back, { ...beginning({ action: 'resume' }), plan })).toEqual(back);
    expect(withHop(back, hop({ kind: 'rollBack', from: '3.6.17', to: '3.5.36' }))).toEqual(back);
    expect(buildBegunUpgrade(back, beginning({ to: '3.6.17' })).current).toBeUndefined();
  });

  test('has that the v2 keys are deleted, and no change of a cluster version that no member reports', () => {
    const noted = withFinishedHop(halted, hop({ deletesV2Keys: true }), [], 'then');
    expect([noted.v2Keys, noted.versionChange]).toEqual(['deleted', undefined]);
  });

  test('has the current hop, the completed ones, and the change of the cluster version', () => {
    const under = withHop(halted, hop());
    expect(under.current).toEqual({ from: '3.5.36', to: '3.6.17' });
    const reported = [5, 7].map((raftIndex) => ({ member: 'i', clusterVersion: '3.6.0', raftIndex }));
    const noted = withFinishedHop(under, hop(), reported, 'then');
    expect(noted).toMatchObject({
      done: [{ to: '3.6.17', endedAt: 'then' }],
      versionChange: { clusterVersion: '3.6.0', raftIndex: 7 },
    });
    expect(noted.v2Keys).toBe('keep');
    expect(noted.current).toBeUndefined();
    // Snapshots before the later report already cover the change.
    const again = withFinishedHop(
      noted,
      hop({ kind: 'patch' }),
      [{ member: 'i', clusterVersion: '3.6.0', raftIndex: 99 }],
      'later',
    );
    expect(again.versionChange?.raftIndex).toBe(7);
  });
});

test('the backup before a hop comes from a healthy member', () => {
  const surveys = [surveyOf('i-1', { unwell: 'no leader' }), surveyOf('i-2')];
  expect(chooseBackupMembers({ surveys }, hop())).toEqual(['i-2']);
});
