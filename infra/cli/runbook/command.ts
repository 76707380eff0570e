/** `etcd-appliance runbook`: prints a section of docs/runbook.md, which has no public address. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { didYouMean, findNearest, formatValue } from '../../../tasks/input/readers.ts';
import { packageRoot } from '../../package/packaged.ts';
import { type Invocation, jsonText, printing } from '../shared/invocation.ts';
import { commandLine, refusal, valuesOf } from '../shared/options.ts';
import { findHeadingOfAlarm } from './alarms.ts';

const command = commandLine('runbook');
const usage = `Usage: ${command} [HEADING | ALARM] [--json]

Prints what to do for the heading that an alarm, an error or the status names, such as no-leader.
The name of an alarm works too, such as NoLeader.
Without a heading, it prints the symptoms and the first steps.
`;

/** Accepts a heading, its anchor, or a link to it. */
const anchorOf = (text: string) =>
  text
    .replace(/^.*#|\)\.?$/g, '')
    .trim()
    .toLowerCase()
    .replace(/\s+/g, '-');

export function parse(args: readonly string[]): Invocation {
  const isOption = (word: string) => word.startsWith('-');
  const values = valuesOf(command, args.filter(isOption), { json: { type: 'boolean' } });
  if (values.help) return printing(usage);
  const parts = readFileSync(join(packageRoot, 'docs/runbook.md'), 'utf8').split(/^(?=#+ )/m);
  const sections = new Map(parts.map((part) => [anchorOf(part.slice(0, part.indexOf('\n'))), part]));
  const typed = anchorOf(args.filter((word) => !isOption(word)).join(' '));
  const heading = sections.has(typed) ? typed : (findHeadingOfAlarm(typed) ?? typed);
  const text = heading === '' ? parts.slice(0, 2).join('') : sections.get(heading);
  if (text === undefined) {
    const hint = didYouMean(findNearest(heading, [...sections.keys()])) || `'${command}' shows where to begin`;
    throw refusal(`the runbook has no heading ${formatValue(heading)}. ${hint}`);
  }
  const hint = `To follow a link such as (#set-the-cluster), run: ${command} set-the-cluster\n`;
  return printing(values.json ? jsonText({ heading, text }) : `${text.trimEnd()}\n\n${hint}`);
}
