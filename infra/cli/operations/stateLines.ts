/** Shows the states of an execution while it runs. A pipe gets all of them, and a terminal those that do the work. */

import type { HistoryEvent } from '@aws-sdk/client-sfn';
import type { NextInstance } from '../../../tasks/rotation/tasks.ts';
import { isBriefState, stateNames, withoutPosition } from '../../../workflows/states/stateNames.ts';
import { lineOf } from '../executions/follow.ts';
import { wrapped } from '../shared/form.ts';
import type { Screen } from '../shared/screen.ts';
import { clockText, durationText } from '../shared/text.ts';
import { pauseSeconds, stepOf } from '../upgrade/steps.ts';
import { findMigrationNews } from './views/migration.ts';
export interface StateLines {
  see(event: HistoryEvent, isNested: boolean): void;
  /** Shows the running state, and for how long it has run. */
  showStatus(): void;
  /** Returns the line of the last state. */
  last(): string;
  /** Returns the line of the running state, and when it began in epoch milliseconds. */
  running(): { readonly line: string; readonly sinceMs: number };
}

/** A function reports nothing until it returns, so the status says what it is doing. */
const remarks: Readonly<Record<string, string>> = {
  [stateNames.readKeys]: 'loading a backup and replaying the WAL after it',
};

/** Maintenance enters its state also if no step has failed. */
function isWork({ type }: HistoryEvent, line: string): boolean {
  return /^(Task|Map|Parallel)State/.test(type ?? '') && !isBriefState(line) && line !== stateNames.freeOwnLock;
}

/** A rotation repeats the same states for each instance, so the first of them says how far it is. */
function describeReplacement({ stateEnteredEventDetails: entered }: HistoryEvent): string {
  if (entered === undefined || withoutPosition(entered.name ?? '') !== stateNames.addInstance) return '';
  // A change of regions has a state of the same name.
  const { next } = JSON.parse(entered.input ?? '{}') as { readonly next?: NextInstance };
  return next === undefined ? '' : ` to replace ${next.old} (${next.remaining} left, including this one)`;
}

/** Two columns to the right of a state's name. */
const newsIndent = ' '.repeat(11);

/** @param isQuiet whether only the status line is shown */
export function createStateLines(screen: Screen, startedAtMs: number, isQuiet: boolean): StateLines {
  let last = '';
  let shown = '';
  let running = { line: 'Starting', sinceMs: startedAtMs };
  const clock = (atMs: number) => clockText(atMs - startedAtMs).padStart(7);
  return {
    see(event, isNested) {
      const step = stepOf(event);
      if (step?.type === 'entered' && pauseSeconds(step) > 0) running = { line: step.state, sinceMs: step.atMs };
      const news = screen.isTerminal && findMigrationNews(event);
      if (news) screen.say(wrapped(newsIndent, news).join('\n'));
      const [line] = lineOf(event);
      if (line === undefined) return;
      last = line;
      const atMs = event.timestamp?.getTime() ?? startedAtMs;
      if (line !== running.line && line !== stateNames.freeOwnLock) running = { line, sinceMs: atMs };
      // A loop enters the same state repeatedly.
      if (isQuiet || line === shown || (screen.isTerminal && !isWork(event, line))) return;
      screen.say(
        `${clock(atMs)}  ${isNested ? '  ' : ''}${line}${screen.isTerminal ? describeReplacement(event) : ''}`,
      );
      shown = line;
    },
    showStatus() {
      const { line, sinceMs } = running;
      const remark = line in remarks ? `: ${remarks[line]}` : '';
      screen.show(`${clock(Date.now())}  ${line}${remark}, for ${durationText(Date.now() - sinceMs)}`);
    },
    last: () => last,
    running: () => running,
  };
}
