/** Runs the commands of docs/tutorial.md on a terminal, and compares their output with the output that the page shows. */
import { dirname } from 'node:path';
import { stripVTControlCharacters } from 'node:util';
import { expect, test } from '@jest/globals';
import { expectSoft } from '../../jest/expectations.ts';
import { onTestFinished } from '../../jest/lifecycle.ts';
import { textOf } from '../../pages.ts';
import { maskLatestPatches } from '../../recordedPatches.ts';
import { eventually } from '../support/cluster.ts';
import { startCommand } from '../support/commands.ts';
import { dataFolder, interrupt, npmStart, ready } from '../support/npmStart.ts';

/** An indented block of commands, and the `text` blocks until the next one. */
interface Step {
  readonly commands: readonly string[];
  readonly shown: string;
}

function readSteps(page: string): readonly Step[] {
  const steps: { commands: string[]; shown: string }[] = [];
  for (const [, output, commands] of page.matchAll(/^```text\n([\s\S]*?)^```$|^((?: {4}\S.*\n)+)/gm)) {
    const last = steps.at(-1);
    if (commands !== undefined) steps.push({ commands: commands.trim().split(/\n +/), shown: '' });
    else if (last !== undefined) last.shown += `...\n${output}`;
  }
  return steps;
}

/** What differs from one run to the next. Releases, keys, clients and counts do not. */
const variableParts: readonly RegExp[] = [
  /\bi-[0-9a-f]{17}\b/g,
  /(?<=\b1[abc])-[0-9a-f]{4,}\b/g,
  /\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(\.\d+)?Z/g,
  /\b127(\.\d+){3}:\d+\/#token=\S+/g,
  /\b(\d+ min )?\d+(\.\d+)? ?(ms|s|min|KiB)\b/g,
  /\b(leader|follower)\b/g,
  // An upgrade writes some keys of its own.
  /(?<=revision )\d+/g,
];

/** Returns a text without the parts that vary, and without the line breaks, which depend on them. */
function normalize(text: string): string {
  const joinWords = (words: string) => words.replaceAll(/\s+/g, ' ').trim();
  return joinWords(
    variableParts.reduce((rest, part) => rest.replaceAll(part, ' '), joinWords(maskLatestPatches(text))),
  );
}

/** Returns the first passage of the page that the output lacks, in their order. A line with `...` is between passages. */
function findMissingPassage(shown: string, output: string): string | undefined {
  let rest = normalize(output);
  for (const passage of shown.split(/^ *\.\.\.\n/m)) {
    const wanted = normalize(passage);
    if (!rest.includes(wanted)) return passage;
    rest = rest.slice(rest.indexOf(wanted) + wanted.length);
  }
  return undefined;
}

/** Returns what stays on the screen: a line of progress is erased and written again. */
function readScreen(output: string): string {
  // npm's spinner moves to the first column instead.
  const lines = output
    .replaceAll('\x1b[1G', '\r')
    .split(/\r+\n/)
    .map((line) => line.split('\r').at(-1) ?? '');
  return stripVTControlCharacters(lines.join('\n'));
}

/** Returns a command as the last output has it, from where the reader copies it with its own values. */
function findPrintedCommand(line: string, screen: string): string | undefined {
  return screen.match(/npx etcd-appliance .*/g)?.find((printed) => normalize(printed) === normalize(line));
}

/**
 * Runs a line on a terminal, and agrees to its question. Returns the screen.
 * @param attempts as the page says, an operation is repeated if a busy machine has made a member answer late
 */
async function type(line: string, folder: string, attempts = 3): Promise<string> {
  const env = { ...process.env, ETCD_APPLIANCE_DATA: folder };
  const typed = `stty cols 100; ${line.replaceAll(' .local/', ` ${dirname(folder)}/`)}`;
  const command = startCommand('script', ['-qec', typed, '/dev/null'], { env, stdio: 'pipe', detached: true });
  onTestFinished(() => interrupt(command));
  command.child.stdout?.on('data', function answer(): void {
    if (!command.output().includes('[y/N]')) return;
    command.child.stdout?.off('data', answer);
    command.child.stdin?.write('y\r');
  });
  const { code, text } = await command.ended;
  // The reader's cluster is in the default folder, so the commands that are printed for it do not name one.
  const screen = readScreen(text).replaceAll(` --data ${folder}`, '').replaceAll(dirname(folder), '.local');
  if (attempts > 1 && /PreflightFailed.*no answer within/.test(normalize(screen)))
    return type(line, folder, attempts - 1);
  expectSoft(code, `the exit code of ${line}\n${screen}`).toBe(0);
  return screen;
}

test('the commands of the tutorial print what it shows', async () => {
  const [start, ...steps] = readSteps(textOf('docs/tutorial.md'));
  expect(start?.commands).toEqual(['npm start']);
  expect(steps.filter(({ shown }) => shown !== '').length).toBeGreaterThan(5);

  const folder = dataFolder();
  const started = npmStart('--data', folder);
  await ready(started, folder);
  expectSoft(findMissingPassage(start?.shown ?? '', started.output()), started.output()).toBeUndefined();
  // A reader is slower than the first backup. `history` does not know the outcome of earlier writes.
  await eventually('the first backup', async () => {
    const { stdout } = await startCommand(process.execPath, ['infra/cli/main.ts', 'status', '--data', folder]).ended;
    return /last backup \d/.test(stdout);
  });

  let screen = '';
  for (const { commands, shown } of steps) {
    const lines = commands.map((line) => findPrintedCommand(line, screen) ?? line);
    screen = '';
    for (const line of lines) screen += await type(line, folder);
    expectSoft(findMissingPassage(shown, screen), `${lines.join('\n')}\n${screen}`).toBeUndefined();
  }
});
