import { expect, test } from '@jest/globals';
import type { AgentPhase } from '#model/reports/phase.ts';
import { type AwaitHealthyContext, awaitHealthy } from '../../../agent/commands/awaitHealthy.ts';
import { inFakeTime, startMs } from '../../fakes/time.ts';
import { partly } from '../../partly.ts';
import { healthyMember } from '../model/members.ts';

const own = { id: 'a', clusterId: 'c', isLeader: true };

/** The command was received 1 s ago, and the data adds 2 s to its timeout. */
function waited(status: object, member: object | null = own, phase: AgentPhase = 'running', more = {}) {
  const context = partly<AwaitHealthyContext>({
    name: 'i-1',
    log: () => {},
    observe: async () => ({ status: { ...healthyMember, members: ['i-2', 'i-1'], ...status }, member }),
    phase: () => ({ phase, reason: 'no leader answers' }),
    receivedAtMs: startMs - 1_000,
    withDataMs: (timeoutMs: number) => timeoutMs + 2_000,
  });
  return inFakeTime(() =>
    awaitHealthy({ members: ['i-1', 'i-2'], etcdVersion: '3.5.36', timeoutMs: 3_000, ...more }, context),
  );
}

test('a healthy member reports its ids, versions and members', async () => {
  const versions = { etcdVersion: '3.5.36', clusterVersion: '3.5.0' };
  const ids = { member: 'i-1', memberId: 'a', clusterId: 'c', isLeader: true };
  expect(await waited({})).toEqual({ ...ids, ...versions, members: ['i-1', 'i-2'], waitedMs: 1_000, ms: 0 });
});

test.each<[string, Parameters<typeof waited>, RegExp]>([
  ['runs another release', [{ serverVersion: '3.4.45' }], /within 5 s: i-1 runs etcd 3\.4\.45, not 3\.5\.36$/],
  ['lacks a member', [{ members: ['i-1'] }], /does not list the member i-2$/],
  ['has no id', [{}, { ...own, id: null }], /within 5 s: $/],
  ['is still joining', [{}, null, 'joining'], /; the agent is .*: no leader answers$/],
])('a member that %s is not healthy at the deadline', async (_, given, text) => {
  expect(await waited(...given)).toEqual({
    fault: 'MemberNotHealthy',
    message: expect.stringMatching(text),
    ms: 4_000,
  });
});

test('a crash loop ends the wait at once', async () => {
  expect(await waited({ crashLooping: true })).toMatchObject({ fault: 'MemberCrashLooping', ms: 0 });
});

test('for restored data, NOSPACE is a success that says so, and CORRUPT a failure at once', async () => {
  const restored = (alarm: string) => waited({ alarms: [alarm] }, own, 'running', { isRestored: true });
  expect(await restored('NOSPACE')).toMatchObject({ member: 'i-1', hasNoSpace: true });
  expect(await restored('CORRUPT')).toMatchObject({ fault: 'MemberNotHealthy', ms: 0 });
  expect(await waited({ alarms: ['NOSPACE'] })).toMatchObject({ fault: 'MemberNotHealthy' });
});
