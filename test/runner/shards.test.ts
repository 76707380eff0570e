import { expect, test } from '@jest/globals';
import { filesOf, mainFiles, runsForEachChange } from '../suites.ts';
import { chooseFiles, readRequest } from './request.ts';
import { planShards, sumSeconds } from './shards.ts';

const choose = (line: string) => chooseFiles(readRequest(line.split(' ')));
const whole = filesOf('whole');

test('the shards of a whole run have each file once, and take at most 30 minutes by the recorded times', () => {
  const shards = planShards(whole);
  expect(choose(`--whole --shard 2/${shards.length}`)).toEqual(shards[1]);
  expect(shards.flat().sort()).toEqual(whole);
  expect(shards.filter((shard) => sumSeconds(shard) > 30 * 60)).toEqual([]);
});

test('the two parts of .ci/run have each quick and slow file once', () => {
  const gating = whole.filter(runsForEachChange);
  expect([...filesOf('usual'), ...filesOf('slow')].sort()).toEqual(gating);
  expect(filesOf('usual')).toEqual(expect.arrayContaining([...mainFiles]));
});

test.each(['runner/shards', './test/runner/shards.test.ts', 'runner/shards -t parts', '-u runner/shards'])(
  '`npm test -- %s` runs one file',
  (line) => expect(choose(line)).toEqual(['test/runner/shards.test.ts']),
);

test.each([
  ['--shard=0/4', /--shard.*N\/COUNT/],
  ['--shard=5/4', /--shard.*N\/COUNT/],
  ['--whole --minutes=soon', /--minutes.*whole number/],
  ['--minutes=5', /--whole/],
  ['--shard', /--shard.*N\/COUNT/],
  ['runner/shards runner/shrads', /runner\/shrads/],
])('`npm test -- %s` is refused', (line, reason) => expect(() => choose(line)).toThrow(reason));
