/** Which deployments the preflight refuses because of an operation. */
import { expect, test } from '@jest/globals';
import { listOperationConflicts } from '../../../tasks/deploy/operationConflicts.ts';
import { answer, awsError, eventOf, groupWith, home, recordWith, second, useScriptedAws } from '../scriptedAws.ts';

useScriptedAws();

type Properties = Readonly<Record<string, string>>;

const one = (members: number) => ({ Members: String(members), Regions: home });
const two = (atHome: number, away: number) => ({
  ...one(atHome),
  Regions: `${home},${second}`,
  Other: JSON.stringify({ ...one(away), Region: second }),
});

const executionArn = `arn:aws:states:${home}:1:execution:machine:running`;
const running = (purpose: string, more = {}) => ({ lock: { holder: executionArn, purpose, ...more } });
const halted = (purpose: string) => running(purpose, { holder: executionArn.replace('running', 'halted') });
const regions = { home, second, to: { home: 4, second: 1 } };
const migration = { ...halted('MultiregionMigration'), regions };
const migrated = { regions: { ...regions, endedAt: 'earlier' } };
const upgrade = halted('RollingUpgrade');

/** The groups have 3 + 0 members. */
async function listRefusals(items: Readonly<Record<string, object>>, old: Properties, wanted: Properties) {
  answer({
    ...recordWith(items),
    DescribeAutoScalingGroups: (_: object, region: string) => groupWith(region === home ? 3 : 0),
    ListExecutions: { executions: [{ executionArn }] },
  });
  const refusals = await listOperationConflicts(home, eventOf('Update', wanted, { OldResourceProperties: old }));
  return refusals.filter((refusal) => refusal !== null);
}

test.each([
  ['fewer members during an upgrade', upgrade, one(3), one(1), /RollingUpgrade.*from 3 to 1/],
  ['more members during a recovery', running('RecoverCluster'), one(3), one(5), /from 3 to 5/],
  ['other members than those of a migration', migration, two(3, 0), two(4, 3), /eu-north-1 from 1 to 3/],
  ['a new region while an operation runs', running('MigrateToTls'), one(3), two(3, 0), /region/],
  ['a new region with members after a halt', upgrade, one(3), two(3, 2), /from 0 to 2/],
  ['the removal of the region of a halted migration', migration, two(3, 0), one(3), /region/],
])('it refuses %s', async (_what, items, old, wanted, reason) => {
  expect(await listRefusals(items, old, wanted)).toEqual([expect.stringMatching(reason)]);
});

test.each([
  ['other members without an operation', migrated, one(1), one(5)],
  ['other members after a drill was stopped', running('Drill', { isDrill: true, leaseUntilMs: 1 }), one(3), one(5)],
  ['unchanged members that the group does not have', upgrade, one(5), one(5)],
  ['the members that the group has', upgrade, two(2, 1), two(3, 0)],
  ['the members that a migration will leave', migration, two(3, 0), two(4, 1)],
  ['an empty region after a halt', upgrade, one(3), two(3, 0)],
])('it allows %s', async (_what, items, old, wanted) => {
  expect(await listRefusals(items, old, wanted)).toEqual([]);
});

test('a lock that cannot be read is not free', async () => {
  answer({ GetItem: awsError('InternalServerError') });
  const event = eventOf('Update', one(5), { OldResourceProperties: one(3) });
  await expect(listOperationConflicts(home, event)).rejects.toThrow('refused by AWS');
});
