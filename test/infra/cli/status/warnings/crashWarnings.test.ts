import { expect, test } from '@jest/globals';
import type { RecentCrashes } from '#model/process/crashes.ts';
import { warnOfCrashes } from '../../../../../infra/cli/status/warnings/crashWarnings.ts';
import { partly } from '../../../../partly.ts';

const crashes = (count: number, ofMemory: number, minute: number): RecentCrashes => ({
  count,
  ofMemory,
  last: { atMs: minute * 60_000, cause: `the cause of minute ${minute}`, isOfMemory: ofMemory > 0 },
});

/** undefined stands for an agent of an earlier release. */
function warn(program: 'etcd' | 'agent', ...members: (RecentCrashes | null | undefined)[]) {
  const instances = members.map((one, at) => ({
    instanceId: `i-${at + 1}`,
    agent: one === undefined ? {} : { recentCrashes: { etcd: null, agent: null, [program]: one } },
  }));
  return warnOfCrashes(partly({ group: { instances } }));
}

test('members without crashes get no warning', () => {
  expect(warn('etcd', null, undefined)).toEqual([]);
});

test('one warning names each member and the last cause, and blames memory only with evidence', () => {
  const [warning, ...others] = warn('etcd', crashes(2, 0, 50), null, crashes(1, 0, 10));
  expect([warning?.page, others]).toEqual(['docs/runbook.md#member-crash-looping', []]);
  expect(warning?.text).toMatch(/3 times.*2 on i-1, 1 on i-3.*minute 50/);
  expect(warning?.text).not.toMatch(/memory|share/);
});

test('a lack of memory on all members at once leads to its heading', () => {
  expect(warn('etcd', crashes(1, 1, 10), crashes(1, 1, 10), crashes(1, 0, 11))).toEqual([
    {
      text: expect.stringMatching(/lack of memory.*3 instances/),
      code: 'memory-low',
      page: 'docs/runbook.md#memory-low',
    },
  ]);
});

test('crashes of an agent have their own warning', () => {
  expect(warn('agent', crashes(4, 0, 10))).toEqual([
    {
      text: expect.stringContaining('the agent has crashed 4 times'),
      code: 'agent-restarting',
      page: 'docs/runbook.md#agent-restarting',
    },
  ]);
});
