/** A recovery claims only the writes that its data has, and stops for the evidence that lost voters took further ones. */

import { beforeEach, describe, expect, test } from '@jest/globals';
import { readUnrecordedQuorum } from '../../../tasks/recovery/planning/lostVoters.ts';
import type { RecoveryPlan, RecoveryReport } from '../../../tasks/recovery/tasks.ts';
import { stubVariable } from '../../environment.ts';
import { recoveryHandler as handler } from '../explained.ts';
import {
  at,
  clearRecord,
  deny,
  execution,
  fault,
  held,
  instance,
  item,
  lock,
  member,
  ms,
  now,
  one,
  record,
  three,
  two,
} from '../localCluster.ts';
import { fakeEtcd, restorableArchive } from './fakeEtcd.ts';
import { archived, copyOf, part, recovering, storeCopies, useLocalArchive } from './localArchive.ts';

useLocalArchive();

async function run<Output>(task: string, input: object = held): Promise<Output> {
  return (await handler({ task, input, state: task, redrives: 0, execution })) as Output;
}
const plan = async (request = {}) =>
  run<RecoveryPlan>('planRecovery', { execution, request: await run('checkRecovery', { request }) });
const store = () => run<RecoveryReport>('storeRecoveredData');

/** The archive ends with entry 30 at second 20. */
beforeEach(async () => {
  await restorableArchive({ archive: archived.id, at: at(0), raftIndex: 10 });
  const bootstrap = { clusterToken: 'etcd', createdAt: at(-60), members: [one, two, three].map((name) => ({ name })) };
  const claims = Object.fromEntries([one, two, three].map((name) => [`started#${name}`, { zone: 'eu-west-1a' }]));
  await record({ archive: archived, bootstrap, ...claims });
  fakeEtcd();
});

function terminate(name: string, seconds: number): void {
  const stateReason = `User initiated (${at(seconds).slice(0, 19).replace('T', ' ')} GMT)`;
  instance(name, 'terminated', { stateReason, terminatedAt: now });
}

async function survive(name: string, lastIndex: number): Promise<void> {
  member(name);
  await record({ [`log#${name}`]: { lastTerm: 2, lastIndex, voters: [one, two, three], readAt: now } });
}

const note = (seconds: number, commit: number, leads: boolean) => ({
  at: at(seconds),
  progress: { clusterId: 'c', term: 2, commit, leads },
});

test('lost voters that outlived the archive need a confirmation, and the result keeps that loss', async () => {
  await survive(one, 35);
  for (const name of [two, three]) terminate(name, 71);
  await expect(plan()).rejects.toMatchObject(fault('PreflightFailed', `from ${at(20)} to ${at(71)}`));
  expect((await plan({ dryRun: true })).steps.join()).not.toContain('less than 5 seconds');

  const planned = await plan({ confirm: 'etcd' });
  await record({ lock });
  await run('beginRecovery', { ...held, plan: planned });
  await storeCopies([copyOf(one, 35)]);
  const report = await store();
  expect(report).toMatchObject({ source: one, to: at(19), loss: expect.stringContaining('were a quorum') });
  expect(report).not.toHaveProperty('rpo');
  expect((await item('dormant'))?.data).toMatchObject({ storedAt: now, loss: { text: report.loss } });
});

test.each<[string, readonly [number, number], Record<string, object>]>([
  ['ended with the archive', [24, 24], {}],
  ['were no quorum for long', [24, 900], {}],
  ['had a leader whose last note the data covers', [300, 300], { [`presence#${two}`]: note(298, 35, true) }],
  ['noted until their end that they had no further entry', [300, 300], { [`presence#${two}`]: note(298, 35, false) }],
])('no confirmation is needed if the lost voters %s', async (_, [ofSecond, ofThird], notes) => {
  await survive(one, 35);
  terminate(two, ofSecond);
  terminate(three, ofThird);
  await record(notes);
  expect(await plan()).not.toHaveProperty('loss');
});

test('the note of a follower with further entries does not excuse the time before it', async () => {
  await survive(one, 35);
  for (const name of [two, three]) terminate(name, 300);
  await record({ [`presence#${two}`]: note(298, 90, false) });
  await expect(plan()).rejects.toMatchObject(fault('PreflightFailed', 'were a quorum'));
});

test.each<[string, (name: string) => void]>([
  ['has forgotten them', () => {}],
  ['names no time', (name) => instance(name, 'terminated', { stateReason: 'Server.InternalError', terminatedAt: now })],
])('lost voters need a confirmation if EC2 %s', async (_, lose) => {
  for (const name of [one, two, three]) lose(name);
  await expect(plan()).rejects.toMatchObject(fault('PreflightFailed', `after ${at(20)}`));
  expect(await plan({ confirm: 'etcd' })).toMatchObject({ loss: expect.stringContaining('unknown') });
});

test('voters in a region that is given up can have outlived the archive', async () => {
  stubVariable('REGIONS', 'eu-west-1,eu-north-1');
  await survive(one, 35);
  await record({ [`started#${two}`]: { zone: 'eu-north-1a' }, [`started#${three}`]: { zone: 'eu-north-1a' } });
  const facts = { reports: [], stopped: [one], giveUpRegion: 'eu-north-1', recordedUntilMs: ms(20), lastIndex: 35 };
  expect(await readUnrecordedQuorum({ ...facts, hasLoss: false })).toEqual({
    members: [two, three],
    since: at(20),
    until: null,
  });
});

