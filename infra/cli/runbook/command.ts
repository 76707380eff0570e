/** `etcd-appliance runbook`: prints a section of docs/runbook.md, which has no public address. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { codesOfAlarms, getHeading } from '#model/reports/codes.ts';
import { faults } from '#model/reports/faults.ts';
import { formatValue } from '../../../tasks/input/readers.ts';
import { packageRoot } from '../../package/packaged.ts';
import { type Invocation, jsonText, print, printing } from '../shared/invocation.ts';
import { commandLine, refusal, valuesOf } from '../shared/options.ts';
import { isForPerson } from '../shared/terminal.ts';
import { formatForTerminal } from './plainText.ts';
import { findHeading, suggestHeadings } from './search.ts';

const command = commandLine('runbook');
const usage = `Usage: ${command} [HEADING | ALARM] [--json]

Prints what to do for the heading that an alarm, an error or the status names, such as no-leader.
The name of an alarm or an error works too, such as NoLeader.
Without a heading, it prints the symptoms and the first steps.
`;

const whereOthersAre = `The other pages of the manual are in ${join(packageRoot, 'docs')}`;

/** Accepts a heading, its anchor, or a link to it. */
const anchorOf = (text: string) =>
  text
    .replace(/^.*#|\)\.?$/g, '')
    .trim()
    .toLowerCase()
    .replaceAll("'", '')
    .replace(/\s+/g, '-');

export function parse(args: readonly string[]): Invocation {
  const isOption = (word: string) => word.startsWith('-');
  const values = valuesOf(command, args.filter(isOption), { json: { type: 'boolean' } });
  if (values.help) return printing(usage);
  const parts = readFileSync(join(packageRoot, 'docs/runbook.md'), 'utf8').split(/^(?=#+ )/m);
  const sections = new Map(parts.map((part) => [anchorOf(part.slice(0, part.indexOf('\n'))), part]));
  const typed = anchorOf(args.filter((word) => !isOption(word)).join(' '));
  const headings = new Map([
    ...[...sections.keys()].map((anchor) => [anchor, anchor] as const),
    ...Object.entries(faults).map(([name, { code }]) => [name, getHeading(code)] as const),
    ...codesOfAlarms,
  ]);
  const heading = findHeading(typed, headings) ?? typed;
  const text = heading === '' ? parts.slice(0, 2).join('') : sections.get(heading);
  if (text === undefined) {
    const likely = suggestHeadings(typed, headings).map(formatValue).join(' or ');
    const hint = likely === '' ? `'${command}' shows where to begin` : `Did you mean ${likely}?`;
    throw refusal(`the runbook has no heading ${formatValue(heading)}. ${hint}\n${whereOthersAre}`);
  }
  if (values.json) return printing(jsonText({ heading, text }));
  const explainLink = (link: string): string =>
    `\nTo follow a link such as (${link}), run: ${command} set-the-cluster\n${whereOthersAre}\n`;
  const piped = `${text.trimEnd()}\n${explainLink('#set-the-cluster')}`;
  const shown = formatForTerminal(text) + explainLink('runbook set-the-cluster');
  return { text: piped, run: async () => print(isForPerson() ? shown : piped) };
}
