/** What `status` says and advises while it sees only a part of the cluster, or the members reach only some others. */
import { describe, expect, test } from '@jest/globals';
import type { Description } from '../../../../../agent/protocol.ts';
import type { InstanceFacts, StatusFacts } from '../../../../../infra/cli/status/facts.ts';
import { statusOutcome } from '../../../../../infra/cli/status/print/terminalView.ts';
import { problemsOf } from '../../../../../infra/cli/status/problems/findProblems.ts';
import { findWaysOut } from '../../../../../infra/cli/status/problems/haltedOperation.ts';
import { describeService } from '../../../../../infra/cli/status/verdict/clientService.ts';
import { judgeSurvival } from '../../../../../infra/cli/status/warnings/survivedLosses.ts';
import { findSilence } from '../../../../../tasks/advice/decide/waysWithoutRegion.ts';
import { findGivingUpProblems } from '../../../../../tasks/regions/decide/givingUp.ts';
import { partly } from '../../../../partly.ts';
import { healthy } from '../healthy.ts';
import { changeAgents, changeInstances, inRegions, regionNames } from '../inRegions.ts';

const [, second, third] = regionNames;
const getNumber = ({ instanceId }: InstanceFacts): number => Number(instanceId.slice(2));
const readText = (facts: StatusFacts): string =>
  problemsOf(facts)
    .map(({ text }) => text)
    .join('\n');
const listSteps = (facts: StatusFacts): readonly string[] =>
  findWaysOut(facts).map(({ kind, machine }) => machine ?? kind);

function changeMembers(
  facts: StatusFacts,
  change: (member: NonNullable<Description['member']>) => object,
): StatusFacts {
  return changeInstances(facts, ({ agent, ...one }) => ({
    ...one,
    agent: agent && { ...agent, member: agent.member && { ...agent.member, ...change(agent.member) } },
  }));
}

const ledBy = (facts: StatusFacts, leaderId: string): StatusFacts =>
  changeMembers(facts, ({ id }) => ({ leaderId, isLeader: id === leaderId }));

const withUnstarted = (facts: StatusFacts): StatusFacts =>
  changeMembers(facts, ({ members }) => ({ members: [...members, { id: 'ab', name: '', isLearner: false }] }));

const withoutLeader = (facts: StatusFacts): StatusFacts =>
  changeInstances(
    changeMembers(facts, () => ({ leaderId: null, isLeader: false })),
    ({ agent, ...one }) => ({ ...one, agent: agent && { ...agent, answersReads: false, seesNoLeader: true } }),
  );

const withoutAgents = (facts: StatusFacts, ...numbers: readonly number[]): StatusFacts =>
  changeInstances(facts, (one) =>
    numbers.includes(getNumber(one)) ? { ...one, agent: null, unreachable: 'not registered' } : one,
  );

const without = (facts: StatusFacts, isGone: (one: InstanceFacts) => boolean): StatusFacts => ({
  ...facts,
  group: { ...facts.group, instances: facts.group.instances.filter((one) => !isGone(one)) },
});

/** Returns what `status` reads while the APIs of these regions fail. */
function silence(facts: StatusFacts, ...regions: readonly string[]): StatusFacts {
  const isThere = ({ zone }: InstanceFacts): boolean => regions.some((region) => zone.startsWith(region));
  const { instances } = inRegions((facts.intended ?? []).map(({ members }) => members)).group;
  const zones = Object.fromEntries(instances.map(({ instanceId, zone }) => [instanceId, zone]));
  const layout = (facts.intended ?? []).filter(({ region }) => !regions.includes(region));
  const rest = without(facts, isThere);
  const seen: StatusFacts = {
    ...rest,
    group: { ...rest.group, desired: layout.reduce((sum, { members }) => sum + members, 0) },
    silent: regions.map((region) => ({ region, reason: 'timeout', isUnreachable: true })),
    recorded: { lists: [], zones, givenUpRegions: [] },
  };
  return { ...seen, silence: findSilence(seen, layout) };
}

function isGivingUpAccepted({ group }: StatusFacts, region: string): boolean {
  const surveys = group.instances.map(({ instanceId, agent }) => ({
    instanceId,
    survey: agent && { description: agent },
  }));
  const facts = partly<Parameters<typeof findGivingUpProblems>[0]>({
    lock: null,
    rotation: null,
    groups: [],
    leaving: [],
    surveys,
  });
  const { lasting, passing } = findGivingUpProblems(facts, region);
  return lasting.length + passing.length === 0;
}

