/** What the status advises while members crash on a patch whose upgrade has ended. */

import { expect, test } from '@jest/globals';
import type { LockRecord, UpgradeRecord } from '#model/record/record.ts';
import type { StatusFacts } from '../../../../../infra/cli/status/facts.ts';
import { problemsOf } from '../../../../../infra/cli/status/problems/findProblems.ts';
import { findWaysOut } from '../../../../../infra/cli/status/problems/haltedOperation.ts';
import type { HaltFacts } from '../../../../../tasks/advice/decide/wayOut.ts';
import { listReports } from '../../../../../tasks/cluster/decide/instanceFacts.ts';
import { listWaysOut } from '../../../../../tasks/halts/decide/chooseWays.ts';
import { partly } from '../../../../partly.ts';
import { agent, healthy, instance } from '../healthy.ts';

const [from, to] = ['3.5.31', '3.5.36'];
const ended = partly<UpgradeRecord>({ from, to, done: [{ to }], endedAt: healthy.at });

function letCrash(count: number, changes: Partial<StatusFacts>): StatusFacts {
  const instances = [1, 2, 3].map((number) => {
    const running = {
      etcd: { ...agent(number).etcd, version: to },
      answersReads: count < 2,
    } as const;
    const crash = number > 3 - count && ({ phase: 'crashLooping', member: null, answersReads: false } as const);
    return instance(number, { agent: agent(number, { ...running, ...crash }) });
  });
  return { ...healthy, upgrade: ended, group: { ...healthy.group, instances }, ...changes };
}

const longAgo = { upgrade: { ...ended, endedAt: '2025-12-01T00:00:00.000Z' } };
const haltedRotation = {
  lock: partly<LockRecord>({ holder: 'arn:x', purpose: 'RotateInstances', instances: [] }),
  holderEnded: true,
};
const region = 'eu-central-1';
/** @param farMembers beside the three at home */
const withoutRegion = (farMembers: number): Partial<StatusFacts> => ({
  regions: [
    { region: 'eu-west-1', members: 3 },
    { region, members: farMembers },
  ],
  silent: [partly({ region, reason: 'no response' })],
  silence: { regions: [region], homeMembers: 5 },
});

test.each<[number, string, Partial<StatusFacts>, object | undefined]>([
  [1, 'just after the upgrade', {}, { to: from }],
  [1, 'long after the upgrade', longAgo, undefined],
  [2, 'long after the upgrade', longAgo, { to: from }],
  [3, 'while a region is silent', withoutRegion(2), { giveUpRegion: region, dryRun: true }],
  [3, 'while a silent region may be the quorum', withoutRegion(4), undefined],
])('if %i members crash %s, the problems and the ways out begin with the same input', (count, _, changes, input) => {
  const facts = letCrash(count, changes);
  const advised = problemsOf(facts)
    .flatMap(({ ways = [] }) => ways)
    .find(({ machine }) => machine !== null);
  expect([advised?.input, findWaysOut(facts).find(({ kind }) => kind !== 'wait')?.input]).toEqual([input, input]);
});

test.each([1, 3])(
  'if %i members crash, the way back begins with the lock of a halted operation, and has each command once',
  (count) => {
    const facts = letCrash(count, haltedRotation);
    expect(problemsOf(facts)[0]?.ways).toMatchObject([
      { command: ['etcd-appliance', 'unlock'] },
      { machine: 'RollingUpgrade' },
    ]);
    expect(findWaysOut(facts).map(({ machine }) => machine)).toEqual([
      null,
      count === 1 ? 'RotateInstances' : 'RecoverCluster',
    ]);
  },
);

test('the cause of a halted rotation also begins with the way back, and not with a recovery', () => {
  const facts = letCrash(2, haltedRotation);
  const halt = partly<HaltFacts>({ ...haltedRotation, upgrade: ended, reports: listReports(facts), returnsTo: from });
  expect(listWaysOut(halt)[0]).toMatchObject({ machine: null, goal: expect.stringContaining(from) });
});
