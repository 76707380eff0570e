/** The verdict, the titles and the short names that the terminal and the page share. */

import { expect, test } from '@jest/globals';
import { codes, getTitle, type Heading } from '#model/reports/codes.ts';
import { shortName } from '../../../../../infra/cli/shared/memberNames.ts';
import { toWarning } from '../../../../../infra/cli/status/facts.ts';
import { judgeVerdict, type Verdict, type VerdictFacts } from '../../../../../infra/cli/status/verdict/verdict.ts';

const voters = (...states: readonly string[]) => states.map((state) => ({ state }));
const problems = (...found: readonly Heading[]) => found.map((heading) => ({ heading, text: 'a long text' }));
const well: VerdictFacts = { serves: true, voters: voters('up', 'up', 'up'), problems: [] };
const oneDown = { voters: voters('up', 'up', 'down'), problems: problems('quorum-at-risk', 'member-not-healthy') };
const warnings = [toWarning('broken-link', ''), toWarning('slow-disk', '')];
const joining = { problems: problems('member-waiting-to-join') };

test.each<[string, Partial<VerdictFacts>, Verdict['level'], RegExp]>([
  ['all is well', {}, 'healthy', /^clients are served, 3 of 3 voters up\. No problems\.$/],
  ['there are only warnings', { warnings }, 'healthy', /are served.* Warning: Broken link, and 1 more\.$/],
  ['an alarm fires', { warnings, alarms: [{ id: 'BrokenLink' }] }, 'healthy', /up\. An alarm fires: BrokenLink\. Warn/],
  ['a voter is down', oneDown, 'degraded', /are served, 2 of 3 .* Quorum at risk, and 1 more/],
  ['an upgrade restarts a voter', { ...oneDown, operation: 'RollingUpgrade' }, 'degraded', /are served.*Upgrade/],
  ['an operation adds a member', { ...joining, operation: 'RotateInstances' }, 'changing', /are served.*Rotate/],
  ['a member joins after a loss', joining, 'degraded', /are served/],
  ['a drill has caused that', { ...joining, operation: 'Drill' }, 'degraded', /are served/],
  ['the disk is full', { problems: problems('no-space'), operation: 'RotateInstances' }, 'degraded', /Database full/],
  ['etcd has the alarm NOSPACE', { problems: problems('no-space') }, 'degraded', /^clients can read, .*writes fail/],
  ['etcd has the alarm CORRUPT', { problems: problems('data-marked-as-corrupt') }, 'degraded', /writes fail/],
  ['there is no quorum', { ...oneDown, serves: false }, 'down', /are not served/],
  ['nothing answers', { serves: null, voters: voters('unknown') }, 'unknown', /not known whether clients.* 1 unknown/],
  ['it is new', { serves: false, voters: [], problems: problems('bootstrap-failed') }, 'starting', /are not served\./],
  ['it waits for an adoption', { serves: false, awaitsAdoption: true }, 'starting', /not served by the new/],
])('the verdict says whether clients are served if %s', (_, facts, level, text) => {
  expect(judgeVerdict({ ...well, ...facts })).toMatchObject({ level, text: expect.stringMatching(text) });
});

test('every code has a short title of its own, also one of a later agent', () => {
  const titles = [...codes.keys(), 'tls-too-new'].map(getTitle);
  expect(titles.filter((title) => !/^(etcd|[A-Z])[\w ]{3,40}$/.test(title))).toEqual([]);
  expect(new Set(titles).size).toBe(titles.length);
  expect(titles.at(-1)).toBe('TLS too new');
});

test('a short name has the zone and as much of the id as makes it unique', () => {
  const ids = ['i-0aaaaaaaaaaa13f2c', 'i-0bbbbbbbbbbb23f2c', 'i-0ccccccccccc39e01'];
  expect(ids.map((id) => shortName(id, 'eu-west-1a', ids))).toEqual(['1a-13f2c', '1a-23f2c', '1a-9e01']);
  expect(shortName('i-0ccccccccccc39e01')).toBe('…9e01');
  expect(shortName('etcd-old-2', null, ids)).toBe('etcd-old-2');
});
