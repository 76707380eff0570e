/** Which instances an abandoned region change removes. */

import { expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import { applyMove, listMoves } from '../../../../tasks/regions/decide/regionLayout.ts';
import { findUnjoinedInstances } from '../../../../tasks/regions/decide/unjoined.ts';
import type { RegionMembers } from '../../../../tasks/regions/tasks.ts';
import { forAll } from '../../../forAll.ts';
import { anyAllowedChange, countsOf, groupIn, survivesFarLosses } from './regionFacts.ts';

const three = ['i-1', 'i-2', 'i-3'];
/** It begins so small that its sizes protect no instance. */
const growth = { home: 'home', second: 'away', from: { home: 1, second: 0 }, to: { home: 4, second: 3 } };

test('an instance that took part only in measurements is terminated', () => {
  expect(findUnjoinedInstances([groupIn('home', three), groupIn('away', ['i-9'])], three, growth)).toEqual({
    terminate: [{ region: 'away', instanceId: 'i-9' }],
    lower: [],
  });
});

test('capacity without an instance is lowered', () => {
  expect(findUnjoinedInstances([groupIn('home', three), groupIn('away', [], 1)], three, growth)).toEqual({
    terminate: [],
    lower: [{ region: 'away', capacity: 0 }],
  });
});

test('capacity is lowered by the terminated and the missing instances of each region', () => {
  const groups = [groupIn('home', three, 4), groupIn('away', ['i-8', 'i-9'], 3)];
  expect(findUnjoinedInstances(groups, [...three, 'i-8'], growth)).toEqual({
    terminate: [{ region: 'away', instanceId: 'i-9' }],
    lower: [
      { region: 'away', capacity: 1 },
      { region: 'home', capacity: 3 },
    ],
  });
  const full = [groupIn('home', [...three, 'i-4']), groupIn('away', ['i-8'])];
  expect(findUnjoinedInstances(full, [...three, 'i-8'], growth)).toEqual({
    terminate: [{ region: 'home', instanceId: 'i-4' }],
    lower: [],
  });
});

test('the replacement of a lost member stays', () => {
  const groups = [groupIn('home', ['i-1', 'i-2', 'i-4']), groupIn('away', [])];
  expect(findUnjoinedInstances(groups, three, growth)).toEqual({ terminate: [], lower: [] });
});

test('the replacement of a member that left meanwhile stays, also before it has started', () => {
  const change = { home: 'home', second: 'away', from: { home: 3, second: 0 }, to: { home: 3, second: 1 } };
  for (const home of [groupIn('home', ['i-1', 'i-2', 'i-4']), groupIn('home', ['i-1', 'i-2'], 3)])
    expect(findUnjoinedInstances([home, groupIn('away', ['i-9'])], ['i-1', 'i-2'], change)).toEqual({
      terminate: [{ region: 'away', instanceId: 'i-9' }],
      lower: [],
    });
});

test.each([
  ['leave two members', { home: 3, second: 0 }, ['i-1', 'i-2'], ['i-9'], ['i-1', 'i-2']],
  ['take the quorum from the home region', { home: 3, second: 2 }, three, ['i-8', 'i-9'], ['i-1', 'i-2', 'i-8', 'i-9']],
])('an instance that joins again stays, if its end would %s', (_, to, home, away, listed) => {
  const change = { home: 'home', second: 'away', from: { home: 2, second: 1 }, to };
  const groups = [groupIn('home', home), groupIn('away', away)];
  expect(findUnjoinedInstances(groups, listed, change)).toEqual({ terminate: [], lower: [] });
});

test('no member is terminated, and the groups lose only their surplus', () => {
  const ids = fc.uniqueArray(fc.integer({ min: 1, max: 30 }), { maxLength: 12 });
  forAll(ids, fc.nat(12), fc.nat(12), fc.nat(2), fc.nat(2), (all, cut, split, more, others) => {
    const names = all.map((id) => `i-${id}`);
    const [home, away] = [names.slice(0, split), names.slice(split)];
    const listed = [...names.slice(0, cut), ...Array.from({ length: others }, (_, index) => `lost-${index}`)];
    const groups = [groupIn('home', home), groupIn('away', away, away.length + more)];
    const { terminate, lower } = findUnjoinedInstances(groups, listed, growth);
    for (const { instanceId } of terminate) expect(listed).not.toContain(instanceId);
    const surplus = Math.max(0, names.length + more - listed.length);
    const missing = lower.reduce((sum, { region, capacity }) => {
      const group = groups.find((one) => one.region === region);
      const gone = terminate.filter((one) => one.region === region).length;
      // The capacity is never below the remaining instances, so Auto Scaling terminates none.
      expect(capacity).toBeGreaterThanOrEqual((group?.instances.length ?? 0) - gone);
      return sum + (group?.desiredCapacity ?? 0) - gone - capacity;
    }, 0);
    expect(terminate.length + missing).toBeLessThanOrEqual(surplus);
  });
});

test('a remaining region keeps its instance that has not joined', () => {
  const change = { home: 'home', second: 'away', from: { home: 2, second: 0 }, to: { home: 1, second: 1 } };
  const groups = [groupIn('home', ['i-1', 'i-2']), groupIn('away', ['i-9']), groupIn('other', ['i-5'])];
  expect(findUnjoinedInstances(groups, ['i-1', 'i-2'], change)).toEqual({
    terminate: [{ region: 'away', instanceId: 'i-9' }],
    lower: [],
  });
});

test('a member that has left at any point of a change neither costs the size, nor makes a far region critical', () => {
  const listNames = (region: string, length: number) => Array.from({ length }, (_, index) => `${region}-${index}`);
  const regions = ['home', 'second', 'other'];
  forAll(anyAllowedChange, fc.nat(6), fc.nat(), fc.boolean(), ({ from, to, remaining }, done, left, hasLaunched) => {
    const namesAt = (layout: RegionMembers) =>
      countsOf(layout, remaining).map((count, at) => listNames(regions[at] ?? '', count));
    const moves = listMoves(from, to);
    const joined = moves.slice(0, done).reduce(applyMove, from);
    const launched = hasLaunched && moves[done]?.what === 'add' ? applyMove(joined, moves[done]) : joined;
    const members = namesAt(joined).flat();
    const groups = namesAt(launched).map((names, at) => groupIn(regions[at] ?? '', names));
    const listed = members.toSpliced(left % members.length, 1);

    const { terminate } = findUnjoinedInstances(groups, listed, { home: 'home', second: 'second', from, to });

    expect(terminate.map(({ region }) => region)).not.toContain('other');
    const after = terminate.reduce(
      (layout, { region }) => applyMove(layout, { what: 'remove', where: region === 'home' ? 'home' : 'second' }),
      launched,
    );
    expect(after.home + after.second).toBeGreaterThanOrEqual(Math.min(from.home + from.second, to.home + to.second));
    expect(survivesFarLosses(countsOf(after, remaining))).toBe(true);
  });
});
