/** The notes of a member survive a power cut, and cost few writes. */
import fs from 'node:fs';
import { join } from 'node:path';
import { expect, jest, test } from '@jest/globals';
import { createMemberNotes } from '../../../../agent/duties/runtime/memberNotes.ts';
import { replace } from '../../../fakes/builtins.ts';
import { newFolder } from '../../../folders.ts';
import { createTrace } from '../trace.ts';

const progress = { memberId: 'a', clusterId: 'c', term: 3, commit: 7 };

test.each([
  [undefined, 'noted'],
  [new Error('EIO'), 'EIO'],
])('later progress is written in place and synced, and the file is closed (%s)', async (failure, outcome) => {
  const state = newFolder();
  const notes = createMemberNotes(state);
  await notes.noteProgress(progress);
  expect(fs.statSync(join(state, 'progress.json')).size).toBe(256);
  const { done, call } = createTrace();
  const file = { write: () => call('write')(), datasync: call('sync', failure), [Symbol.asyncDispose]: call('close') };
  replace(fs.promises, 'open', async () => file);
  done.push(
    await notes.noteProgress(progress).then(
      () => 'noted',
      (error: Error) => error.message,
    ),
  );
  expect(done).toEqual(['write', 'sync', 'close', outcome]);
});

test('the deletion of the notes is synced, and unchanged notes are not written again', () => {
  const notes = createMemberNotes(newFolder());
  notes.noteVoters(['i-1', 'i-2']);
  const fsync = jest.fn(fs.fsyncSync);
  replace(fs, 'fsyncSync', fsync);
  notes.noteVoters(['i-2', 'i-1']);
  expect(fsync).not.toHaveBeenCalled();
  notes.forgetMember();
  notes.forgetMember();
  expect(fsync).toHaveBeenCalledTimes(1);
});
