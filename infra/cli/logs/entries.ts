/** Converts the events of the two log groups to one form, and to text. Pure. */

import type { FilteredLogEvent } from '@aws-sdk/client-cloudwatch-logs';
import {
  type LogLevel,
  levels,
  logStreamPrefix,
  parseLoggedStack,
  parseObject,
  programmingErrorEvent,
} from '#model/reports/logLines.ts';
import { escapeText, printableJson } from '#model/reports/usersText.ts';

export interface Entry {
  /** ISO 8601 */
  readonly time: string;
  readonly source: 'agent' | 'etcd' | 'task';
  /** For a task: the member that it works on, if any. */
  readonly instance: string | null;
  readonly level: LogLevel;
  readonly message: string;
  readonly fields: object;
}

/** Returns null for metrics, and for Lambda's own lines about an invocation that has not failed. */
export function entryOf({ timestamp = 0, logStreamName = '', message: text = '' }: FilteredLogEvent): Entry | null {
  const time = new Date(timestamp).toISOString();
  if (!logStreamName.startsWith(logStreamPrefix)) {
    const line = ofTask(text.trimEnd());
    return line && { time, source: 'task', ...line };
  }
  const { source, level, message, fields } = parseObject(text) ?? {};
  return {
    time,
    source: source === 'etcd' ? 'etcd' : 'agent',
    instance: logStreamName.slice(logStreamPrefix.length),
    level: levels.find((one) => one === level) ?? 'info',
    message: typeof message === 'string' ? message : text,
    fields: Object(fields),
  };
}

function ofTask(text: string): Omit<Entry, 'time' | 'source'> | null {
  const stack = parseLoggedStack(text);
  if (stack !== null) return { instance: null, level: 'error', message: programmingErrorEvent, fields: { stack } };
  // The line of tasks/steps/dispatch.ts.
  const { execution, state, outcome, member, ms, _aws } = parseObject(text) ?? {};
  if (_aws !== undefined) return null;
  if (typeof outcome === 'string') {
    const [machine = '', name] = String(execution).split(':').slice(-2);
    return {
      instance: typeof member === 'string' ? member : null,
      // A task also fails to be retried while it waits.
      level: outcome === 'succeeded' ? 'info' : 'warn',
      message: `${machine.split('-').at(-1)}: ${state}: ${outcome}`,
      fields: { ms, execution: name },
    };
  }
  const hasFailed = /Status: (error|timeout)|Task timed out|Runtime exited/.test(text);
  if (!hasFailed && /^(START|END|REPORT|INIT_START) /.test(text)) return null;
  // Lambda puts the time, the request's id and the level before each line of `console`.
  const [, word = '', message = text] = /^\S+\t\S+\t([A-Z]+)\t(.*)/s.exec(text) ?? [];
  const level = hasFailed ? 'error' : (levels.find((one) => one === word.toLowerCase()) ?? 'info');
  return { instance: null, level, message, fields: {} };
}

/** Returns one line, whatever the entry contains. */
export function entryText({ time, source, instance, level, message, fields }: Entry): string {
  const pairs = Object.entries(fields).map(
    ([name, value]) =>
      `${name}=${typeof value === 'string' && /^[^\s"]+$/.test(value) ? value : JSON.stringify(value)}`,
  );
  const words = [time, (instance ?? '-').padEnd(19), source.padEnd(5), level.padEnd(5), message, ...pairs];
  return escapeText(words.join(' '), 'json');
}

export function entryJson(entry: Entry): string {
  return printableJson(entry);
}
