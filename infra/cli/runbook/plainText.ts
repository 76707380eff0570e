/** Turns the runbook's Markdown into text for a terminal. Commands stay as they are, so that they can be pasted. */
import { wrapped } from '../shared/form.ts';
import { table } from '../shared/text.ts';

export function formatForTerminal(markdown: string): string {
  const blocks = markdown.trim().split('\n\n');
  return blocks.map((block) => `${formatBlock(block).join('\n')}\n`).join('\n');
}

function formatBlock(block: string): readonly string[] {
  if (block.startsWith('    ')) return [block];
  const lines = block.split('\n').map(removeMarks);
  if (!block.startsWith('|'))
    return lines.flatMap((line) => (line.startsWith('- ') ? wrapped('  - ', line.slice(2)) : wrapped('', line)));
  const rows = lines.filter((line) => !line.startsWith('| --'));
  return table(
    rows.map((row) =>
      row
        .split('|')
        .slice(1, -1)
        .map((cell) => cell.trim()),
    ),
  );
}

/** Text in italics is a part of a message, so it gets quotes. */
function removeMarks(line: string): string {
  return line
    .replaceAll(/^#+ |\*\*|<a id="[^"]*"><\/a>/g, '')
    .replaceAll(/\[([^\]]+)\]\(([^)]+)\)/g, (_, text: string, link: string) => `${text} (${describeLink(link)})`)
    .replaceAll(/`([^`]+)`|(?<!\w)_([^_`]+)_(?!\w)/g, (_, code?: string, italics?: string) =>
      code === undefined ? `"${italics}"` : `'${code}'`,
    );
}

function describeLink(link: string): string {
  if (link.startsWith('#')) return `runbook ${link.slice(1)}`;
  return URL.canParse(link) ? link : `docs/${link}`;
}
