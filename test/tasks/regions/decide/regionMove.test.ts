import { describe, expect, test } from '@jest/globals';
import type { RegionChangeRecord } from '#model/record/record.ts';
import type { MemberReport } from '../../../../tasks/cluster/decide/memberReports.ts';
import { buildStep, chooseMove, listUnusedCapacity, numberMove } from '../../../../tasks/regions/decide/regionMove.ts';
import type { NextMove } from '../../../../tasks/regions/tasks.ts';
import { partly } from '../../../partly.ts';
import { reportOf } from '../../rotation/decide/rotationFacts.ts';
import { changeRecord, groupIn } from './regionFacts.ts';

interface Seen {
  readonly home: readonly string[];
  readonly away: readonly string[];
  readonly members?: readonly string[];
  readonly learners?: readonly string[];
  readonly unwell?: readonly string[];
  readonly silent?: readonly string[];
  readonly leader?: string;
  readonly endpointAt?: string;
}

function chosen(to: RegionChangeRecord['to'], { home, away, ...seen }: Seen) {
  const all = [...home, ...away];
  const { members = all, learners = [], unwell = [], silent = [], leader = 'i-1' } = seen;
  const reports = all.map((name): MemberReport => {
    if (silent.includes(name)) return { instanceId: name, description: null, problem: 'nothing' };
    return reportOf(name, all, {
      lists: members,
      learners,
      leader,
      endpointAt: seen.endpointAt,
      ...(unwell.includes(name) && { unwell: `${name} is ill` }),
    });
  });
  return chooseMove({
    record: changeRecord({ to }),
    groups: [groupIn('home', home), groupIn('away', away)],
    reports,
  });
}

const five = ['i-1', 'i-2', 'i-3', 'i-4', 'i-5'];
const spread = { home: 4, second: 1 };
const gathered = { home: 5, second: 0 };

