/** Patches that crash. Each ends on the old release, with every write. */
import { test } from '@jest/globals';
import type { Plan } from './plan.ts';
import { runPlan } from './runPlan.ts';

const twoOfThree: Plan = {
  seed: 1,
  members: 3,
  strategy: 'inPlace',
  by: 'hand',
  patched: 2,
  crashing: [0, 1],
  moment: 'afterMember',
  trouble: 'none',
  victim: 0,
};
const allThree = { patched: 3, crashing: [0, 1, 2] } as const;
const surplusVoter = { strategy: 'replace', moment: 'afterJoin' } as const;

test.each<[string, Partial<Plan>]>([
  ['a window without alarms takes its patch back', { by: 'window' }],
  ['a window takes back the patch of a sole member', { ...surplusVoter, by: 'window', members: 1, patched: 1 }],
  ['all members return after the end of the upgrade', { ...allThree, moment: 'afterEnd' }],
  ['a halt keeps the fourth voter for the rollback', surplusVoter],
  ['an abandonment keeps the fourth voter for the return', { ...surplusVoter, trouble: 'abandonment' }],
  ['no window repeats a patch that fails on its first member', { by: 'window', moment: 'atFirstStart' }],
  ['a window that still runs takes its finished patch back', { ...allThree, by: 'window', moment: 'afterUpgrade' }],
  ['members that crash later are revived too', { by: 'window', patched: 3, crashing: [0], trouble: 'laterCrashes' }],
  [
    'a member returns after its agent has replaced its data',
    { patched: 3, crashing: [0], moment: 'afterEnd', trouble: 'lateOperator' },
  ],
  ['a recovery avoids the patch that crashes', { ...allThree, moment: 'afterEnd', trouble: 'lostMajority' }],
  ['a window takes its patch back in two regions', { by: 'window', farMembers: 1, moment: 'inNextStep' }],
])('%s', (_, changes) => runPlan({ ...twoOfThree, ...changes }));
