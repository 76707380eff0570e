import { expect, test } from '@jest/globals';
import { parse } from '../../../infra/cli/logs/command.ts';
import { type Entry, entryJson, entryOf, entryText } from '../../../infra/cli/logs/entries.ts';

test.each(['90s', '1h30m', '2 days', '10m ago', '2020-01-01T10:00:00Z'])('--since accepts %s', (since) => {
  expect(parse(['--since', since, '-f', '--level', 'WARNING'])).toHaveProperty('run');
});

test.each([
  ['--since', '5', /allowed: a duration such as 1h/],
  ['--since', '2099-01-01T00:00:00Z', /in the future/],
  ['--level', 'eror', /Did you mean "error"/],
  ['--instance', '', /allowed: the id of an instance/],
])('%s %j is refused', (option, value, reason) => expect(() => parse([option, value])).toThrow(reason));

test('control characters stay text, and JSON returns them', () => {
  const odd = 'a\u001b[2J\r\n\u009b\u202e\u{e0041}';
  const message = JSON.stringify({ message: odd, fields: { [odd]: odd } });
  const entry = entryOf({ logStreamName: `logs/${odd}`, message }) as Entry;
  expect(entryText(entry) + entryJson(entry)).toMatch(/^[ -~]+$/);
  expect(JSON.parse(entryJson(entry)).message).toBe(odd);
});

test.each([
  ['START RequestId: 1 Version: $LATEST\n', undefined],
  ['REPORT RequestId: 1\tDuration: 3 ms\t\n', undefined],
  ['REPORT RequestId: 1\tDuration: 60000 ms\tStatus: timeout\n', 'error'],
  ['2026-12-27T10:00:00.000Z\t1-2\tWARN\tNot recorded\n', 'warn'],
  ['{"_aws":{}}\n', undefined],
  ['{"level":"error","event":"programming error","stack":"TypeError"}', 'error'],
  ['{"not JSON', 'info'],
])('the line %j of Lambda has the level %s', (message, level) => expect(entryOf({ message })?.level).toBe(level));
