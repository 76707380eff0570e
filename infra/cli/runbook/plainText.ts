/** Turns the runbook's Markdown into text for a terminal. Commands stay as they are, so that they can be pasted. */
import { wrapped } from '../shared/form.ts';
import { table } from '../shared/text.ts';

export function formatForTerminal(markdown: string): string {
  const blocks = markdown.trim().split('\n\n');
  return blocks.map((block) => `${formatBlock(block).join('\n')}\n`).join('\n');
}

function formatBlock(block: string): readonly string[] {
  const lines = block.split('\n');
  if (lines[0] === '> [!WARNING]')
    return wrapped(
      'Warning: ',
      removeMarks(
        lines
          .slice(1)
          .map((line) => line.slice(2))
          .join(' '),
      ),
    );
  if (!block.startsWith('|')) return lines.flatMap(formatLine);
  const rows = lines.map(removeMarks).filter((line) => !line.startsWith('| --'));
  return table(
    rows.map((row) =>
      row
        .split('|')
        .slice(1, -1)
        .map((cell) => cell.trim()),
    ),
  );
}

function formatLine(line: string): readonly string[] {
  if (line.startsWith('    ')) return [line];
  return line.startsWith('- ') ? wrapped('  - ', removeMarks(line.slice(2))) : wrapped('', removeMarks(line));
}

/** Text in italics is a part of a message, so it gets quotes. */
function removeMarks(line: string): string {
  return line
    .replaceAll(/^#+ |\*\*/g, '')
    .replaceAll(/\[([^\]]+)\]\(([^)]+)\)/g, (_, text: string, link: string) => `${text} (${describeLink(link)})`)
    .replaceAll(/`([^`]+)`|(?<!\w)_([^_`]+)_(?!\w)/g, (_, code?: string, italics?: string) =>
      code === undefined ? `"${italics}"` : `'${code}'`,
    );
}

function describeLink(link: string): string {
  if (link.startsWith('#')) return `runbook ${link.slice(1)}`;
  return URL.canParse(link) ? link : `docs/${link}`;
}