test('lost voters of a cluster that has never archived need a confirmation', async () => {
  await clearRecord();
  const bootstrap = { clusterToken: 'other', writtenAt: at(0), members: [one, two, three].map((name) => ({ name })) };
  const claims = Object.fromEntries([one, two, three].map((name) => [`started#${name}`, { zone: 'eu-west-1a' }]));
  await record({ bootstrap, ...claims, [`presence#${two}`]: note(600, 900, true) });
  await survive(one, 35);
  for (const name of [two, three]) terminate(name, 601);
  await expect(plan()).rejects.toMatchObject(fault('PreflightFailed', 'were a quorum'));
});

test('a query that fails does not show that there were no lost voters', async () => {
  deny('dynamodb', 'Query');
  const facts = { reports: [], stopped: [one], giveUpRegion: undefined, recordedUntilMs: ms(20), lastIndex: 35 };
  await expect(readUnrecordedQuorum({ ...facts, hasLoss: false })).rejects.toThrow();
});

test('forgotten voters need no confirmation if they were no quorum', async () => {
  await survive(one, 35);
  terminate(two, 24);
  expect(await plan()).not.toHaveProperty('loss');
});

test('forgotten voters need no confirmation if the cluster has started from stored data since', async () => {
  const successor = 'i-0000000000000000f';
  const data = { key: 'data/etcd/member-1.tar.gz', member: one, etcdVersion: '3.5.21' };
  await record({ dormant: { token: 3, data, claim: { instanceId: successor }, resumedAt: at(-30) } });
  terminate(successor, 24);
  expect(await plan()).not.toHaveProperty('loss');
});

describe('the stored data of a survivor', () => {
  async function storeSurvivor(lastIndex: number, more: object = {}): Promise<void> {
    const { log, ...copy } = copyOf(one, lastIndex);
    await storeCopies([copyOf(one, lastIndex)]);
    await record({ dormant: { token: 7, data: { ...copy, end: log, unchecked: [two, three], ...more } } });
  }

  async function recover(request = {}): Promise<RecoveryReport> {
    const planned = await plan(request);
    await record({ lock });
    await run('beginRecovery', { ...held, plan: planned });
    return store();
  }

  test.each([
    [35, one],
    [25, 'archive'],
  ])('up to entry %i is compared with the archive, and needs no confirmation without evidence', async (end, source) => {
    await storeSurvivor(end);
    for (const name of [two, three]) terminate(name, 24);
    expect(await recover()).toMatchObject({ source, to: expect.any(String), stored: [{ member: one }] });
    expect((await item('dormant'))?.data).not.toHaveProperty('unchecked');
  });

  test('needs a confirmation if the lost voters have outlived the archive', async () => {
    await storeSurvivor(35);
    for (const name of [two, three]) terminate(name, 71);
    await expect(plan()).rejects.toMatchObject(fault('PreflightFailed', 'were a quorum'));
    expect(await recover({ confirm: 'etcd' })).toMatchObject({ source: one, loss: expect.stringContaining('quorum') });
  });

  test('is newer than an archive from before the last start, whose log is longer', async () => {
    await storeSurvivor(5, { lastStartAt: at(100) });
    for (const name of [two, three]) terminate(name, 104);
    expect(await recover()).toMatchObject({ source: one });
  });
});

async function stop(...copies: ReturnType<typeof copyOf>[]): Promise<void> {
  await storeCopies(copies);
  await record({ lock, recovering: { ...recovering, members: copies.map(({ member }) => member) } });
}

test.each<[string, readonly number[], Record<string, object>, string]>([
  ['the end of the archive', [35], {}, at(19)],
  ['the end of the writes that the record knows', [35], { archive: { ...archived, quietUntil: at(60) } }, at(59)],
  ["shortly before a leader's note that it covers", [35], { [`presence#${two}`]: note(100, 35, true) }, at(85)],
  ['the stop, if the lost voters were no quorum', [35, 33], {}, now],
])("a member's data is complete until %s", async (_, ends, items, to) => {
  await stop(...ends.map((lastIndex, position) => copyOf([one, two][position] ?? '', lastIndex)));
  await record(items);
  expect(await store()).toMatchObject({ source: one, to, rpo: expect.stringContaining('5 seconds') });
});

test('an undo reports the time of the data that it brings back', async () => {
  await stop(copyOf(one, 35));
  await record({ recovering: { ...recovering, members: [one], to: at(15) } });
  expect(await store()).toMatchObject({ source: 'archive', to: at(15) });
  const { data, ...dormant } = (await item('dormant')) ?? {};
  await record({ dormant: { ...dormant, data, resumedAt: now }, lock: { token: 5 } });

  const planned = await plan({ action: 'undo', confirm: 'etcd' });
  await record({ lock: { ...lock, token: 6 } });
  await run('beginRecovery', { ...held, token: 6, plan: planned });
  expect(await run('storeRecoveredData', { ...held, token: 6 })).toMatchObject({ source: one, to: at(19) });
});

test('the state of a revision is complete until the last mark that it has, and not the next one', async () => {
  await record({ lock, recovering: { ...recovering, to: { revision: 23 }, until: 23 } });
  expect(await store()).toMatchObject({ to: at(10) });
});

test('the time of a mark counts from the request that read its index', async () => {
  await part(31, 40, 30, { marks: [{ index: 40, atMs: ms(30), tookMs: 800 }] });
  await record({ lock, recovering });
  expect(await store()).toMatchObject({ source: 'archive', to: at(29.2) });
});

test('for a file, the result says that its completeness is unknown', async () => {
  const file = copyOf('s3://bucket/etcd.db', 0, { key: 'backups/etcd/file.tar.gz', snapshotChecksum: 'c' });
  await storeCopies([file]);
  await record({ lock, recovering: { ...recovering, from: [file] } });
  expect(await store()).toMatchObject({ completeness: 'unknown' });
});
