/** The text of docs/internals/table.md, from the comments of agent/model/record/items.ts. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';

const project = join(import.meta.dirname, '../..');

const introduction = `# The DynamoDB table

<!-- Written by \`npm run docs\` from agent/model/record/items.ts. -->

Agents and tasks coordinate through one DynamoDB table, the output \`TableName\`. The partition key \`cluster\` is the name of the cluster, or \`CLUSTER/authority\` for the certificate authority. The sort key is \`item\`. \`agent/model/record/items.ts\` leads to the fields of each item.`;

/**
 * Returns the whole text of docs/internals/table.md.
 * @throws Error if the comment of an item lacks its content or its writers
 */
export function tablePage(source = readFileSync(join(project, 'agent/model/record/items.ts'), 'utf8')): string {
  const bodies = [...source.matchAll(/^export interface \w+ \{\n(.*?)^\}/gms)].map(([, body]) => body);
  const groups = bodies.join('').split('  // ').slice(1);
  return `${[introduction, ...groups.map(section)].join('\n\n')}\n`;
}

function section(group: string): string {
  const [title, ...lines] = group.trim().split(/\n +/);
  const rows = lines.flatMap((line, index) => (line.startsWith('/**') ? [] : row(line, lines[index - 1] ?? '')));
  return [`## ${title}`, '', '| item | holds | written by |', '| --- | --- | --- |', ...rows].join('\n');
}

function row(declaration: string, comment: string): string {
  const [, holds, writers] = /^\/\*\* (.+)\. Written by (.+)\. \*\/$/.exec(comment) ?? [];
  if (holds === undefined) throw new Error(`${declaration} needs the comment "CONTENT. Written by WRITERS."`);
  // A keyed kind is an index signature, whose parameter names the variable part.
  const [, variable, template] = /^\[(\w+): `(.+)`\]/.exec(declaration) ?? [];
  const name = template?.replace(/\$\{string\}/, `${variable}`.toUpperCase()) ?? /[\w#-]+/.exec(declaration)?.[0];
  return `| \`${name}\` | ${holds} | ${writers} |`;
}
