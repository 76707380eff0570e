/** What lowers the archive's lag, and what does not. test/simulation/cases/data/archiveLagCases.ts has whole clusters. */

import { expect, test } from '@jest/globals';
import { field } from '#storage/protobuf/wire.ts';
import { skipPauses } from '../../../fakes/time.ts';
import { iso, leader, old, probe, put } from './archivingLeader.ts';
import { backupOf } from './measuredArchiver.ts';

const compaction = field(7, Buffer.from([8, 1]));
const late = expect.stringMatching(/^archive-late/);

function loseAws({ record, upload }: ReturnType<typeof leader>): void {
  for (const call of [...Object.values(record), upload]) call.mockRejectedValue(new Error('no answer'));
}

test('entries that no client has written are no lag, also if their part is rejected', async () => {
  const agent = leader(old);
  await agent.after(0);
  loseAws(agent);
  await agent.after(700_000, [probe, compaction]);
  expect([agent.upload.mock.calls.length, agent.state()]).toEqual([1, [0]]);
});

test('a write counts, and is reported, while the archiver hangs in an earlier part', async () => {
  const { after, pass, archiver, upload, state } = leader(old);
  await after(0);
  await new Promise((begun) => {
    upload.mockImplementation(() => new Promise(begun));
    void after(700_000, [probe]);
  });
  await archiver.measureLag(pass(10_000, [probe]));
  expect(state()).toEqual([0]);
  await archiver.measureLag(pass(1_000, [put()]));
  await archiver.measureLag(pass(60_000));
  expect(state()).toEqual([61_000, late]);
});

test('a new leader without AWS counts from the first write after what the last leader had noted', async () => {
  const agent = leader(old);
  loseAws(agent);
  agent.archiver.adoptCoverage({ clusterId: 'c1', index: 2, untilMs: 100_000, next: 'nothing' });
  agent.pass(300_000, [probe]);
  agent.pass(1_000, [put()]);
  await agent.after(42_000, [put()]);
  expect(agent.state()).toEqual([43_000]);
});

test('an agent that restarts without AWS keeps the lag', async () => {
  const agent = leader(old);
  await agent.after(0);
  loseAws(agent);
  await agent.after(30_000, [put()]);
  agent.restartAgent();
  await agent.after(5_000);
  expect(agent.state()).toEqual([35_000]);
});

test('the lag is unknown to an agent that has never heard of the archive, which it reports', async () => {
  const agent = leader(old);
  loseAws(agent);
  await agent.after(0, [put()]);
  expect(agent.state()).toEqual([null]);
  await agent.after(60_000);
  expect(agent.state()).toEqual([null, late]);
});

test('the lag is unknown while etcd does not say whether clients write', async () => {
  const { pass, archiver, world, state } = leader(old);
  const lastAnswer = pass(0);
  await archiver.round(lastAnswer);
  world.nowMs += 20_000;
  await archiver.round(lastAnswer);
  expect(state()).toEqual([null]);
});

test('a complete backup lowers the lag while no part is stored', async () => {
  const { after, upload, record, state } = leader(old);
  upload.mockRejectedValue(new Error('AccessDenied'));
  await after(60_000, [put()]);
  expect(state()).toEqual([90_000, late]);
  record.backup.mockResolvedValue(backupOf(old, { raftIndex: 3, at: iso(160_000) }));
  await after(20_000, [probe]);
  expect(state()).toEqual([0]);
  await after(1_000, [put()]);
  expect(state()).toEqual([1_000]);
});

test('after a gap, no part, new leader or further gap lowers the lag, but the first backup does', async () => {
  const first = leader({ ...old, last: { index: 2, term: 2 } });
  first.world.backedUp = false;
  await first.after(0);
  await first.after(10_000, [put()]);
  expect([first.ranges(), first.state()]).toEqual([['3-3'], [40_000]]);
  for (const term of [3, 2]) {
    const next = leader({ ...first.world.archive, last: { index: 3, term } });
    next.record.backup.mockResolvedValue(backupOf(old));
    await next.after(20_000, [put(), put()]);
    expect(next.state()).toEqual([50_000]);
    next.record.backup.mockResolvedValue(backupOf(next.world.archive));
    await next.after(1_000);
    expect(next.state()).toEqual([0]);
  }
});

