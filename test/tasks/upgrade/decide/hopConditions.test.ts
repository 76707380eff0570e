/** The conditions of a hop are checked again before each member. */
import { expect, test } from '@jest/globals';
import type { UpgradeRecord } from '#model/record/record.ts';
import type { Survey } from '../../../../agent/protocol.ts';
import { plainHop } from '../../../../tasks/upgrade/decide/hop.ts';
import { checkHopConditions } from '../../../../tasks/upgrade/decide/hopConditions.ts';
import { listUnprepared } from '../../../../tasks/upgrade/decide/unprepared.ts';
import type { Hop } from '../../../../tasks/upgrade/tasks.ts';
import { partly } from '../../../partly.ts';
import { factsOf, surveyOf } from '../../cluster/decide/surveys.ts';

/** The members run these releases, and have all been prepared. */
function factsWith(versions: readonly string[], survey: Partial<Survey> = {}, record: Partial<UpgradeRecord> = {}) {
  const surveys = versions.map((version, at) =>
    surveyOf(`i-${at + 1}`, { version }, { snapshotCount: 100, ...survey }),
  );
  return factsOf(surveys, { upgrade: partly<UpgradeRecord>(record) });
}

function judge(hop: Hop, ...facts: Parameters<typeof factsWith>): string {
  try {
    return checkHopConditions(factsWith(...facts), hop).length === 0 ? 'continues' : 'waits';
  } catch (error) {
    return (error as Error).name;
  }
}

const [to33, to35, to36] = [
  plainHop('minor', '3.2.26', '3.3.27'),
  plainHop('minor', '3.4.45', '3.5.36'),
  plainHop('minor', '3.5.36', '3.6.17'),
];
const refused = 'UpgradeNotPossible';
const watched = { current: { from: '3.3.27', to: '3.4.45', v2Counts: {} } };

test.each<[string, string, ...Parameters<typeof judge>]>([
  ['auth is off', 'continues', to35, ['3.5.36', '3.4.45'], {}, {}],
  ['auth is on', refused, to35, ['3.5.36', '3.4.45'], { authEnabled: true }, {}],
  ['auth is unknown', 'waits', to35, ['3.5.36', '3.4.45'], { authEnabled: null }, {}],
  ['auth is on after the last member', 'continues', to35, ['3.5.36', '3.5.36'], { authEnabled: true }, {}],
  ['auth is on with an old 3.2', refused, to33, ['3.3.27', '3.2.26'], { authEnabled: true }, {}],
  ['auth is on before the first member with an old 3.2', refused, to33, ['3.2.26'], { authEnabled: true }, {}],
  ['auth is on with a recent 3.2', 'continues', to33, ['3.3.27', '3.2.32'], { authEnabled: true }, {}],
  ['a member has an old 3.5', refused, to36, ['3.5.36', '3.5.31'], {}, {}],
  ['a member serves the v2 API', refused, to36, ['3.5.36'], { v2Api: true }, {}],
  ['a member is marked as removed', refused, to36, ['3.5.36'], { markedAsRemoved: ['i-1'] }, {}],
  [
    'a member has joined again with v2 entries',
    'InstanceLost',
    to36,
    ['3.5.36'],
    { snapshotCount: 0 },
    { hadV2Api: true },
  ],
  [
    'the v2 API would return beside 3.6',
    refused,
    { ...plainHop('rollBack', '3.6.17', '3.5.36'), v2Api: true },
    ['3.6.17'],
    {},
    {},
  ],
  [
    'a v2 key has appeared',
    'V2ApiInUse',
    plainHop('minor', '3.3.27', '3.4.45'),
    ['3.3.27'],
    { v2Keys: ['/a'] },
    watched,
  ],
])('if %s, the result is: %s', (_, expected, ...given) => expect(judge(...given)).toBe(expected));

test('a hop to 3.6 that release 2.0 has begun with the v2 API first restarts the old members without it', () => {
  expect(listUnprepared(factsWith(['3.6.17', '3.5.36'], { v2Api: true }), to36)).toMatchObject([
    { member: 'i-2', hop: { to: '3.5.36', v2Api: false, raftSnapshot: true } },
  ]);
});
