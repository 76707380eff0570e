/** The evidence before a member or its data is given up. Other tests import these limits, so they accept any value. */
import { expect, test } from '@jest/globals';
import { confirmations } from '#model/data/memberData.ts';
import { newMemberDeadlineMs } from '#model/rules/housekeeping.ts';
import { settleMs } from '#model/rules/knownMembers.ts';
import { failuresThatProve } from '#model/rules/replacement.ts';
import { turnMs } from '../../agent/duties/runtime/membershipTurns.ts';
import { confirmMs } from '../../agent/duties/runtime/view/confirmations.ts';

test.each([
  ['a claim that an instance is gone has to hold for 5 s', confirmMs, 5_000],
  ['membership changes are 5 s apart', settleMs, 5_000],
  ['a turn to change the membership lasts 30 s', turnMs, 30_000],
  ['a new member has 2 minutes to become a voter', newMemberDeadlineMs, 120_000],
  ['data is given up after 8 failed starts', failuresThatProve, 8],
  ['a member is replaced for its data after 3 comparisons', confirmations, 3],
])('%s at least', (_, value, least) => expect(value).toBeGreaterThanOrEqual(least));