test('an archive that is longer than a log that was set back does not cover its new writes', async () => {
  const { after, world, state } = leader({ ...old, last: { index: 4, term: 4 } });
  world.backedUp = false;
  await after(0);
  await after(1_000, [put()]);
  await after(1_000, [probe, probe]);
  expect(state()).toEqual([32_000]);
});

test('a former leader repeats its part until it is stored', async () => {
  const { after, archiver, upload, ranges } = leader(old);
  upload.mockRejectedValueOnce(new Error('AccessDenied')).mockRejectedValueOnce(new Error('AccessDenied'));
  await after(0, [put()]);
  await archiver.round(null);
  await archiver.repeatLatePart();
  expect([archiver.hasUnstoredPart(), ranges()]).toEqual([true, []]);
  for (const _ of [1, 2]) await archiver.repeatLatePart();
  expect([archiver.hasUnstoredPart(), ranges()]).toEqual([false, ['3-3']]);
});

const quiet = { clusterId: 'c1', index: 2, untilMs: 100_000, next: 'nothing' } as const;

test('neither the record nor a note from before a recovery covers the writes of the new cluster', async () => {
  const { archiver, pass } = leader({ ...old, clusterId: 'before' });
  archiver.adoptCoverage({ ...quiet, clusterId: 'before' });
  await archiver.measureLag(pass(1_000, [put()]));
  expect(archiver.coverage()).toBeNull();
});

test('a coverage from before the clock was set back hides no write', async () => {
  const agent = leader(old);
  loseAws(agent);
  agent.archiver.adoptCoverage({ ...quiet, untilMs: 900_000 });
  await agent.after(0);
  await agent.after(30_000, [put()]);
  expect(agent.state()).toEqual([30_000]);
});

test('an older record does not take back what the last leader had noted', async () => {
  const { archiver, pass, state } = leader(old);
  archiver.adoptCoverage(quiet);
  await archiver.measureLag(pass(1_000, [put()]));
  expect(state()).toEqual([1_000]);
});

test('a new leader learns of a gap at once, although the last one had noted a current archive', async () => {
  const { archiver, pass, record, state } = leader({ ...old, id: 'new', gapSince: iso(80_000) });
  record.backup.mockResolvedValue(backupOf(old));
  archiver.adoptCoverage(quiet);
  await archiver.measureLag(pass(1_000));
  expect(state()).toEqual([21_000]);
});

test('a current archive is measured without a request', async () => {
  const { after, archiver, pass, record } = leader(old);
  await after(0);
  record.backup.mockClear();
  await archiver.measureLag(pass(1_000));
  expect(record.backup).not.toHaveBeenCalled();
});

test('a record that hangs gets one request, and a write still becomes overdue', async () => {
  skipPauses(() => {});
  const { archiver, pass, record } = leader(old);
  record.archive.mockReturnValue(new Promise(() => {}));
  archiver.adoptCoverage(quiet);
  for (const entries of [[put()], []]) await archiver.measureLag(pass(10_000, entries));
  expect(archiver.overdueWrite()).toMatchObject({ index: 3 });
  expect(record.archive).toHaveBeenCalledTimes(1);
});

test('the time as a follower does not count as a time with an unknown lag', async () => {
  const agent = leader(old);
  loseAws(agent);
  await agent.archiver.round(null);
  await agent.after(600_000);
  expect(agent.state()).toEqual([null]);
});

test('an unknown lag is no problem of the archive while the archiver works', async () => {
  const { pass, archiver, world, state } = leader(old);
  const lastAnswer = pass(0);
  for (const ms of [0, 20_000, 600_000]) {
    world.nowMs += ms;
    await archiver.round(lastAnswer);
  }
  expect(state()).toEqual([null]);
});
