/** CloudWatch Logs: groups, streams and lines. Not supported: log queries. */
import type { DatabaseSync } from 'node:sqlite';
import { atomically, documents } from '../wire/documents.ts';
import { AwsError, type LocalContext, type Service } from '../wire/service.ts';

export interface Logs extends Service {
  /** @returns its ARN */
  createLogGroup(name: string): string;
  deleteLogGroup(name: string): void;
  /** Appends one line, as Lambda and Step Functions do. */
  writeLog(group: string, stream: string, message: string): void;
  /** Calls the listener for each stored and each later line that begins with the prefix. */
  subscribe(prefix: string, listener: Listener): void;
}

type Listener = (message: string) => void;

interface Line {
  readonly atMs: number;
  readonly message: string;
}

interface PutLogEvents {
  readonly logGroupName?: string;
  readonly logStreamName?: string;
  readonly logEvents?: readonly { readonly timestamp?: number; readonly message?: string }[];
}

interface Filter {
  readonly logGroupName?: string;
  readonly logStreamNamePrefix?: string;
  readonly startTime?: number;
  readonly limit?: number;
}

/** Maximum number of lines per log group. */
const keptLines = 10_000;

export function createLogs(context: LocalContext): Logs {
  const { database } = context;
  const groups = documents<{ readonly name: string }>(database, 'logs_groups');
  const streams = documents<{ readonly group: string; readonly name: string }>(database, 'logs_streams');
  const lines = linesIn(database);
  const streamId = (group: string, name: string) => `${group}:${name}`;

  /** @throws AwsError if there is no such group */
  function known(name = ''): string {
    if (groups.get(name) !== null) return name;
    throw new AwsError('ResourceNotFoundException', 'The specified log group does not exist.');
  }

  return {
    name: 'logs',
    operations: {
      CreateLogStream({ logGroupName, logStreamName = '' }: { logGroupName?: string; logStreamName?: string }) {
        const group = known(logGroupName);
        if (streams.get(streamId(group, logStreamName)) !== null)
          throw new AwsError('ResourceAlreadyExistsException', 'The specified log stream already exists');
        streams.put(streamId(group, logStreamName), { group, name: logStreamName });
        return {};
      },
      PutLogEvents({ logGroupName, logStreamName = '', logEvents = [] }: PutLogEvents) {
        const group = known(logGroupName);
        if (streams.get(streamId(group, logStreamName)) === null)
          throw new AwsError('ResourceNotFoundException', 'The specified log stream does not exist.');
        const times = logEvents.map(({ timestamp = 0 }) => timestamp);
        if (times.some((time, index) => time < (times[index - 1] ?? 0))) {
          const why = 'Log events in a single PutLogEvents request must be in chronological order.';
          throw new AwsError('InvalidParameterException', why);
        }
        const added = logEvents.map(({ timestamp = 0, message = '' }) => ({ atMs: timestamp, message }));
        for (const { message } of added) context.checks?.logLine(group, message);
        lines.append(group, logStreamName, added);
        return {};
      },
      FilterLogEvents: (filter: Filter) => ({ events: lines.of(known(filter.logGroupName), filter) }),
    },
    createLogGroup(name) {
      groups.put(name, { name });
      return `arn:aws:logs:${context.region}:${context.account}:log-group:${name}`;
    },
    deleteLogGroup(name) {
      groups.delete(name);
      for (const stream of streams.all())
        if (stream.group === name) streams.delete(streamId(stream.group, stream.name));
      lines.remove(name);
    },
    subscribe: lines.subscribe,
    writeLog: (group, stream, message) => lines.append(group, stream, [{ atMs: Date.now(), message }]),
  };
}

function linesIn(database: DatabaseSync) {
  database.exec(`CREATE TABLE IF NOT EXISTS logs_lines (number INTEGER PRIMARY KEY, log_group TEXT NOT NULL, stream TEXT NOT NULL,
    at INTEGER NOT NULL, message TEXT NOT NULL); CREATE INDEX IF NOT EXISTS logs_by_group ON logs_lines (log_group, number)`);
  const append = database.prepare('INSERT INTO logs_lines (log_group, stream, at, message) VALUES (?, ?, ?, ?)');
  const prune = database.prepare(
    'DELETE FROM logs_lines WHERE log_group = ?1 AND number <= (SELECT number FROM logs_lines WHERE log_group = ?1 ORDER BY number DESC LIMIT 1 OFFSET ?2)',
  );
  // By their time, and then by their arrival (API reference: FilterLogEvents).
  const some = database.prepare(
    'SELECT * FROM logs_lines WHERE log_group = ? AND at >= ? AND instr(stream, ?) = 1 ORDER BY at, number LIMIT ?',
  );
  const remove = database.prepare('DELETE FROM logs_lines WHERE log_group = ?');
  const beginningWith = database.prepare('SELECT message FROM logs_lines WHERE instr(message, ?) = 1 ORDER BY number');
  const prefixes = new Map<Listener, string>();
  return {
    subscribe(prefix: string, listener: Listener): void {
      for (const { message } of beginningWith.all(prefix)) listener(String(message));
      prefixes.set(listener, prefix);
    },
    append(group: string, stream: string, added: readonly Line[]): void {
      atomically(database, () => {
        for (const { atMs, message } of added) append.run(group, stream, atMs, message);
        // Reads the whole group. Once for each line, it would outlast the agents' timeout, and they would send all again.
        prune.run(group, keptLines);
      });
      for (const { message } of added)
        for (const [listener, prefix] of prefixes) if (message.startsWith(prefix)) listener(message);
    },
    of: (group: string, { startTime = 0, logStreamNamePrefix = '', limit = keptLines }: Filter) =>
      some.all(group, startTime, logStreamNamePrefix, limit).map((row) => ({
        eventId: String(row.number),
        logStreamName: String(row.stream),
        timestamp: Number(row.at),
        ingestionTime: Number(row.at),
        message: String(row.message),
      })),
    remove: (group: string): void => void remove.run(group),
  };
}
