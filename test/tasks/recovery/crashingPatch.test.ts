/** The release with which a recovery starts while the old members crash on a patch. */
import { beforeEach, expect, test } from '@jest/globals';
import { readCrashingPatch } from '../../../tasks/recovery/planning/crashingPatch.ts';
import { stubVariable } from '../../environment.ts';
import { partly } from '../../partly.ts';
import { reportOf } from '../rotation/decide/rotationFacts.ts';
import { answer, awsError, recordWith, useScriptedAws } from '../scriptedAws.ts';

useScriptedAws();

const [from, to] = ['3.5.31', '3.5.36'];
const facts = partly<Parameters<typeof readCrashingPatch>[0]>({
  reports: [reportOf('i-1', ['i-1'], { phase: 'crashLooping', version: to })],
  serving: { verdict: 'no' },
});

beforeEach(() => {
  stubVariable('BUCKET', 'bucket');
  answer({ ...recordWith({ upgrade: { from, to, done: [{ to }] } }), ListObjectsV2: awsError('InternalError') });
});

test('the plan warns if the release before the patch is not available', async () => {
  expect(await readCrashingPatch(facts, undefined)).toEqual({
    crashingPatch: undefined,
    patchWarnings: [
      expect.objectContaining({
        text: expect.stringMatching(new RegExp(`starts with etcd ${to}.*${from} is not available`)),
      }),
    ],
  });
});

test('a recovery that continues keeps the release that it has stored', async () => {
  expect(await readCrashingPatch(facts, { from, to })).toEqual({ crashingPatch: { from, to }, patchWarnings: [] });
});
