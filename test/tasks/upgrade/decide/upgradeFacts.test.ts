import { expect, test } from '@jest/globals';
import type { UpgradeRecord } from '#model/record/record.ts';
import { formatFinding } from '#model/reports/findings.ts';
import { latestPatch } from '#model/versions/minors.ts';
import { buildLadderFacts, type Release, upgradeProblems } from '../../../../tasks/upgrade/decide/upgradeFacts.ts';
import { factsOf, names, silentSurvey, surveyOf } from '../../cluster/decide/surveys.ts';

const surveys = [
  silentSurvey('i-3'),
  surveyOf('i-1', {}, { snapshotIndex: 10 }),
  surveyOf('i-2', {}, { snapshotIndex: 20, v2Keys: ['/a'], v2Api: true, authEnabled: true, dataBytes: 2_000_000 }),
];
for (const { survey } of surveys) Object.assign(survey?.description.member ?? {}, { clusterVersion: '3.5.0' });
const factsFor = (upgrade: object | null, request = {}, releases: readonly Release[] = []) =>
  buildLadderFacts(factsOf(surveys, { upgrade: upgrade as UpgradeRecord, releases }), {
    action: 'upgrade',
    v2Keys: 'keep',
    ...request,
  });

test('one member is enough for v2 keys, the v2 API and auth, and the largest data counts', () =>
  expect(factsFor(null)).toMatchObject({ v2Keys: ['/a'], v2Api: true, authEnabled: true, dataBytes: 2_000_000 }));

test.each([
  ['on request', null, { v2Keys: 'delete' }, true],
  ['by a resumed upgrade that requested it', { v2Keys: 'delete' }, { action: 'resume' }, true],
  ['on request after an ended upgrade', { v2Keys: 'deleted', endedAt: 'then' }, { v2Keys: 'delete' }, true],
  ['on request after a halted upgrade that kept them', { v2Keys: 'keep' }, { v2Keys: 'delete' }, true],
  ['not twice in one upgrade', { v2Keys: 'deleted' }, { v2Keys: 'delete' }, false],
  ['not by a new upgrade because a halted one requested it', { v2Keys: 'delete' }, {}, false],
  ['not because an ended upgrade requested it', { v2Keys: 'delete', endedAt: 'then' }, { action: 'resume' }, false],
  ['not by a resumed upgrade that keeps them', { v2Keys: 'keep' }, { action: 'resume' }, false],
])('v2 keys are deleted %s', (_what, upgrade, request, expected) =>
  expect(factsFor(upgrade, request).deletesV2Keys).toBe(expected),
);

test.each([
  ['3.5.0', 10, true],
  ['3.5.0', 11, false],
  ['3.4.0', 10, false],
])('all raft snapshots must cover the change to the current cluster version: %s at %i', (version, raftIndex, covers) =>
  expect(factsFor({ versionChange: { clusterVersion: version, raftIndex } }).snapshotsCover).toBe(covers),
);

test.each<[string, string[], string | null, string | null]>([
  ['the newest one in the bucket', ['3.5.9', '3.5.10', '3.6.1'], null, '3.5.10'],
  ['one with exactly the least version', ['3.5.10'], '3.5.10', '3.5.10'],
  ['the official one if that in the bucket is too old', ['3.5.9'], '3.5.10', latestPatch('3.5')],
  ['the official one if that in the bucket corrupts data', ['3.5.2'], null, latestPatch('3.5')],
])('the release of a minor is %s', (_what, inBucket, least, expected) => {
  const releases = inBucket.map((version): Release => ({ version, from: 'bucket', arch: null }));
  const official = { version: latestPatch('3.5'), from: 'official', arch: null } as const;
  expect(factsFor(null, {}, [...releases, official]).releaseOf('3.5', least)).toBe(expected);
});

test.each([
  [{ deletesV2Keys: true }, false, false],
  [{ deletesV2Keys: true }, true, true],
  [{}, false, true],
])('after a halted hop with %j and the v2 API on: %s, keys remain to be deleted: %s', (current, v2Api, expected) => {
  const facts = factsOf([surveyOf('i-1', {}, { v2Api })], { upgrade: { v2Keys: 'delete', current } as UpgradeRecord });
  expect(buildLadderFacts(facts, { action: 'resume', v2Keys: 'keep' }).deletesV2Keys).toBe(expected);
});

test.each([
  [['3.5.36', '3.5.31', '3.5.36'], '3.5.0', 0],
  [['3.6.17', '3.5.36', '3.6.17'], '3.5.0', 0],
  [['3.6.17', '3.6.17', '3.6.17'], '3.5.0', 3],
])('with the releases %j, the cluster version %s is a problem of %i members', (versions, clusterVersion, count) => {
  const members = names.map((name, index) => surveyOf(name, { version: versions[index] ?? '' }));
  for (const { survey } of members) Object.assign(survey?.description.member ?? {}, { clusterVersion });
  const { passing } = upgradeProblems(factsOf(members), { strategy: 'inPlace', action: 'upgrade' });
  expect(passing.filter((problem) => formatFinding(problem).includes('reports the cluster version'))).toHaveLength(
    count,
  );
});

test.each(['upgrade', 'resume', 'rollBack'] as const)(
  'a cluster that is switched off refuses the action %s',
  (action) => {
    const facts = factsOf([]);
    const groups = facts.groups.map((group) => ({ ...group, desiredCapacity: 0, instances: [] }));
    expect(
      upgradeProblems({ ...facts, groups }, { action, strategy: 'inPlace' })
        .lasting.map(formatFinding)
        .join(),
    ).toContain('capacity');
  },
);
