/** The generated parts of docs/commands.md, from the help of each command. */
import { commandGroups, commands, parseCommandLine } from '../cli/commands.ts';
import { operationUsage } from '../cli/operations/request.ts';
import { usage as selftestUsage } from '../cli/selftest/options.ts';
import { clusterUsage } from '../cli/shared/clusterLocation.ts';
import { usage as rehearseUsage } from '../local/rehearse/options.ts';
import { usage as startUsage } from '../local/start/options.ts';
import { formatCode, joinParagraphs } from './markdown.ts';

/** These commands print their help in another process. */
const programs: Readonly<Record<string, string>> = {
  start: startUsage,
  rehearse: rehearseUsage,
  selftest: selftestUsage,
};

/** Returns a list item for each group of commands. */
export function listCommands(): string {
  const items = Object.entries(commandGroups).map(([title, group]) => {
    const links = Object.keys(group).map((name) => `[${formatCode(name)}](#${name})`);
    return `- **${title}:** ${links.join(', ')}`;
  });
  return joinParagraphs(items.join('\n'));
}

/** Returns the help of all commands, with the text that they share only once. */
export async function commandsPage(): Promise<string> {
  const sections = await Promise.all(Object.keys(commands).map(describeCommand));
  return joinParagraphs(
    '### Common options',
    'Each command whose text below does not list `--help` also has these options, except `runbook`:',
    formatHelp(clusterUsage),
    'Each command that starts [a state machine](state-machines.md) also has [`--watch EXECUTION` and `--stop`](#operations), and [`--yes` and these exit codes](#in-scripts).',
    ...sections,
  );
}

/** @throws Error if the command has no help */
async function describeCommand(name: string): Promise<string> {
  const help = programs[name] ?? (await parseCommandLine([name, '--help'])).text;
  if (help === undefined) throw new Error(`${name} --help returns no text`);
  const own = omitOperationHelp(help.replaceAll(`${clusterUsage}\n`, ''));
  return `### ${name}\n\n${formatHelp(own)}`;
}

/** Omits the lines that the help of every operation has. */
function omitOperationHelp(help: string): string {
  if (!help.includes(operationUsage)) return help;
  return help
    .replaceAll(operationUsage, '')
    .replaceAll(/^(Starts \w+ and shows| +--watch| +--stop| +--yes) .*\n/gm, '');
}

function formatHelp(help: string): string {
  return `\`\`\`text\n${help.replaceAll(/\n{3,}/g, '\n\n').trimEnd()}\n\`\`\``;
}