describe('if only the APIs of the leader’s region fail in 1 + 1 + 1', () => {
  test.each<[string, Record<number, Partial<Description>>, boolean]>([
    ['works', { 1: { peerPorts: { 2: 'open' } }, 2: { peerPorts: { 1: 'open' } } }, true],
    ['works in one direction', { 1: { peerPorts: { 2: 'open' } }, 2: { peerPorts: { 1: 'closed' } } }, true],
    ['is broken', { 1: { peerPorts: { 2: 'closed' } }, 2: { peerPorts: { 1: 'closed' } } }, false],
    ['is broken for etcd', { 1: { unconnectedPeers: ['2'] }, 2: { unconnectedPeers: ['1'] } }, false],
    ['is unknown', {}, false],
  ])('and the link between the others %s, the advice and the planner agree', (_, links, mayGiveUp) => {
    const facts = silence(changeAgents(ledBy(inRegions([1, 1, 1]), '3'), links), third);
    expect(listSteps(facts)).toEqual(mayGiveUp ? ['wait', 'MultiregionMigration'] : ['wait']);
    expect(isGivingUpAccepted(facts, third)).toBe(mayGiveUp);
  });

  test('the voter there is listed, with its place', () => {
    const { serves, voters } = describeService(silence(ledBy(inRegions([1, 1, 1]), '3'), third));
    expect(serves).toBe(true);
    expect(voters[2]).toEqual({ name: 'i-00000003', region: third, zone: `${third}a`, state: 'up', isLeader: true });
  });
});

describe('for a region that does not answer', () => {
  test('waiting is the first way, and giving up is only planned', () => {
    expect(findWaysOut(silence(inRegions([2, 1]), second))).toMatchObject([
      { kind: 'wait' },
      { input: { leaveRegion: second, giveUp: true, homeMembers: 3, dryRun: true }, isFinal: true },
    ]);
  });

  test('a terminal has the command once', () => {
    const facts = silence(inRegions([2, 1]), second);
    const { details = [] } = statusOutcome(facts, problemsOf(facts), (...words) => words.join(' '));
    expect(details.filter((line) => line.includes('--give-up'))).toEqual([expect.stringMatching(/--dry-run$/)]);
  });

  const leaderless = withoutLeader(inRegions([2, 1]));
  const lose = (facts: StatusFacts, number: number) => without(facts, (one) => getNumber(one) === number);
  test.each<[string, StatusFacts, string, readonly string[]]>([
    ['the quorum needs its voters', withoutAgents(inRegions([3, 2]), 2), 'it would have no quorum', []],
    ['a voter at home is lost too', lose(leaderless, 2), 'no member reports a quorum', ['RecoverCluster']],
    ['an agent at home is silent too', withoutAgents(leaderless, 2), 'i-00000002 may still provide one', []],
    ['the voters at home do not reach each other', leaderless, 'i-00000001, i-00000002 may still provide one', []],
    ['its voters could be a quorum', withoutLeader(inRegions([2, 3])), 'may still take writes', ['wait']],
    [
      'only the settings say so',
      lose(lose(inRegions([2, 3]), 1), 2),
      'may still take writes',
      ['RecoverCluster', 'wait'],
    ],
  ])('if %s, the text and the ways fit', (_, before, text, machines) => {
    const facts = silence(before, second);
    expect(readText(facts)).toContain(text);
    expect(listSteps(facts)).toEqual(['wait', ...machines]);
  });

  test('a voter that has not started counts in every number', () => {
    const facts = silence(withUnstarted(inRegions([2, 2, 1])), third);
    expect(readText(facts)).toContain('tolerates no further failure');
    expect(judgeSurvival(facts)?.members).toBe(0);
  });

  test('the advice for two regions does not depend on the order of their failures', () => {
    const facts = withoutLeader(inRegions([1, 1, 1]));
    expect(findWaysOut(silence(facts, third, second))).toEqual(findWaysOut(silence(facts, second, third)));
  });
});

describe('an agent that cannot be reached is no dead member', () => {
  const reaching = changeAgents(healthy, { 1: { peerPorts: { 2: 'open', 3: 'open' } } });

  test('the others show that it runs', () => {
    const facts = withoutAgents(reaching, 2, 3);
    expect(problemsOf(facts).map(({ heading }) => heading)).toEqual(['instance-not-reachable']);
    expect(describeService(facts).voters.map(({ state }) => state)).toEqual(['up', 'up', 'up']);
    expect(judgeSurvival(facts)?.members).toBe(1);
  });

  test('without their probes, its state is unknown, and the cluster still serves', () => {
    const facts = withoutAgents(healthy, 2, 3);
    expect(readText(facts)).toMatch(/the cluster serves, but the state of .* is not known/);
    expect(describeService(facts).serves).toBe(true);
  });

  test('if no agent answers, nothing is known, and no recovery is advised', () => {
    const facts = withoutAgents(healthy, 1, 2, 3);
    expect(describeService(facts).serves).toBeNull();
    expect(listSteps(facts)).toEqual(['wait', 'wait']);
  });
});

describe('without a quorum', () => {
  test('stopped instances are started before a recovery', () => {
    const stopped = changeInstances(withoutAgents(withoutLeader(healthy), 2, 3), (one) =>
      one.agent === null ? { ...one, state: 'stopped' } : one,
    );
    expect(listSteps(stopped)).toEqual(['wait', 'RecoverCluster']);
  });

  test('a sole member with a voter that was added by mistake is led to a recovery', () => {
    const facts = withoutLeader(withUnstarted({ ...inRegions([1]), regions: undefined as never }));
    expect(readText(facts)).not.toContain('restore them');
    expect(listSteps(facts)).toEqual(['RecoverCluster']);
  });
});
