/** `etcd-appliance runbook` with what an operator has at hand: the name of an alarm, or some words. */
import { globSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import { codes } from '#model/reports/codes.ts';
import { parseCommandLine } from '../../../infra/cli/commands.ts';
import { expectSoft } from '../../jest/expectations.ts';
import { anchorsIn, codeLinesIn, inlineCodeIn, project, textOf } from '../../pages.ts';
import { runbookAnchors } from '../../runbook.ts';
import { runCommand } from './terminal.ts';

async function findHeading(typed: string): Promise<string> {
  return JSON.parse((await runCommand(`runbook ${typed} --json`, 'pipe')).stdout).heading;
}

const headingsIn = (text: string) => [...text.matchAll(/runbook\.md#([a-z0-9-]+)/g)].map(([, heading = '']) => heading);
const alarmRows = textOf('docs/monitoring.md')
  .split('\n')
  .filter((line) => /^\| `.*runbook\.md#/.test(line));
const ofAlarms = new Set(headingsIn(alarmRows.join('\n') + textOf('docs/monitoring/alerts.yml')));

test('it prints the steps for every heading that an alarm or a message names', async () => {
  const sources = globSync('{agent,infra,tasks,workflows}/**/*.{ts,tsx}', { cwd: project }).map(textOf).join('\n');
  const headings = [...codes].flatMap(([code, { heading = code, page }]) => (page ? [] : heading));
  const named = new Set([...ofAlarms, ...headings, ...headingsIn(sources)]);
  expect(named.size).toBeGreaterThan(100);
  for (const heading of named) {
    const { stdout } = await runCommand(`runbook ${heading}`, 'pipe');
    expectSoft(anchorsIn(stdout)[0], heading).toBe(heading);
  }
});

test.each([...ofAlarms])(
  'the section %s of an alarm has the impact, a command to paste and a check',
  async (heading) => {
    const { stdout } = await runCommand(`runbook ${heading}`, 'pipe');
    expect(stdout).toMatch(/\*\*Impact:.*\*\*Do this:.*^ {4,}(npx|aws|sudo|etcdctl) .*\*\*Check:/ms);
  },
);

test('every alarm leads to its heading, also by its name in CloudWatch', async () => {
  const alarms = alarmRows.flatMap((row) => inlineCodeIn(row.split('|')[1] ?? '').map((alarm) => ({ alarm, row })));
  expect(alarms.length).toBeGreaterThan(50);
  for (const { alarm, row } of alarms)
    for (const typed of [alarm, `etcd-orders-${alarm}5F1C09AB-x7Yq2`])
      expect(row).toContain(`(runbook.md#${await findHeading(typed)})`);
});

test('every alert of Prometheus leads to a heading', async () => {
  const alerts = textOf('docs/monitoring/alerts.yml').match(/(?<=alert: ).+/g) ?? [];
  expect(alerts.length).toBeGreaterThan(5);
  for (const alert of alerts) expect(await findHeading(alert)).not.toBe('');
});

test('the name of an error leads to its heading', async () => {
  expect(await findHeading('UnsafeToStop')).toBe('unsafe-to-stop');
});

test.each([
  ['quorum lost', 'quorum-permanently-lost'],
  ['volume is full', 'data-volume-full'],
  ['expired certificate', 'client-certificate-ends'],
  ['RollingUpgradeAbortd', 'upgrade-halted'],
])('%j gets the suggestion %s', async (typed, heading) => {
  await expect(parseCommandLine(['runbook', typed])).rejects.toThrow(heading);
});

test('a link to another page of the manual gets the folder of that page', async () => {
  const folder = join(project, 'docs');
  await expect(parseCommandLine(['runbook', 'docs/maintenance.md#images'])).rejects.toThrow(folder);
  expect((await runCommand('runbook no-space', 'pipe')).stdout).toContain(folder);
});

test('a terminal gets no Markdown, and the same commands as a pipe', async () => {
  const piped = (await runCommand('runbook no-space', 'pipe')).stdout;
  const { stdout, text } = await runCommand('runbook no-space', 'terminal');
  expect(piped).toContain('**Impact:**');
  expect(stdout).not.toMatch(/\*\*|\]\(|^#| _\w/m);
  expect(text).toContain('runbook lock-held');
  for (const line of codeLinesIn(piped)) expect(stdout).toContain(`    ${line}\n`);
});

test('a terminal gets a boxed warning as plain text, before its command', async () => {
  const { text } = await runCommand('runbook writes-lost', 'terminal');
  expect(text).toMatch(/Warning: This cannot be undone: .* recover --confirm/s);
});

test('no section has Markdown on a terminal', async () => {
  for (const heading of runbookAnchors.slice(1)) {
    const { stdout } = await runCommand(`runbook ${heading}`, 'terminal');
    expectSoft(stdout, heading).not.toMatch(/\*\*|\]\(|^[#>]|\[!/m);
  }
});
