import { describe, expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import {
  assess,
  type ClusterPicture,
  type Link,
  type Member,
  mayAdviseRecovery,
  type ObservedState,
} from '#model/rules/assessment.ts';

/** The truth, of which an observer sees only a part. */
interface World {
  readonly ids: readonly string[];
  readonly running: readonly string[];
  /** As "a>b": a cannot open a connection to b. */
  readonly closed: readonly string[];
}

const worlds: fc.Arbitrary<World> = fc.integer({ min: 1, max: 7 }).chain((size) => {
  const ids = [...'abcdefg'.slice(0, size)];
  const pairs = ids.flatMap((one) => ids.filter((other) => one < other).map((other) => [one, other]));
  const faults = fc.constantFrom([], [], [], [0], [1], [0, 1], [0, 1]);
  return fc
    .record({
      down: fc.subarray(ids, { maxLength: Math.ceil(size / 2) }),
      faultOfPair: fc.array(faults, { minLength: pairs.length, maxLength: pairs.length }),
    })
    .map(({ down, faultOfPair }) => ({
      ids,
      running: ids.filter((id) => !down.includes(id)),
      closed: pairs.flatMap(([one, other], at) =>
        (faultOfPair[at] ?? []).map((isBack) => (isBack ? `${other}>${one}` : `${one}>${other}`)),
      ),
    }));
});

const listSubsets = (ids: readonly string[]): readonly (readonly string[])[] =>
  Array.from({ length: 2 ** ids.length }, (_, bits) => ids.filter((_, at) => bits & (1 << at)));

const canDial = ({ closed }: World, from: string, to: string): boolean => !closed.includes(`${from}>${to}`);
const exchangeMessages = (world: World, one: string, other: string): boolean =>
  canDial(world, one, other) || canDial(world, other, one);

/** Tries every majority, and each of its members as the leader. */
function findLeader(world: World, without: readonly string[] = []): string | undefined {
  return listSubsets(world.running.filter((id) => !without.includes(id)))
    .filter(({ length }) => 2 * length > world.ids.length)
    .flatMap((majority) => majority.filter((leader) => majority.every((id) => exchangeMessages(world, leader, id))))[0];
}

function listReports(world: World, reporters: readonly string[]): readonly Link[] {
  const answer = (to: string, holds: boolean) => (holds && world.running.includes(to) ? 'yes' : 'no');
  return reporters.flatMap((from) =>
    world.ids
      .filter((to) => to !== from)
      .map((to) => ({
        from,
        to,
        raft: answer(to, exchangeMessages(world, from, to)),
        peerPort: answer(to, canDial(world, from, to)),
      })),
  );
}

/** Returns what an observer sees who reaches no agent of `hidden`. */
function observe(world: World, hidden: readonly string[] = []): ClusterPicture {
  const leaderId = findLeader(world);
  const getState = (id: string): ObservedState => {
    if (hidden.includes(id)) return 'unknown';
    if (!world.running.includes(id)) return 'down';
    return leaderId !== undefined && exchangeMessages(world, leaderId, id) ? 'serving' : 'leaderless';
  };
  const reporters = world.running.filter((id) => !hidden.includes(id));
  return {
    members: world.ids.map((id) => ({ id, state: getState(id), isBeyondReach: true })),
    lists: [world.ids.map((id) => ({ id }))],
    links: listReports(world, reporters),
    leaderId,
  };
}

/** A member that does not serve now is not relied on. */
function withOnlyServing(world: World): World {
  const serving = observe(world).members.filter(({ state }) => state === 'serving');
  return { ...world, running: serving.map(({ id }) => id) };
}

const withSubset = worlds.chain((world) => fc.tuple(fc.constant(world), fc.subarray([...world.ids])));
const runs = { numRuns: 1_000 };

describe('against a search for a leader with a quorum', () => {
  test('an observer who sees everything knows whether the cluster serves, and which losses it survives', () => {
    fc.assert(
      fc.property(withSubset, ([world, lost]) => {
        const assessment = assess(observe(world));
        const isLost = ({ id }: Member<unknown>): boolean => lost.includes(id);
        const isSurvived = findLeader(withOnlyServing(world), lost) !== undefined;
        expect(assessment.serves).toBe(findLeader(world) === undefined ? 'no' : 'yes');
        expect(assessment.survives(isLost)).toBe(isSurvived ? 'yes' : 'no');
        expect(assessment.findObstacle(isLost) === null).toBe(isSurvived);
        expect(assessment.findObstacle(isLost, true) === null).toBe(isSurvived);
      }),
      runs,
    );
  });

  test('the margin is one less than the smallest loss that leaves no leader', () => {
    fc.assert(
      fc.property(worlds, (world) => {
        const serving = withOnlyServing(world);
        const fatal = listSubsets(serving.running).filter((lost) => findLeader(serving, lost) === undefined);
        const smallest = Math.min(...fatal.map(({ length }) => length));
        expect(Math.max(assess(observe(world)).countMargin(), -1)).toBe(smallest - 1);
      }),
      { numRuns: 300 },
    );
  });

  test('an observer who sees a part says nothing false, and allows no step that takes the quorum away', () => {
    const cases = withSubset.chain(([world, hidden]) =>
      fc.tuple(fc.constant(world), fc.constant(hidden), fc.subarray([...world.ids])),
    );
    fc.assert(
      fc.property(cases, ([world, hidden, stopping]) => {
        const assessment = assess(observe(world, hidden));
        const serves = findLeader(world) !== undefined;
        expect(assessment.serves).not.toBe(serves ? 'no' : 'yes');
        if (serves) expect(mayAdviseRecovery(assessment.judgeRecovery())).toBe(false);
        if (assessment.findObstacle(({ id }) => stopping.includes(id)) === null)
          expect(findLeader(world, stopping)).toBeDefined();
      }),
      runs,
    );
  });
});

/** Members are named by their position. A star marks one that a recovery cannot reach. */
function pictureOf(states: string, more: Partial<ClusterPicture> = {}): ClusterPicture {
  const members = states.split(' ').map((state, at) => ({
    id: `${at}`,
    state: state.replace('*', '') as ObservedState,
    isBeyondReach: state.endsWith('*'),
  }));
  return { members, lists: [members], ...more };
}

const link = (from: string, to: string, raft: Link['raft']): Link => ({ from, to, raft, peerPort: 'unknown' });
const isFirst = ({ id }: Member<unknown>): boolean => id === '0';

test('five voters with two broken links survive the loss of any two', () => {
  const links = ['01', '10', '34', '43'].map(([from = '', to = '']) => link(from, to, 'no'));
  expect(assess(pictureOf('serving serving serving serving serving', { links })).countMargin()).toBe(2);
});

test('an unknown link blocks only a step that cannot be undone', () => {
  const assessment = assess(pictureOf('serving serving serving', { leaderId: '0' }));
  expect(assessment.findObstacle(isFirst)).toBeNull();
  expect(assessment.findObstacle(isFirst, true)).toEqual({ kind: 'links', pairs: [['1', '2']] });
  // Serving proves the link to the leader.
  expect(assessment.findObstacle(({ id }) => id === '2', true)).toBeNull();
});

test('the report of one end breaks no link', () => {
  const links = [link('1', '2', 'no'), link('2', '1', 'no')];
  expect(assess(pictureOf('serving serving serving', { links: links.slice(1) })).countMargin()).toBe(1);
  expect(assess(pictureOf('serving serving serving', { links })).countMargin()).toBe(0);
});

test('a member whose agent does not answer is judged by what the others see', () => {
  const links = [link('0', '1', 'yes'), link('0', '2', 'no')];
  const { voters } = assess(pictureOf('serving unknown unknown unknown unknown', { links, leaderId: '3' }));
  expect(voters.map(({ state }) => state)).toEqual(['serving', 'connected', 'unreachable', 'connected', 'unknown']);
});

test.each([
  ['serving unknown unknown', 'yes', 'needless'],
  ['slow slow down', 'yes', 'needless'],
  ['leaderless leaderless down', 'no', 'needless'],
  ['unknown unknown unknown', 'unknown', 'unknown'],
  ['leaderless unknown unknown', 'unknown', 'lastResort'],
  ['leaderless unknown unknown*', 'unknown', 'unsafe'],
  ['leaderless lost unknown*', 'no', 'lastResort'],
  ['down down unknown', 'no', 'lastResort'],
  ['leaderless lost lost', 'no', 'required'],
])('with members that are %s, clients are served: %s, and a recovery is %s', (states, serves, verdict) => {
  const assessment = assess(pictureOf(states));
  expect([assessment.serves, assessment.judgeRecovery()]).toEqual([serves, verdict]);
});

test('a recovery is unsafe if unseen voters could be a quorum by any list, or with a promoted learner', () => {
  const judge = (...lists: readonly string[]) =>
    assess(
      pictureOf('leaderless lost unknown* unknown* unknown*', {
        lists: lists.map((list) => list.split(' ').map((word) => ({ id: word[0] ?? '', isLearner: word.length > 1 }))),
      }),
    ).judgeRecovery();
  expect(judge('0 1 2 3')).toBe('lastResort');
  expect(judge('0 1 2 3', '0 2 3')).toBe('unsafe');
  expect(judge('0 1 2 3 4L')).toBe('unsafe');
});
