import { expect, test } from '@jest/globals';
import type { UpgradeRecord } from '#model/record/record.ts';
import { formatFinding } from '#model/reports/findings.ts';
import { latestPatch } from '#model/versions/minors.ts';
import { plainHop } from '../../../../tasks/upgrade/decide/hop.ts';
import type { UpgradeFacts } from '../../../../tasks/upgrade/decide/upgradeFacts.ts';
import { chooseBackupMembers, planUpgrade } from '../../../../tasks/upgrade/decide/upgradePlan.ts';
import { buildBegunUpgrade, type UpgradeBeginning, withHop } from '../../../../tasks/upgrade/decide/upgradeRecord.ts';
import { upgradeInput } from '../../../../tasks/upgrade/decide/upgradeRequest.ts';
import { partly } from '../../../partly.ts';
import { factsOf, names, surveyOf } from '../../cluster/decide/surveys.ts';

const v35 = latestPatch('3.5');
const v36 = latestPatch('3.6');
const v37 = latestPatch('3.7');

const releases = ['3.5.31', '3.5.32', v35, v36, v37].map(
  (version) => ({ version, from: 'official', arch: null }) as const,
);

/** @param versions of the three members, or one for all */
function running(versions: string, more: Partial<UpgradeFacts> = {}): UpgradeFacts {
  const each = versions.split(' ');
  const clusterVersion = `${[...each].sort()[0]?.slice(0, 3)}.0`;
  const surveys = names.map((name, index) => surveyOf(name, { version: each[index] ?? versions }));
  for (const { survey } of surveys) Object.assign(survey?.description.member ?? {}, { clusterVersion });
  return factsOf(surveys, { releases, ...more });
}

function planned(facts: UpgradeFacts, input: object): string {
  const result = planUpgrade(facts, upgradeInput.read(input), 'etcd');
  if (result.verdict === 'refused') return result.reasons.map(formatFinding).join();
  return `${result.plan.from}: ${result.plan.hops.map(({ kind, from, to }) => `${kind} ${from} ${to}`).join(', ')}`;
}

test.each([
  [v37, v35, `${v37}: downgrade ${v37} ${v36}, downgrade ${v36} ${v35}`],
  [`${v36} ${v35} ${v36}`, v35, `${v36}: downgrade ${v36} ${v35}`],
  [v36, '3.5.32', `${v36}: downgrade ${v36} 3.5.32`],
  [v36, '3.5.31', /^a downgrade from 3\.6 needs etcd 3\.5\.32 or a later 3\.5/],
  [`${v37} 3.6.0 ${v37}`, v35, /^a downgrade from 3\.7 needs etcd 3\.6\.11/],
  [
    v36,
    '3.4.45',
    /does not support a downgrade from 3\.6 to 3\.4.* RecoverCluster with \{"dryRun": true, "to": TIME\}/,
  ],
])('from %s to %s: %s', (versions, to, expected) => expect(planned(running(versions), { to })).toMatch(expected));

test('the flags must fit each release on the way, down and up', () => {
  const flags = ['max-txn-ops=500', 'warning-unary-request-duration=1s'];
  expect(planned(running(v37, { flags }), { to: v36 })).toBe(`${v37}: downgrade ${v37} ${v36}`);
  expect(planned(running(v37, { flags }), { to: v35 })).toMatch(
    new RegExp(
      String.raw`^members would run etcd ${v35}, but etcdFlags\.warning-unary-request-duration needs etcd 3\.6\.0`,
    ),
  );
  expect(planned(running(v35, { flags }), { to: v37 })).toMatch(new RegExp(`minor ${v36} ${v37}$`));
  expect(planned(running(v35, { flags: ['priority-request=true'] }), { to: v37 })).toMatch(
    new RegExp(String.raw`^members would run etcd ${v36}, but etcdFlags\.priority-request needs`),
  );
});

test('a downgrade is refused without a release in between, and with new instances', () => {
  expect(planned(running(v37, { releases: releases.slice(0, 3) }), { to: v35 })).toMatch(
    /^etcd 3\.6\.\d+ is not available/,
  );
  expect(planned(running(v36), { to: v35, strategy: 'replace' })).toMatch(/add \{"strategy": "inPlace"\}/);
});

