/** `etcd-appliance rehearse` with real etcd. */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeEach, expect, test } from '@jest/globals';
import { latestPatch } from '#model/versions/minors.ts';
import { newFolder } from '../../folders.ts';
import { startCommand } from '../support/commands.ts';

const target = latestPatch('3.5');

let folder: string;
beforeEach(() => {
  folder = newFolder();
});

/** Starts a rehearsal that creates its temporary folders in that of the test. */
const rehearse = (...args: readonly string[]) =>
  startCommand(process.execPath, ['infra/local/rehearse/command.ts', ...args], {
    env: { ...process.env, TMPDIR: folder },
  });

const leftovers = () => readdirSync(folder).filter((name) => name.startsWith('etcd-rehearsal-'));

test('the command rehearses an upgrade under load and leaves only a self-contained report', async () => {
  const report = join(folder, 'reports', 'rehearsal.html');
  const options = ['--from', '3.5.31', '--to', target, '--members', '3', '--every', '20', '--report', report];
  const { code, text } = await rehearse(...options).ended;
  expect([code, text]).toEqual([0, expect.stringContaining(`Upgraded 3 members from 3.5.31 to ${target}`)]);
  expect(text).toContain(`Plan: cluster etcd from 3.5.31 to ${target} in 1 hop`);
  expect(text).toMatch(/, 0 of \d{3,} acknowledged writes lost/);
  expect(text).toContain(`Report: ${report}`);
  const page = readFileSync(report, 'utf8');
  for (const part of ['availability', 'hops', 'plan', 'method']) expect(page).toContain(`<section id="${part}">`);
  expect(page.match(/<svg /g)).toHaveLength(1);
  expect(page.match(/i-[0-9a-f]{17}: [\d,]+ ms/g)).toHaveLength(3);
  expect(page).not.toMatch(/<script|https?:\/\/|src=/);
  expect(page.trimEnd()).toMatch(/<\/html>$/);
  expect(leftovers()).toEqual([]);
});

test('the command rehearses an adoption under load', async () => {
  const report = join(folder, 'adoption.html');
  const { code, text } = await rehearse('--adopt', '--members', '3', '--every', '50', '--report', report).ended;
  expect([code, text]).toEqual([0, expect.stringMatching(/, 0 of \d{3,} acknowledged writes lost/)]);
  const page = readFileSync(report, 'utf8');
  for (const part of ['availability', 'steps', 'plan']) expect(page).toContain(`<section id="${part}">`);
  expect(page).toContain('class="verdict good"');
  expect(leftovers()).toEqual([]);
});

test('an interrupted command deletes its files', async () => {
  const args = ['--from', '3.5.31', '--to', target, '--members', '1', '--report', join(folder, 'r.html')];
  const { child, ended, printed } = rehearse(...args);
  await printed(/Wait until every member is healthy/);
  child.kill('SIGINT');
  expect((await ended).code).toBe(130);
  expect(leftovers()).toEqual([]);
});

test('the command exits with code 2 for invalid options and creates nothing', async () => {
  const { code, text } = await rehearse('--from', '3.5.31', '--to', '3.4.15').ended;
  expect([code, text]).toEqual([2, expect.stringContaining("--to is '3.4.15'; allowed: a later release")]);
  expect(readdirSync(folder)).toEqual([]);
});
