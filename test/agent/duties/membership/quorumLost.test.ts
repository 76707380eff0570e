import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, expect, test } from '@jest/globals';
import { recordKinds } from '#storage/wal/records.ts';
import { createQuorumLost } from '../../../../agent/duties/membership/quorumLost.ts';
import type { AgentContext } from '../../../../agent/duties/runtime/context.ts';
import { createReports } from '../../../../agent/duties/runtime/reports.ts';
import type { Observation } from '../../../../agent/duties/runtime/view/observe.ts';
import { newFolder } from '../../../folders.ts';
import type { Partly } from '../../../partly.ts';
import { partly } from '../../../partly.ts';
import { message } from '../../../protobuf.ts';
import { logFile } from '../../logFile.ts';
import { contextWith } from '../context.ts';

let dataDir: string;
beforeAll(() => {
  dataDir = newFolder();
  mkdirSync(join(dataDir, 'member/wal'), { recursive: true });
  const records = [
    { kind: recordKinds.metadata, data: message([0xa1, 0xc1]) },
    { kind: recordKinds.entry, data: message([0, 4, 7, null]) },
  ];
  writeFileSync(join(dataDir, 'member/wal/0000000000000000-0000000000000000.wal'), logFile(records, true));
});

const observed = (ok: boolean) =>
  partly<Observation>({ status: { readAndWrite: { ok }, members: ['i-1', 'i-2', 'i-3'] } });

function watcher(given: Partly<AgentContext>) {
  const [record, notes] = [{ writeLog: async () => {} }, { voters: () => null, noteVoters() {} }];
  return createQuorumLost(
    contextWith({ identity: { instanceId: 'i-1' }, layout: { dataDir }, record, notes, ...given }),
  );
}

test.each([
  ['a terminated voter that has not started', [{ name: '' }], ['quorum-permanently-lost']],
  ['a terminated learner', [{ name: 'i-2', isLearner: true }], []],
])('the only other member is %s, also after a restart of etcd', async (_, others, headings) => {
  const reports = createReports();
  let noted: readonly string[] = ['i-1'];
  const watch = watcher({
    record: { writeLog: async () => {}, membership: async () => ({ newMember: { instanceId: 'i-2' } }) },
    notes: {
      voters: () => noted,
      noteVoters(voters: readonly string[]) {
        noted = voters;
      },
    },
    others: async () => ({ others: [{ name: 'i-2', state: 'terminated', gone: true, log: null }], silentRegions: [] }),
    reports,
  });
  const members = [{ name: 'i-1' }, ...others];
  const status = { readAndWrite: { ok: false }, members: members.map(({ name }) => name) };
  const listing = partly<Observation>({ status, member: { members } });
  await watch(listing);
  for (const observation of [listing, partly<Observation>({ status: { ...status, members: null } })]) {
    await watch(observation);
    expect(reports.all().map(({ heading }) => heading)).toEqual(headings);
  }
});

test('an instance that waits to join reports nothing', async () => {
  const reports = createReports();
  const watch = watcher({
    layout: { dataDir: join(dataDir, 'empty') },
    others: async () => ({
      others: [{ name: 'i-2', state: 'terminated', gone: true, log: null }],
      silentRegions: [],
    }),
    reports,
  });
  const waiting = partly<Observation>({ status: { readAndWrite: { ok: false }, members: null } });
  for (let n = 0; n < 3; n++) await watch(waiting);
  expect(reports.all()).toEqual([]);
});

test('a member without a quorum records the end of its log, and reports terminated members', async () => {
  const written: object[] = [];
  const noted: (readonly string[])[] = [];
  const reports = createReports();
  let gone: readonly string[] = [];
  const watch = watcher({
    record: { writeLog: async (log) => void written.push(log) },
    notes: { voters: () => null, noteVoters: (names) => void noted.push(names) },
    others: async () => ({
      others: ['i-2', 'i-3'].map((name) => {
        const isGone = gone.includes(name);
        return { name, state: isGone ? 'terminated' : 'running', gone: isGone, log: null };
      }),
      silentRegions: [],
    }),
    reports,
  });
  const members = [{ name: 'i-1' }, { name: 'i-2' }, { name: 'i-4', isLearner: true }];
  await watch(partly<Observation>({ ...observed(true), member: { members } }));
  await watch(partly<Observation>({ ...observed(false), member: { members: members.slice(0, 1) } }));
  expect(noted).toEqual([['i-1', 'i-2']]);
  expect(written).toEqual([]);
  await watch(observed(false));
  await watch(observed(false));
  const end = { clusterId: 'c1', lastTerm: 4, lastIndex: 7, voters: ['i-1', 'i-2', 'i-3'] };
  expect(written).toEqual([end, end]);
  expect(reports.all()).toEqual([]);

  gone = ['i-2', 'i-3'];
  await watch(observed(false));
  expect(reports.all()).toEqual([expect.objectContaining({ heading: 'quorum-permanently-lost' })]);
  await watch(observed(true));
  expect(reports.all()).toEqual([]);
});

test('a member whose etcd does not run reports a lost quorum only if its last list has one', async () => {
  const reports = createReports();
  let voters: readonly string[] = ['i-1'];
  const watch = watcher({
    notes: { voters: () => voters, noteVoters: () => {} },
    // Terminated members of an earlier cluster, as after capacity 0.
    others: async () => ({
      others: ['i-8', 'i-9'].map((name) => ({ name, state: 'terminated', gone: true, log: null })),
      silentRegions: [],
    }),
    reports,
  });
  const down = partly<Observation>({ status: { readAndWrite: { ok: false }, members: null }, member: null });
  for (let n = 0; n < 3; n++) await watch(down);
  expect(reports.all()).toEqual([]);
  voters = ['i-1', 'i-8', 'i-9'];
  await watch(down);
  expect(reports.all()).toMatchObject([{ heading: 'quorum-permanently-lost' }]);
});

test('each loss of the quorum reads the log again, from its second observation on', async () => {
  const layout = { dataDir };
  const calls: string[] = [];
  const watch = watcher({
    layout,
    record: { writeLog: async () => void calls.push('log') },
    notes: { voters: () => null, noteVoters: () => void calls.push('voters') },
    others: async () => ({ others: [], silentRegions: [] }),
  });
  for (const ok of [false, false]) await watch(observed(ok));
  layout.dataDir = join(dataDir, 'empty');
  // This member is not a voter in that list, so it notes no voters.
  for (const ok of [true, false, false]) await watch(observed(ok));
  expect(calls).toEqual(['log']);
});
