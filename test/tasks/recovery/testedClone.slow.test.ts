/** A clone of a small archive is restored in the function first. */
import { expect, test } from '@jest/globals';
import { describeShortfalls } from '#model/rules/restoredCluster.ts';
import { execution, item, ms } from '../localCluster.ts';
import { fakeEtcd, restorableArchive } from './fakeEtcd.ts';
import { part, useLocalArchive } from './localArchive.ts';

useLocalArchive({ RESTORE_FROM: JSON.stringify({ bucket: 'other' }) });

test.each([
  [30, []],
  [29, [expect.stringMatching(/revision 30 .* but the members had 29/)]],
])('if the members had the revision %i, its start reports %j', async (revision, shortfalls) => {
  await restorableArchive({}, 'other');
  const marks = [20, 25].map((seconds) => ({ index: 30, atMs: ms(seconds), tookMs: 0, revision }));
  await part(31, 40, 25, { marks, into: 'other' });
  const { starts } = fakeEtcd();
  const { handler } = await import('../../../tasks/recovery/index.ts');
  await handler({ task: 'restoreClone', input: { execution }, state: 'Restore', redrives: 0, execution });
  expect(starts).not.toEqual([]);
  expect(describeShortfalls((await item('dormant')) as never)).toEqual(shortfalls);
});