test('a downgrade waits for the storage version, and leaves the v2 store alone', () =>
  expect(planUpgrade(running(v36), upgradeInput.read({ to: v35 }), 'etcd')).toMatchObject({
    plan: {
      hops: [{ v2Api: false, checksV2Store: false, gates: [{ gate: 'storageVersion', state: 'planned' }] }],
      steps: expect.arrayContaining([expect.stringContaining('after every member has the storage version 3.5.0:')]),
    },
  }));

const hop = plainHop('downgrade', v36, v35);
const begun = partly<UpgradeRecord>({
  to: v35,
  token: 7,
  done: [],
  versionChange: { clusterVersion: '3.6.0', raftIndex: 0 },
});
const halted = withHop(begun, hop);
const lock = { cluster: 'etcd', item: 'lock', holder: 'first', token: 7 } as const;

test('a downgrade has a backup, and can be rolled back although the cluster version has changed', () => {
  const facts = running(`${v36} ${v35} ${v36}`, { upgrade: halted, lock });
  expect(chooseBackupMembers(facts, hop)).toHaveLength(1);
  expect(planned(facts, { action: 'rollBack' })).toContain(`rollBack ${v35} ${v36}`);
  expect(planned(facts, { action: 'resume' })).toContain(`downgrade ${v36} ${v35}`);
});

test('a cluster that was created with 3.6 and has run 3.5 takes a raft snapshot before 3.7', () => {
  const { bootstrap } = running(v36);
  const facts = running(v36, { bootstrap: bootstrap && { ...bootstrap, etcdVersion: v36 } });
  expect(planned(facts, { to: v37 })).toBe(`${v36}: minor ${v36} ${v37}`);
  const beginning = partly<UpgradeBeginning>({ request: upgradeInput.read({ to: v37 }), plan: { hops: [] } });
  const later = withHop(
    buildBegunUpgrade({ ...halted, endedAt: 'earlier' }, beginning),
    plainHop('downgrade', v37, v36),
  );
  for (const upgrade of [halted, later])
    expect(planned({ ...facts, upgrade: { ...upgrade, endedAt: 'earlier' } }, { to: v37 })).toContain(`restart ${v36}`);
});

test('the record keeps the oldest release of all downgrades, and no earlier change of the cluster version', () => {
  const twice = withHop(withHop(begun, plainHop('downgrade', v37, v36)), hop);
  const current = { from: v36, to: v35 };
  expect(twice).toEqual({ to: v35, token: 7, done: [], current, downgradedTo: v35 });
});

test.each([
  ['3.5.31', '3.5', `3.5.31: patch 3.5.31 ${v35}`],
  [v35, '3.6', `${v35}: minor ${v35} ${v36}`],
  [v36, 'latest', expect.stringMatching(`minor ${v36} ${v37}$`)],
  ['3.6.99', '3.6', '3.6.99: '],
  [
    v36,
    '3.5',
    `"3.5" is etcd ${v35}, but a member runs ${v36}. To downgrade, add {"to": "${v35}"} to the input of a new execution`,
  ],
  [`${v35} ${v36} ${v35}`, '3.5', expect.stringContaining('To downgrade')],
])('from %s, the target %s is no downgrade', (versions, to, expected) =>
  expect(planned(running(versions), { to })).toEqual(expected),
);

test('a target is never a release that must not be used, and the plan warns if a newer one is not available', () => {
  const only = (...versions: string[]) => ({
    releases: versions.map((version) => ({ version, from: 'bucket', arch: null }) as const),
  });
  const withBadOne = { releases: [...only('3.4.45', '3.5.2').releases, ...releases] };
  expect(planned(running('3.4.45', withBadOne), { to: '3.5' })).toMatch(new RegExp(String.raw`minor 3\.4\.45 ${v35}$`));
  expect(planUpgrade(running(v35, only('3.6.5')), upgradeInput.read({ to: 'latest' }), 'etcd')).toMatchObject({
    plan: { to: '3.6.5', warnings: expect.arrayContaining([expect.stringContaining(`${v37} is not available`)]) },
  });
});

test('no hop leads to a release that would let revoked certificates in again', () => {
  const flags = ['listen-client-http-urls=2382'];
  expect(planned(running(v35, { flags, hasRevocations: true }), { to: '3.5.31' })).toMatch(/revoked.*3\.5\.32/);
  expect(planned(running(v35, { hasRevocations: true }), { to: '3.5.31' })).not.toMatch(/revoked/);
  expect(planned(running(v35, { flags }), { to: '3.5.31' })).not.toMatch(/revoked/);
});
