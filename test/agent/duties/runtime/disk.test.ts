/** The agent's notes on the data volume and on the root volume. */

import { fail } from 'node:assert';
import { existsSync, mkdirSync, readdirSync, rmSync, statSync, symlinkSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { expect, jest, test } from '@jest/globals';
import type { MemberSpec } from '#model/process/arguments.ts';
import { createDisk } from '../../../../agent/duties/runtime/disk.ts';
import { createMemberNotes } from '../../../../agent/duties/runtime/memberNotes.ts';
import { createProgressNoting } from '../../../../agent/duties/runtime/progress.ts';
import { layoutBelow } from '../../../../agent/host/layout.ts';
import type { FailedSwap } from '../../../../agent/host/markers.ts';
import { newFolder } from '../../../folders.ts';
import { partly } from '../../../partly.ts';

const spec = partly<MemberSpec>({ name: 'i-1', version: '3.6.17' });
const progress = (commit: number) => ({ memberId: 'a', clusterId: 'c', term: 3, commit });

function withData(file = '0.wal') {
  const layout = layoutBelow(newFolder());
  mkdirSync(join(layout.dataDir, 'member/wal'), { recursive: true });
  writeFileSync(join(layout.dataDir, 'member/wal', file), '');
  return { layout, disk: createDisk(layout) };
}

test('only a file of the log counts as a member', () => {
  const { layout, disk } = withData('0.tmp');
  expect(disk.hasMember()).toBe(false);
  writeFileSync(join(layout.dataDir, 'member/wal/0.wal'), '');
  expect(disk.hasMember()).toBe(true);
});

test.each(['dataVolume', 'state'] as const)('a run and the member are known after the loss of %s', (lost) => {
  const { layout, disk } = withData();
  expect(disk.hasRun()).toBe(false);
  disk.noteRun();
  disk.keepMember(spec);
  rmSync(layout[lost], { recursive: true });
  const next = createDisk(layout);
  expect([next.hasRun(), next.member()]).toEqual([true, spec]);
  rmSync(layout.root, { recursive: true });
  expect([disk.hasRun(), next.hasRun()]).toEqual([true, true]);
});

test('a copy of the member that cannot be written is an error, and the outdated one is gone', () => {
  const { layout, disk } = withData();
  disk.keepMember(spec);
  mkdirSync(join(layout.dataVolume, 'member.json.new'));
  expect(() => disk.keepMember(spec)).toThrow('EISDIR');
  expect(existsSync(join(layout.dataVolume, 'member.json'))).toBe(false);
});

test('a member is noted while the data volume is full', () => {
  const { layout, disk } = withData();
  symlinkSync('/dev/full', join(layout.dataVolume, 'member.json.new'));
  disk.keepMember(spec);
  expect(disk.member()).toEqual(spec);
});

test('data that is set aside is kept, and only the failed release is remembered', () => {
  const { layout, disk } = withData();
  const [claim, registration] = [disk.newClaim(), { memberId: 'a', started: true, voter: true }];
  disk.own('i-1');
  disk.register(registration);
  disk.noteRun();
  disk.keepMember(spec);
  disk.keepPreviousMember({ ...spec, version: '3.5.36' });
  disk.noteFailedSwap(partly<FailedSwap>({ why: 'it exits' }));
  const notes = () => [disk.claim(), disk.owner(), disk.registration(), disk.member(), disk.previousMember()];
  expect(notes()).toEqual([claim, 'i-1', registration, spec, { ...spec, version: '3.5.36' }]);
  const kept = disk.setAside('corrupt');
  expect(readdirSync(`${kept}/member/wal`)).toEqual(['0.wal']);
  expect(statSync(layout.setAside).mode & 0o777).toBe(0o700);
  expect(notes()).toEqual([null, null, null, null, null]);
  expect([disk.hasMember(), disk.hasRun(), disk.failedSwap()]).toEqual([false, false, { why: 'it exits' }]);
  expect(disk.setAside('wiped')).toBeNull();
});

test('data that cannot be moved keeps its notes, so that it does not start as that of a new member', () => {
  const { layout, disk } = withData();
  disk.own('i-1');
  disk.noteRun();
  disk.keepMember(spec);
  // The first run has created that folder. Only the agent's memory knows of the run.
  for (const path of [layout.setAside, join(layout.dataVolume, 'ran'), join(layout.state, 'ran')])
    rmSync(path, { recursive: true });
  writeFileSync(layout.setAside, '');
  expect(() => disk.setAside('copied')).toThrow('EEXIST');
  expect([disk.hasMember(), disk.hasRun(), disk.owner(), disk.member()]).toEqual([true, true, 'i-1', spec]);
});

test.each([
  ['a learner is deleted', { memberId: 'a', started: true }, spec, false],
  ['a founder is kept', null, spec, true],
  ['a new member of a release without learners is kept', { memberId: 'a', started: true }, { version: '3.3.27' }, true],
  ['a new member of an unknown release is kept', { memberId: 'a', started: true }, null, true],
])('the data of %s', (_, registration, member, isKept) => {
  const { layout, disk } = withData();
  disk.register({ memberId: 'earlier', started: true });
  disk.register(registration);
  if (member !== null) disk.keepMember(member as MemberSpec);
  expect([disk.setAside('removed') !== null, existsSync(layout.dataDir)]).toEqual([isKept, false]);
});

test('three copies are kept: the first one, which may be needed, and the newest', () => {
  const { layout, disk } = withData();
  const earlier = [2001, 2002, 2003].map((year) => `${year}-01-01T100000.000Z-failing`);
  for (const name of earlier) mkdirSync(join(layout.setAside, name), { recursive: true });
  const kept = basename(disk.setAside('failing') ?? '');
  expect(readdirSync(layout.setAside)).toEqual([earlier[0], earlier[2], kept]);
});

test('notes of the member outlive the agent, and a new member keeps only that of the last replacement', async () => {
  const state = join(newFolder(), 'state');
  const [notes, next] = [createMemberNotes(state), createMemberNotes(state)];
  const read = () => [next.progress(), next.voters(), next.replaced()];
  const replaced = { memberId: 'a', atMs: 5 };
  notes.forgetMember();
  notes.noteReplaced(replaced);
  await notes.noteProgress(progress(1_000_000));
  expect(next.progress()).toEqual(progress(1_000_000));
  await notes.noteProgress(progress(7));
  expect(read()).toEqual([progress(7), null, replaced]);
  notes.forgetMember();
  notes.noteVoters(['i-3']);
  notes.noteVoters(['i-2', 'i-1']);
  expect(read()).toEqual([null, ['i-1', 'i-2'], replaced]);
  notes.forgetMember();
  expect(read()).toEqual([null, null, replaced]);
});

/** A round is `PID:COMMIT:PID`, with the pid before and after the call. `-`: none. */
test.each([
  ['one round late', '1:10:1 1:20:1 1:30:1', [10, 20]],
  ['only if it has increased', '1:10:1 1:10:1 1:5:1 1:5:1', [10]],
  ['not from a process that has exited', '1:10:1 2:20:2 2:30:2', [20]],
  ['not from a process that exits during the call', '1:10:1 1:20:2 2:30:2', []],
  ['not before a call that fails', '1:10:1 1:-:1 1:30:1', []],
  ['not while etcd is stopped', '1:10:1 -:20:- -:30:-', []],
])('progress is noted %s', async (_, rounds, expected) => {
  const [pid, read, noted] = [jest.fn(), jest.fn(), [] as ReturnType<typeof progress>[]];
  const notes = {
    progress: () => noted.at(-1) ?? null,
    noteProgress: async (one: ReturnType<typeof progress>) => void noted.push(one),
  };
  const round = createProgressNoting(notes, pid, read);
  for (const one of rounds.split(' ')) {
    const [before, commit, after] = one.split(':').map((value) => Number(value) || null);
    pid.mockReturnValue(before);
    read.mockImplementation(async () => {
      pid.mockReturnValue(after);
      return commit ? progress(commit) : fail('no answer');
    });
    await round();
  }
  expect(noted.map(({ commit }) => commit)).toEqual(expected);
});
