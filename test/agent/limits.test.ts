/** Time limits as literals: a test that imports a constant would not notice a wrong unit. */
import { expect, test } from 'vitest';
import { defragmentAgainMs } from '#etcd/data/fragmentation.ts';
import { confirmations } from '#etcd/data/memberData.ts';
import { crashLoopExits, stableRunMs } from '#etcd/process/restarts.ts';
import { longestElectionMs } from '#etcd/process/timing.ts';
import { acceptedAfterSeconds, provesItselfWithinMs, trialSeconds } from '#etcd/record/agentRelease.ts';
import { mostLostWrites } from '#etcd/record/dormant.ts';
import { leaseToleranceMs } from '#etcd/record/rotationRecord.ts';
import { maxCauseLength } from '#etcd/reports/faults.ts';
import { slowFsyncMs } from '#etcd/reports/latency.ts';
import { newMemberDeadlineMs } from '#etcd/rules/housekeeping.ts';
import { settleMs } from '#etcd/rules/knownMembers.ts';
import { awayAllowedMs, betweenMovesMs, idleAllowedMs, relievedForMs, slowAllowedMs } from '#etcd/rules/leadership.ts';
import { failuresThatProve } from '#etcd/rules/replacement.ts';
import { longestPauseSeconds } from '#etcd/versions/upgradeStep.ts';
import { turnMs } from '../../agent/duties/membership/membershipTurns.ts';
import { noteProgressEveryMs } from '../../agent/duties/process/progress.ts';
import { confirmMs, forgottenMs } from '../../agent/duties/view/confirmations.ts';

test.each([
  ['a claim that an instance is gone has to hold for 5 s', confirmMs, 5_000],
  ['a claim that was not repeated for 30 s counts as a new one', forgottenMs, 30_000],
  ['membership changes are 5 s apart', settleMs, 5_000],
  ['a turn to change the membership lasts 30 s', turnMs, 30_000],
  ['a new member has 2 minutes to become a voter', newMemberDeadlineMs, 120_000],
  ['data is given up after 8 failed starts', failuresThatProve, 8],
  ['the progress of a member is noted once a second', noteProgressEveryMs, 1_000],
  ['a crash loop begins with 5 short runs', crashLoopExits, 5],
  ['a run of etcd of a minute ends a crash loop', stableRunMs, 60_000],
  ['a member is defragmented once an hour at most', defragmentAgainMs, 3_600_000],
  ['a leader may be away from home for 30 s', awayAllowedMs, 30_000],
  ['a member is replaced for its data after 3 comparisons', confirmations, 3],
  ['leadership moves every 2 minutes at most', betweenMovesMs, 120_000],
  ['a disk is slow above 100 ms for an fsync', slowFsyncMs, 100],
  ['a leader’s disk may be slow for 15 s', slowAllowedMs, 15_000],
  ['a leader’s agent may be idle for 3 minutes', idleAllowedMs, 180_000],
  ['a relieved leader does not lead for 10 minutes', relievedForMs, 600_000],
  ['a lease of a rotation may be overdue by a minute', leaseToleranceMs, 60_000],
  ['etcd accepts election timeouts up to 50 s', longestElectionMs, 50_000],
  ['a new agent release is accepted after 2 minutes', acceptedAfterSeconds, 120],
  ['a new agent release exits unless it is accepted within 5 minutes', provesItselfWithinMs, 300_000],
  ['the launcher kills a new agent release that hangs after 6 minutes', trialSeconds, 360],
  ['20,000 writes can be missing after a loss', mostLostWrites, 20_000],
  ['Step Functions accepts a cause of 32,768 characters', maxCauseLength, 32_768],
  ['a pause between two members lasts a day at most', longestPauseSeconds, 86_400],
])('%s', (_, value, expected) => {
  expect(value).toBe(expected);
});
