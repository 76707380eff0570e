/** The counts of etcd's log that a start gets from the settings and from the files on the volume. */
import { mkdirSync, rmSync } from 'node:fs';
import { beforeEach, expect, test } from '@jest/globals';
import { findCatchUpEntries } from '#model/process/logBound.ts';
import { createTuning } from '../../../../agent/duties/settings/tuning.ts';
import { layoutBelow } from '../../../../agent/host/layout.ts';
import { newFolder } from '../../../folders.ts';
import { logName, writeIn } from '../../storage/wal/logRecords.ts';
import { contextWith } from '../context.ts';

let layout: ReturnType<typeof layoutBelow>;
let settings: object;
beforeEach(() => {
  layout = layoutBelow(newFolder());
  for (const folder of [layout.state, layout.dataDir]) mkdirSync(folder, { recursive: true });
  settings = { boundLog: true };
});

/** @param ofPeer the note of another member's agent */
async function startAgent(flags: readonly string[] = [], ofPeer: object | null = null) {
  const context = contextWith({
    identity: { cluster: 'etcd', instanceId: 'i-1', address: '10.0.0.1' },
    layout,
    memoryBytes: 2 * 1024 ** 3,
    record: {
      readSettings: async () => ({ quotaMiB: 512, compactionHours: 0, regions: [], flags, ...settings }),
      readPresence: async () => ofPeer,
      readTiming: async () => null,
      readFlags: async () => ({ proven: flags }),
    },
    readClusterView: async () => ({ state: ofPeer && { peers: [], members: [{ name: 'i-2' }] } }),
  });
  const tuning = createTuning(context, () => '3.6.17');
  await tuning.refresh();
  const start = (...args: string[]) => tuning.applied({ binary: 'etcd', arguments: args, dataDir: layout.dataDir });
  return { tuning, start };
}

function writeLargeValues(): void {
  for (let sequence = 0; sequence < 4; sequence++)
    writeIn(layout.dataDir, `wal/${logName(sequence, 64 * sequence)}`, '');
}

test('large values make a restart due, and the next agent knows of them after the files are gone', async () => {
  const { tuning, start } = await startAgent();
  start();
  expect([tuning.isPending(), tuning.getCatchUpChange()]).toEqual([false, null]);
  writeLargeValues();
  await tuning.refresh();
  expect(tuning.isPending()).toBe(true);
  const { to = 5_000 } = tuning.getCatchUpChange() ?? {};
  expect(to).toBeLessThan(500);

  rmSync(layout.dataDir, { recursive: true });
  const next = await startAgent();
  expect(findCatchUpEntries([], next.start().variables)).toBe(to);
  expect(next.tuning.isPending()).toBe(false);
});

test('the start after a crash takes the lower count, although no round has seen the load', async () => {
  const { tuning, start } = await startAgent();
  start();
  writeLargeValues();
  await tuning.readLog();
  expect(findCatchUpEntries([], start().variables)).toBeLessThan(500);
});

test('the first start of a new member takes the count of the others', async () => {
  writeLargeValues();
  const peer = await startAgent();
  layout = layoutBelow(newFolder());
  mkdirSync(layout.dataDir, { recursive: true });
  const { start } = await startAgent([], { largeEntries: peer.tuning.largeEntries() });
  expect(start().variables).toEqual(peer.start().variables);
});

test('without the setting, large values change nothing but the reported size', async () => {
  settings = {};
  const { tuning, start } = await startAgent();
  expect(start().variables).toEqual({});
  writeLargeValues();
  await tuning.refresh();
  expect(tuning.isPending()).toBe(false);
  expect(tuning.logSize()).toMatchObject({ toLoadBytes: 3 * 64_000_000, isBounded: false });
});

test('a volume that cannot be read restarts nothing', async () => {
  (await startAgent()).start();
  rmSync(layout.dataVolume, { recursive: true });
  const { tuning } = await startAgent();
  expect([tuning.isPending(), tuning.logSize()]).toEqual([false, undefined]);
});

test("the operator's counts are used, and the count of a hop replaces one of them without a further restart", async () => {
  writeLargeValues();
  const { tuning, start } = await startAgent(['snapshot-catchup-entries=900', 'snapshot-count=700']);
  const own = start();
  expect([own.variables, findCatchUpEntries(own.arguments)]).toEqual([{ ETCD_SNAPSHOT_COUNT: '700' }, 900]);
  expect(own.arguments.join()).not.toContain('--snapshot-count');
  const inHop = start('--snapshot-count=100');
  expect([inHop.variables, inHop.arguments]).toEqual([{}, expect.arrayContaining(['--snapshot-count=100'])]);
  expect(tuning.isPending()).toBe(false);
});
