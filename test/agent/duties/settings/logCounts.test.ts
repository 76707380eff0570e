/** The counts of etcd's log that a start gets from the settings and from the files on the volume. */

import { appendFileSync, mkdirSync, rmSync, statSync, truncateSync } from 'node:fs';
import { beforeEach, describe, expect, test } from '@jest/globals';
import { findCatchUpEntries } from '#model/process/logBound.ts';
import { createLogWriter } from '#storage/wal/writer.ts';
import { createTuning } from '../../../../agent/duties/settings/tuning.ts';
import { layoutBelow } from '../../../../agent/host/layout.ts';
import { newFolder } from '../../../folders.ts';
import { entry, hardState, logName, snapName, writeIn } from '../../storage/wal/logRecords.ts';
import { contextWith } from '../context.ts';

let layout: ReturnType<typeof layoutBelow>;
let settings: object;
let nowMs = Date.now();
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
    clock: { epochMs: () => nowMs },
    memoryBytes: 2 * 1024 ** 3,
    record: {
      settings: async () => ({ quotaMiB: 512, compactionHours: 0, regions: [], flags, ...settings }),
      readPresence: async () => ofPeer,
      timing: async () => null,
      flags: async () => ({ proven: flags }),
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

test.each([
  ['large values', writeLargeValues],
  ['a large v2 store', () => writeIn(layout.dataDir, `snap/${snapName(1, 1)}`, Buffer.alloc(2_000_000))],
])('the first start of a new member takes the counts that the others have for %s', async (_, write) => {
  write();
  const peer = await startAgent();
  layout = layoutBelow(newFolder());
  mkdirSync(layout.dataDir, { recursive: true });
  const { start } = await startAgent([], peer.tuning.sharedLoad());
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

describe('a burst', () => {
  /** Starts an agent and its etcd, whose log has sparse files: the agent reads only the beginning of an entry. */
  async function startMember() {
    const { tuning, start } = await startAgent();
    const { add } = createLogWriter(true);
    let path = writeIn(layout.dataDir, `wal/${logName(0, 0)}`, '');
    let sequence = 0;
    let index = 0;
    let restarts = 0;
    start();

    /** Writes entries, and runs a round of the agent five seconds later. */
    async function write(count: number, bytes = 1_000_000): Promise<void> {
      const frame = add(entry(1, 1, Buffer.alloc(bytes)));
      for (let left = count; left > 0; left--) {
        const end = statSync(path).size + frame.length;
        appendFileSync(path, frame.subarray(0, 16));
        truncateSync(path, end);
        appendFileSync(path, add(hardState(1, ++index)));
        if (end > 64_000_000) path = writeIn(layout.dataDir, `wal/${logName(++sequence, index + 1)}`, '');
      }
      writeIn(layout.dataDir, `snap/${snapName(1, index)}`, '');
      nowMs += 5_000;
      await tuning.refresh();
    }

    async function calmDown(smallWrites = 150): Promise<void> {
      for (let round = 0; round < 3; round++) await write(smallWrites / 3, 100);
    }

    /** Returns the number of restarts so far. */
    function restartIfDue(): number {
      if (!tuning.isPending()) return restarts;
      start();
      return ++restarts;
    }
    return { tuning, start, write, calmDown, restartIfDue };
  }

  test('that ends and fits is due at first, and then changes no count, also not of a new member', async () => {
    const { tuning, start, write, calmDown } = await startMember();
    await write(150);
    expect([tuning.isPending(), tuning.awaitsEndOfBurst()]).toEqual([true, true]);
    await calmDown();
    expect([tuning.isPending(), tuning.sharedLoad()]).toEqual([false, {}]);
    expect(findCatchUpEntries([], start().variables)).toBe(5_000);
  });

  test('fits although its first file has much that etcd no longer keeps', async () => {
    const { tuning, write, calmDown } = await startMember();
    await write(55);
    await calmDown(6_000);
    await write(150);
    expect(tuning.isPending()).toBe(true);
    await calmDown();
    expect(tuning.isPending()).toBe(false);
  });

  test('that continues slowly is not awaited for long', async () => {
    const { tuning, write } = await startMember();
    await write(130);
    for (let round = 0; round < 8; round++) await write(1);
    expect([tuning.isPending(), tuning.awaitsEndOfBurst()]).toEqual([true, false]);
  });

  test('that does not fit stays due until small writes have replaced it', async () => {
    const { tuning, write, calmDown } = await startMember();
    await write(300);
    await calmDown();
    expect([tuning.isPending(), tuning.awaitsEndOfBurst()]).toEqual([true, false]);
    await calmDown(6_000);
    expect(tuning.isPending()).toBe(false);
  });

  test('that resumes is due once the log no longer fits, before the next file is full', async () => {
    const { tuning, write, calmDown } = await startMember();
    await write(40);
    await calmDown(6_000);
    await write(160);
    await calmDown();
    expect(tuning.isPending()).toBe(false);
    await write(40);
    expect([tuning.isPending(), tuning.awaitsEndOfBurst()]).toEqual([true, false]);
  });

  test('of each day restarts a member once, if it does not end in time', async () => {
    const { write, calmDown, restartIfDue } = await startMember();
    for (let day = 0; day < 3; day++) {
      await write(200);
      restartIfDue();
      await calmDown(6_000);
      nowMs += 86_400_000;
      await calmDown();
      expect(restartIfDue()).toBe(1);
    }
  });
});
