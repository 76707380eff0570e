/** A power cut or a damaged disk can empty the agent's files. The agent must start without them, and restart etcd. */

import { mkdirSync, readdirSync, truncateSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeEach, expect, test } from '@jest/globals';
import type { MemberSpec } from '#model/process/arguments.ts';
import { openLedger } from '../../../../agent/commands/ledger.ts';
import { createDormancy } from '../../../../agent/duties/archive/goDormant.ts';
import { createMetrics } from '../../../../agent/duties/metrics/metrics.ts';
import { createDisk } from '../../../../agent/duties/runtime/disk.ts';
import { createSupervisor } from '../../../../agent/duties/runtime/supervise.ts';
import { createTuning } from '../../../../agent/duties/settings/tuning.ts';
import { type Layout, layoutBelow } from '../../../../agent/host/layout.ts';
import { markersOnData, markersOnRoot } from '../../../../agent/host/markers.ts';
import type { CommandEnvelope } from '../../../../agent/protocol.ts';
import { newFolder } from '../../../folders.ts';
import { partly } from '../../../partly.ts';
import { contextWith } from '../context.ts';

let layout: Layout;
beforeEach(() => {
  layout = layoutBelow(newFolder());
});

test('the agent starts with emptied notes, and reads the copy of how its member runs', () => {
  const { state } = layout;
  const disk = createDisk(layout);
  const spec = partly<MemberSpec>({ name: 'i-1', version: '3.6.17' });
  disk.keepMember(spec);
  disk.own('i-1');
  const ledger = join(state, 'ledger');
  openLedger(ledger).receive(partly<CommandEnvelope>({ id: '1', command: 'describe', input: {} }));
  for (const name of ['supervision', 'tuning', 'flags', 'starts']) writeFileSync(join(state, `${name}.json`), '{}');
  for (const name of readdirSync(state, { recursive: true, encoding: 'utf8' }))
    if (name.endsWith('.json')) truncateSync(join(state, name));
  truncateSync(markersOnData(layout.dataVolume).owner.path);

  const context = contextWith({ identity: {}, layout, disk });
  expect(createSupervisor(context, partly({ state, etcd: { onExit() {} } })).supervision.starts).toBe(0);
  expect(createTuning(context, () => spec.version).current()).toBeNull();
  createMetrics(context);
  expect(openLedger(ledger).unfinished()).toEqual([]);
  expect(disk.member()).toEqual(spec);
  // The data of another owner would be set aside.
  expect(disk.owner()).toBeNull();
  writeFileSync(markersOnData(layout.dataVolume).owner.path, 'i');
  expect(disk.owner()).toBeNull();
});

test('a file in place of the log counts as lost data', () => {
  const disk = createDisk(layout);
  disk.noteRun();
  mkdirSync(join(layout.dataDir, 'member'), { recursive: true });
  writeFileSync(join(layout.dataDir, 'member/wal'), '');
  expect([disk.hasMember(), disk.hasRun()]).toEqual([false, true]);
});

test('an emptied note of stored data still prevents a start of etcd', async () => {
  createDisk(layout).keepMember({} as MemberSpec);
  writeFileSync(markersOnRoot(layout.state).storedData.path, '');
  const dormancy = createDormancy(contextWith({ layout }), async () => {});
  expect(dormancy.isStored()).toBe(true);
  await expect(dormancy.store(async () => true, true)).rejects.toThrow(/stored-data.json is damaged/);
});
