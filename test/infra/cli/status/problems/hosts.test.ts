/** What the status and the page report about stopped, dead and detached instances, and about the layout. */

import { describe, expect, test } from '@jest/globals';
import { formatFinding } from '#model/reports/findings.ts';
import type { GroupFacts, InstanceFacts, StatusFacts } from '../../../../../infra/cli/status/facts.ts';
import { statusText } from '../../../../../infra/cli/status/print/plainText.ts';
import { statusOutcome } from '../../../../../infra/cli/status/print/terminalView.ts';
import { problemsOf } from '../../../../../infra/cli/status/problems/findProblems.ts';
import { warningsOf } from '../../../../../infra/cli/status/warnings/findWarnings.ts';
import { judgeSurvival } from '../../../../../infra/cli/status/warnings/survivedLosses.ts';
import { findChanges } from '../../../../../infra/local/page/hosts.ts';
import { parseEc2State, withoutStrays } from '../../../../../tasks/cluster/decide/instanceFacts.ts';
import { partly } from '../../../../partly.ts';
import { showOnPage } from '../../../local/page/statusOnPage.ts';
import { agent, healthy, instance } from '../healthy.ts';

const inHook = { lifecycleState: 'Terminating:Wait', agent: null, unreachable: 'silent', state: 'running' };
const stopped = { ...inHook, ...parseEc2State('stopped', 'User initiated (2026-01-01 01:56:00 GMT)') };
const kept = { lifecycleState: 'Terminating:Retained' };
const all = (more: Partial<InstanceFacts>) => [1, 2, 3].map((number) => instance(number, more));
const third = (more: Partial<InstanceFacts>) => [instance(1), instance(2), instance(3, more)];
const successors = [4, 5, 6].map((number) => {
  const health = { verdict: 'converging', reasons: [], codes: [] } as const;
  const waiting = agent(number, { phase: 'joining', member: null, health, etcd: { ...agent(1).etcd, pid: null } });
  return instance(number, { zone: 'eu-west-1a', agent: waiting });
});

function withInstances(instances: readonly InstanceFacts[], more: Partial<GroupFacts> = {}): StatusFacts {
  return { ...healthy, group: { ...healthy.group, instances, ...more } };
}

const readProblemOnPage = (facts: StatusFacts) => formatFinding(showOnPage(facts).upkeep.problems[0] ?? '');

test('with all instances stopped, the first lines have the command, everywhere', () => {
  const facts = withInstances([...all(stopped), ...successors]);
  const expected =
    /^.*stopped.*kept(.*\n){0,3}.*start-instances --instance-ids i-00000001 i-00000002 i-00000003 --region/;
  expect(statusText(facts, problemsOf(facts))).toMatch(expected);
  expect(statusOutcome(facts, problemsOf(facts), (...words) => words.join(' ')).details?.join('\n')).toMatch(expected);
  expect([showOnPage(facts).health.verdict, readProblemOnPage(facts)]).toEqual([
    'down',
    expect.stringMatching(expected),
  ]);
});

test.each([
  ['is lost if all regions answer', [], true],
  ['is neither lost nor leaving if a region is unread', [{ region: 'eu-north-1', reason: 'timeout' }], false],
])('a member that no group lists %s', (_what, silent, isLost) => {
  const ids = all({}).map(({ instanceId }) => instanceId);
  const lock = partly<NonNullable<StatusFacts['lock']>>({ holder: 'arn', purpose: 'RollingUpgrade', instances: ids });
  const facts = { ...withInstances([instance(1), instance(2)]), lock, holderEnded: false, silent };
  const { leaving, loss } = findChanges(facts, ids);
  expect([leaving, loss?.lost]).toEqual(isLost ? [['i-00000003'], ['i-00000003']] : [undefined, undefined]);
  expect(warningsOf(facts).some(({ text }) => text.includes('i-00000003'))).toBe(isLost);
});

const suspended = [{ process: 'ReplaceUnhealthy', reason: '' }];
const [needed, down, outside] = ['quorum-needs-instances', 'instance-down', 'instance-outside-group'];

test.each<[string, StatusFacts, string, RegExp]>([
  [
    'all stopped, before the group notices',
    withInstances(all({ ...stopped, lifecycleState: 'InService' })),
    needed,
    /kept.*start-instances/,
  ],
  ['all stopped on standby', withInstances(all({ ...stopped, lifecycleState: 'Standby' })), needed, /start-instances/],
  [
    'stopped in two regions',
    withInstances([...all(stopped), instance(4, { ...stopped, zone: 'eu-central-1a' })]),
    needed,
    /3 --region eu-west-1.*ids i-00000004 --region eu-central-1/,
  ],
  ['all dead', withInstances(all(inHook)), needed, /stop-instances --force/],
  ['all dead and kept', withInstances(all({ ...inHook, ...kept })), needed, /stop-instances --force/],
  [
    'stopped with later writes than the stored data',
    { ...withInstances(all({ ...stopped, ...kept })), dormant: partly({ data: { unchecked: ['i-00000002'] } }) },
    needed,
    /start-instances --instance-ids i-00000002 --region/,
  ],
  ['all shutting down', withInstances(all({ ...inHook, state: 'shutting-down' })), needed, /cannot be undone/],
  ['one stopped', withInstances(third(stopped)), down, /stopped.*Wait/],
  ['one dead', withInstances(third(inHook)), down, /does not answer.*Wait/],
  [
    'one stopped and not replaced',
    withInstances(third({ ...stopped, lifecycleState: 'InService' }), { suspended }),
    down,
    /ReplaceUnhealthy.*start-instances/,
  ],
  ['one on standby', withInstances(third({ lifecycleState: 'Standby' })), outside, /exit-standby.*terminate-instance/],
  [
    'one detached with a decrement',
    withInstances(third({ lifecycleState: 'Detached' }), { desired: 2 }),
    outside,
    /attach-instances(?!.*terminate)/,
  ],
])('%s', (_, facts, heading, text) => {
  const [first] = problemsOf(facts);
  expect([first?.heading, formatFinding(first ?? '')]).toEqual([heading, expect.stringMatching(text)]);
  expect(readProblemOnPage(facts)).toMatch(text);
});

