import { expect, test } from '@jest/globals';
import type { HaltFacts } from '../../../../tasks/advice/decide/wayOut.ts';
import { type MemberList, maySilentBeQuorum } from '../../../../tasks/cluster/decide/silentVoters.ts';
import { listWaysOut } from '../../../../tasks/halts/decide/chooseWays.ts';
import { regionNames } from '../../../infra/cli/status/inRegions.ts';
import { partly } from '../../../partly.ts';

/** `h` is a member at home, and `s` a silent one. `?` marks a learner, and `_` a member without a name. */
const parseList = (text: string): MemberList =>
  text.split(' ').map((member) => ({ name: member.replace(/[?_]/g, ''), isLearner: member.endsWith('?') }));

test.each([
  ['a minority', ['h1 h2 s1'], false],
  ['exactly half', ['h1 h2 s1 s2'], false],
  ['a majority', ['h1 h2 s1 s2 s3'], true],
  ['half, with a learner that may have been promoted', ['h1 h2 s1 s2 s3?'], true],
  ['a majority beside a learner at home', ['h1 h2 h3? s1 s2 s3'], true],
  ['half, beside a voter that may have started there', ['h1 h2 s1 s2 _'], true],
  ['a majority after a removal that the survivor has missed', ['h1 h2 s1 s2', 'h1 s1 s2'], true],
])('silent members that are %s (%j) may be a quorum: %s', (_, lists, expected) => {
  expect(maySilentBeQuorum(lists.map(parseList), ['s1', 's2', 's3'])).toBe(expected);
});

const [, second, third] = regionNames;

test.each([
  [[second], [second]],
  [[second, third], []],
])('while %j are silent, a halted recovery is advised to give up %j', (regions, expected) => {
  const lock = { purpose: 'RecoverCluster', token: 1 };
  const ways = listWaysOut(partly<HaltFacts>({ lock, reports: [], silence: { regions } }));
  expect(ways.flatMap(({ input }) => input.giveUpRegion ?? [])).toEqual(expected);
});

test('a halted recovery is advised to give a region up only in a dry run, which reads the audit trail', () => {
  const halted = { haltedInput: {}, recovery: { recovering: null, dormant: null, archive: null } };
  const lock = { purpose: 'RecoverCluster', token: 1 };
  const ways = listWaysOut(partly<HaltFacts>({ ...halted, lock, reports: [], silence: { regions: [second] } }));
  expect(ways.slice(0, 2)).toMatchObject([{ kind: 'wait' }, { input: { giveUpRegion: second, dryRun: true } }]);
});