describe('a move', () => {
  test('is made only while all members are healthy', () => {
    expect(chosen(spread, { home: five, away: [] })).toMatchObject({ move: { step: 'add', region: 'away' } });
    expect(chosen(spread, { home: five, away: [], unwell: ['i-3'] })).toEqual({
      verdict: 'halted',
      problems: [{ text: 'i-3 is ill', member: 'i-3' }],
    });
    expect(chosen(spread, { home: five, away: [], members: [] })).toMatchObject({ verdict: 'halted' });
  });

  test.each([
    ['has no instance', []],
    ['has an instance that has not joined', ['i-9']],
  ])('removes no member while a remaining region %s', (_, successors) => {
    const members = ['i-1', 'i-2', 'i-5'];
    const groups = [
      groupIn('home', ['i-1', 'i-2']),
      { ...groupIn('other', successors), desiredCapacity: 1 },
      groupIn('away', ['i-5']),
    ];
    const reports = [...members, ...successors].map((name) => reportOf(name, members, { leader: 'i-1' }));
    const record = changeRecord({ to: { home: 1, second: 1 } });
    expect(chooseMove({ record, groups, reports })).toMatchObject({ move: { step: 'add', region: 'other' } });
  });

  test('waits for a wanted learner, which may still be unhealthy', () => {
    const joining = { home: five, away: ['i-9'], learners: ['i-9'], unwell: ['i-9'] };
    expect(chosen(spread, joining)).toMatchObject({ move: { step: 'add', region: 'away', known: five } });
  });

  test('removes a learner that is no longer wanted, healthy or not', () => {
    const joining = { home: five, away: ['i-9'], learners: ['i-9'], unwell: ['i-9'] };
    expect(chosen(gathered, joining)).toMatchObject({ move: { step: 'remove', region: 'away', old: 'i-9' } });
    expect(chosen(gathered, { ...joining, unwell: ['i-9', 'i-2'] })).toMatchObject({
      problems: [{ text: 'i-2 is ill', member: 'i-2' }],
    });
  });

  test('removes an unhealthy member if its region shrinks and all others are healthy', () => {
    const unhealthy = { home: five, away: ['i-9'], unwell: ['i-4'] };
    expect(chosen(spread, unhealthy)).toMatchObject({ move: { step: 'remove', region: 'home', old: 'i-4' } });
    expect(chosen(gathered, unhealthy)).toMatchObject({ problems: [{ text: 'i-4 is ill', member: 'i-4' }] });
    expect(chosen(gathered, { ...unhealthy, unwell: ['i-9'] })).toMatchObject({ move: { step: 'remove', old: 'i-9' } });
    expect(chosen(spread, { ...unhealthy, unwell: [] })).toMatchObject({ move: { step: 'remove', old: 'i-2' } });
  });

  test('reports the problem of the leaving member, which may be transient, and removes none with a silent agent', () => {
    const unhealthy = { home: five, away: ['i-9'], unwell: ['i-4'] };
    expect(chosen(spread, unhealthy)).toMatchObject({ problems: [{ text: 'i-4 is ill', member: 'i-4' }] });
    expect(chosen(spread, { ...unhealthy, unwell: [] })).toMatchObject({ problems: [] });
    expect(chosen(spread, { ...unhealthy, unwell: [], silent: ['i-4'] })).toMatchObject({
      verdict: 'halted',
      problems: [{ member: 'i-4', text: expect.stringContaining('the agent of i-4 does not answer') }],
    });
  });

  test('halts if the agent of the member that is next to be removed does not answer', () => {
    expect(chosen(gathered, { home: five, away: ['i-9'], silent: ['i-9'] })).toEqual({
      verdict: 'halted',
      problems: [{ member: 'i-9', text: expect.stringContaining('the agent of i-9 does not answer') }],
    });
  });

  test.each<[string, readonly string[], Partial<Seen>, string]>([
    ['from the zone with the most members', ['i-2', 'i-3', 'i-1', 'i-5'], { leader: 'i-3' }, 'i-2'],
    ['with the lowest id', ['i-3', 'i-2', 'i-4'], { leader: 'i-9' }, 'i-2'],
    ['that follows, although the leader’s zone is as full', ['i-1', 'i-2', 'i-3', 'i-4'], {}, 'i-4'],
    ['that is unhealthy, even if it leads', five, { unwell: ['i-1'] }, 'i-1'],
  ])('removes the member %s', (_which, home, seen, old) => {
    const choice = chosen({ home: home.length - 1, second: 1 }, { home, away: ['i-9'], ...seen });
    expect(choice).toMatchObject({ move: { step: 'remove', old } });
  });

  test.each<[string, Seen, string]>([
    ['removes no member that serves', { home: five, away: ['i-9'] }, 'halted'],
    ['does not end the change', { home: five.slice(0, 4), away: ['i-9'] }, 'halted'],
    ['adds a member', { home: five, away: [] }, 'chosen'],
    ['removes an unhealthy member', { home: five, away: ['i-9'], unwell: ['i-4'] }, 'chosen'],
    ['removes a learner', { home: five, away: ['i-9'], learners: ['i-5'] }, 'chosen'],
  ])('%s while a name points to a former member', (_, seen, verdict) => {
    expect(chosen(spread, { ...seen, endpointAt: 'i-1' }).verdict).toBe('chosen');
    expect(chosen(spread, { ...seen, endpointAt: 'i-0' }).verdict).toBe(verdict);
  });

  test('is not made beside a foreign member', () => {
    const description = { ...reportOf('i-1', five).description, foreignMembers: [{ name: 'stranger' }] };
    const facts = { record: changeRecord(), groups: [groupIn('home', five)], reports: [{ description }] };
    expect(chooseMove(partly(facts))).toEqual({ verdict: 'halted', problems: [expect.stringContaining('stranger')] });
  });

  test.each([
    ['add', five, 1, { position: 'move 1 of 4', change: 'joins' }],
    ['add', [...five.slice(1), 'i-8'], 2, { position: 'move 3 of 4', instanceId: 'i-9' }],
    ['remove', [...five.slice(1), 'i-8', 'i-9'], 2, { position: 'move 4 of 4', region: 'home', change: 'leaves' }],
  ] as const)('to %s a member beside %j has the number %i', (step, known, number, noted) => {
    const record = changeRecord({ to: { home: 3, second: 2 } });
    const facts = { record, groups: [groupIn('home', five), groupIn('away', ['i-8', 'i-9'])] };
    const move = partly<NextMove>({ step, known, region: 'away', old: 'i-2' });
    expect([numberMove(facts, move), buildStep(facts, move, record.from)]).toMatchObject([number, noted]);
    expect(buildStep(facts, { ...move, step: 'done' }, record.from)).toBeNull();
  });

  test('is observed by a voter that stays', () => {
    const two = { home: ['i-3', 'i-4', 'i-5'], away: [], members: five, leader: 'i-3' };
    expect(chosen(gathered, two)).toMatchObject({ move: { step: 'leaves', old: 'i-1', observer: 'i-3' } });
    const one = { home: five, away: ['i-9'], leader: 'i-2' };
    expect(chosen(spread, one)).toMatchObject({ move: { step: 'remove', old: 'i-1', observer: 'i-2' } });
  });

  test('does not count a member that has not started as a voter', () => {
    const starting = { home: five, away: ['i-9'], members: [...five, ''] };
    expect(chosen(spread, starting)).toMatchObject({ move: { step: 'add', known: five } });
  });

  test('does not wait for the health of a learner that it removes', () => {
    const joining = { home: five, away: ['i-9'], learners: ['i-9'], unwell: ['i-9'] };
    expect(chosen(gathered, joining)).toMatchObject({ verdict: 'chosen', problems: [] });
  });

  test('has a label that depends on the members', () => {
    const label = (home: readonly string[]) => {
      const choice = chosen(spread, { home, away: [] });
      return choice.verdict === 'chosen' ? choice.move.label : '';
    };
    expect(label(five)).toBe(label([...five].reverse()));
    expect(label(five)).not.toBe(label(['i-1', 'i-2', 'i-3', 'i-4', 'i-6']));
  });
});

test('unused capacity is lowered, but never so far that Auto Scaling chooses an instance to terminate', () => {
  const groups = [groupIn('home', five, 6), groupIn('away', ['i-8', 'i-9'], 2)];
  expect(listUnusedCapacity(changeRecord({ to: gathered }), groups)).toEqual([{ region: 'home', capacity: 5 }]);
  expect(listUnusedCapacity(changeRecord({ to: gathered }), [groupIn('home', five), groupIn('away', [], 1)])).toEqual([
    { region: 'away', capacity: 0 },
  ]);
  expect(listUnusedCapacity(changeRecord({ to: spread }), [groupIn('home', five), groupIn('away', [])])).toEqual([]);
});