test('detached members that serve are not called dead', () => {
  const facts = withInstances(withoutStrays([...all({ lifecycleState: 'Detached' }), ...successors]));
  expect(statusText(facts, problemsOf(facts))).not.toMatch(/dead-member|quorum-at-risk|all-members-lost/);
  expect(showOnPage(facts).health).toMatchObject({ verdict: 'degraded', summary: expect.stringContaining('3 of 3') });
});

test('a failure of Systems Manager during a replacement is no reason to stop an instance', () => {
  const facts = withInstances([...all({ ...inHook, lifecycleState: 'InService' }), instance(4, inHook)]);
  expect(problemsOf(facts).map(({ heading }) => heading)).toEqual(['instance-not-reachable']);
});

test('a stopped instance whose member was replaced is only a warning', () => {
  const facts = withInstances([...all({}), instance(4, stopped)]);
  expect([problemsOf(facts), warningsOf(facts)]).toMatchObject([[], [{ text: expect.stringContaining('stopped') }]]);
});

describe('what the cluster survives', () => {
  /** Each letter is the zone of a voter. From x on, zones are in the second region. */
  function withLayout(letters: string, intendedMembers: readonly number[], zones: number): StatusFacts {
    const regions = ['eu-west-1', 'eu-central-1'];
    const members = [...letters].map((_, at) => ({ id: `${at + 1}`, name: `i-0000000${at + 1}`, isLearner: false }));
    const instances = [...letters].map((letter, at) =>
      instance(at + 1, {
        zone: `${regions[Number(letter >= 'x')]}${letter}`,
        agent: agent(at + 1, { member: partly({ ...agent(at + 1).member, members }) }),
      }),
    );
    const intended = intendedMembers.map((count, at) => ({
      region: regions[at] ?? '',
      members: count,
      zones,
      desired: [...letters].filter((letter) => Number(letter >= 'x') === at).length,
    }));
    return { ...withInstances(instances, { desired: letters.length }), intended };
  }

  test.each<[string, number[], number, object, RegExp]>([
    ['abc', [3], 3, { members: 1, anyZone: true }, /^$/],
    ['a', [1], 3, { members: 0, anyZone: false }, /^$/],
    ['aab', [3], 2, { members: 1, anyZone: false }, /^$/],
    ['aab', [3], 3, { members: 1, anyZone: false }, /2 of 3 members are in eu-west-1a/],
    ['ab', [3], 3, { members: 0, anyZone: false }, /loss of 1 member stops it.*from 2 to 3/],
    ['aabc', [3], 3, { members: 1, anyZone: false }, /2 of 4.*even/],
    ['abc', [5], 3, { members: 1, anyZone: true }, /should survive the loss of 2 members/],
    ['abcxy', [3, 2], 3, { members: 2, anyZone: true, secondRegion: true }, /^$/],
    ['abxyz', [3, 2], 3, { members: 2, anyZone: true, secondRegion: false }, /loss of eu-central-1/],
    ['abcx', [3, 0], 3, { members: 1, anyZone: true, secondRegion: true }, /capacity in eu-central-1 from 1 to 0,/],
  ])('voters in %s, with %j members and %i zones in the settings', (letters, members, zones, survived, warning) => {
    const facts = withLayout(letters, members, zones);
    expect([judgeSurvival(facts), problemsOf(facts)]).toEqual([survived, []]);
    expect(
      warningsOf(facts)
        .map(({ text }) => text)
        .join(),
    ).toMatch(warning);
  });

  test('the advice after a migration does not undo it', () => {
    const regionChange = partly<NonNullable<StatusFacts['regionChange']>>({ to: { home: 2, second: 1 } });
    const warnings = warningsOf({ ...withLayout('abx', [5, 0], 3), regionChange });
    expect(warnings).toMatchObject([{ text: expect.stringContaining('the setting regions (2 and 1)') }]);
  });

  test('a member that is down counts, and without a quorum nothing is claimed', () => {
    expect(judgeSurvival(withInstances(third(stopped)))).toEqual({ members: 0, anyZone: false });
    expect(judgeSurvival(withInstances(all(stopped)))).toBeNull();
  });
});
