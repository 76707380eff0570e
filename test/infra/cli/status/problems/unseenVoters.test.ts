/** What `status` says at a home region that is cut off, or that sees only its own members. */

import { describe, expect, test } from '@jest/globals';
import { formatFinding } from '#model/reports/findings.ts';
import type { Description } from '../../../../../agent/protocol.ts';
import type { InstanceFacts, StatusFacts } from '../../../../../infra/cli/status/facts.ts';
import { problemsOf } from '../../../../../infra/cli/status/problems/findProblems.ts';
import { findWaysOut } from '../../../../../infra/cli/status/problems/haltedOperation.ts';
import { changeInstances, inRegions, isAtHome, regionNames, seeOnlyHome } from '../inRegions.ts';

const readText = (facts: StatusFacts): string =>
  [...problemsOf(facts).map(formatFinding), ...findWaysOut(facts).map(({ machine }) => machine)].join('\n');
const recovery = /RecoverCluster|etcd-appliance recover/;

const withoutTable = (facts: StatusFacts): StatusFacts => ({
  ...seeOnlyHome(facts),
  regions: 'unknown',
  bootstrap: null,
  unread: [{ service: 'DynamoDB', reason: 'TimeoutError' }],
});

const views: Record<string, (facts: StatusFacts) => StatusFacts> = {
  'the other regions are silent': (facts) => {
    const regions = regionNames.slice(1, facts.regions?.length);
    return {
      ...seeOnlyHome(facts),
      silent: regions.map((region) => ({ region, reason: 'timeout', isUnreachable: true })),
      silence: { regions, homeMembers: 3 },
    };
  },
  'their agents are not reached': (facts) =>
    changeInstances(facts, (one) => (isAtHome(one) ? one : { ...one, agent: null, unreachable: 'not registered' })),
  'the table does not answer': withoutTable,
};

const reporting =
  (more: Partial<Description>) =>
  ({ agent, ...one }: InstanceFacts): InstanceFacts => ({
    ...one,
    agent: agent && {
      ...agent,
      member: agent.member && { ...agent.member, isLeader: false, leaderId: null },
      answersReads: false,
      seesNoLeader: true,
      ...more,
    },
  });
const lostQuorum = { text: 'Start the state machine RecoverCluster', heading: 'quorum-permanently-lost' } as const;
const homeStates: Record<string, (one: InstanceFacts) => InstanceFacts> = {
  'have no leader': reporting({}),
  'have shed their clients': reporting({ member: null, seesNoLeader: false }),
  'have damaged data': reporting({ diagnosis: { condition: 'damaged' } }),
  'judge by an outdated member list': reporting({ problems: [lostQuorum] }),
  'are being terminated': (one) => ({ ...one, state: 'shutting-down', agent: null, unreachable: 'not registered' }),
};

describe.each([[[1, 1, 1]], [[2, 2, 1]], [[3, 2, 2]], [[2, 3]]])('in %j', (layout) => {
  const cases = Object.entries(views).flatMap(([view, see]) =>
    Object.entries(homeStates).map(([state, change]) => ({ view, see, state, change })),
  );
  test.each(cases)('no recovery is advised if the members at home $state, and $view', ({ see, change }) => {
    const text = readText(see(changeInstances(inRegions(layout), (one) => (isAtHome(one) ? change(one) : one))));
    expect(text).not.toMatch(recovery);
    expect(text).not.toMatch(/reads and writes fail|quorum is lost/);
  });

  test.each(['halted', 'running'])('no recovery is advised for a %s operation either', (state) => {
    const facts = changeInstances(inRegions(layout), (one) =>
      isAtHome(one) ? reporting({})(one) : { ...one, agent: null, unreachable: 'not registered' },
    );
    const holder = 'arn:aws:states:eu-west-1:123456789012:execution:etcd-etcd-RotateInstances:first';
    const instances = facts.group.instances.map(({ instanceId }) => instanceId);
    const lock = { cluster: 'etcd', item: 'lock', token: 4, holder, purpose: 'RotateInstances', instances } as const;
    expect(readText({ ...facts, lock, holderEnded: state === 'halted' })).not.toMatch(/RecoverCluster|a recovery/);
  });

  test('members that serve are not called a lost quorum while the table does not answer', () => {
    expect(problemsOf(withoutTable(inRegions(layout)))).toMatchObject([
      {
        text: expect.stringContaining('The cluster serves'),
        heading: 'record-unreachable',
        ways: [{ command: expect.arrayContaining(['--region']) }],
      },
    ]);
  });
});

test('a recovery is still advised if the unseen voters are no quorum', () => {
  const lost = changeInstances(inRegions([3, 2]), (one) =>
    isAtHome(one) && one.instanceId !== 'i-00000001' ? { ...one, agent: null, isTerminated: true } : reporting({})(one),
  );
  expect(readText(views['their agents are not reached']?.(lost) ?? lost)).toMatch(recovery);
});

describe.each([[[3, 0]], [[2, 1]], [[3, 2]]])('in %j, a majority at home that does not answer', (layout) => {
  const quorum = Math.floor(layout.reduce((sum, members) => sum + members) / 2) + 1;
  const loseMajority = (survive: (one: InstanceFacts) => InstanceFacts): StatusFacts =>
    changeInstances(inRegions(layout), (one) =>
      Number(one.instanceId.slice(2)) > quorum ? survive(one) : { ...one, agent: null, unreachable: 'not registered' },
    );

  test.each([
    ['list the voters', {}],
    ['have restarted', { member: null }],
  ])('is a lost quorum as in one region, if the survivors %s', (_, more) => {
    expect(readText(loseMajority(reporting({ problems: [lostQuorum], ...more })))).toMatch(recovery);
  });

  test('may still serve if the APIs of the home region do not answer either', () => {
    const facts = loseMajority(reporting({ problems: [lostQuorum] }));
    expect(readText({ ...facts, silent: [{ region: regionNames[0], reason: 'timeout' }] })).not.toMatch(recovery);
  });
});

test('a silent home region is named, with what the cluster tolerates, and is never given up', () => {
  const facts = { ...inRegions([2, 2, 1]), silent: [{ region: regionNames[0], reason: 'timeout' }] };
  expect(readText(facts)).toMatch(/^eu-west-1 does not answer.*serves.*2 further failures.*Wait/);
  expect(findWaysOut(facts)).toEqual([]);
});
