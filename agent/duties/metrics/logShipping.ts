/**
 * Sends the agent's log and etcd's warnings and errors to the cluster's log group. The logs on the disk are the queue,
 * so the next agent sends what this one could not. After a crash or a lost response, a line can arrive twice.
 */
import { refillAllowance, selectWithinLimit } from '#model/reports/logLimit.ts';
import {
  formatLogEvent,
  getLogGroupName,
  logStreamPrefix,
  parseAgentLine,
  parseEtcdLine,
} from '#model/reports/logLines.ts';
import { putLogEvents } from '../../clients/aws/logEvents.ts';
import { describeError } from '../../host/errors.ts';
import { keptNote } from '../../host/keptNote.ts';
import { logChanges } from '../../host/log.ts';
import { type Appended, fileSource, type LogSource } from '../../host/logSources.ts';
import { markersOnRoot } from '../../host/markers.ts';
import type { AgentBasics } from '../runtime/basics.ts';

export interface LogShipping {
  /** Sends new lines until the process ends. It is no row of table.ts, since it also runs while the agent boots. */
  keepSending(): Promise<never>;
  /** Sends the last lines before an end. Never throws, and waits at most 2 s. */
  flush(): Promise<unknown>;
}

const everyMs = 10_000;
const flushMs = 2_000;
/** The events of one request must be within 24 hours (API reference: PutLogEvents). */
const oldestMs = 23 * 3_600_000;

export function createLogShipping(
  { identity, layout, aws, clock, log }: AgentBasics,
  readEtcdLog: LogSource,
): LogShipping {
  const sources = {
    agent: { read: fileSource(layout.agentLog), parse: parseAgentLine, report: logChanges(log) },
    etcd: { read: readEtcdLog, parse: parseEtcdLine, report: logChanges(log) },
  };
  // A report of a failed write would be the next line to send, without end.
  const kept = keptNote(markersOnRoot(layout.state).sentLogs, {}, () => {});
  const report = logChanges(log);
  let sent = kept.value;
  let sending: Promise<void> = Promise.resolve();

  /** Returns the new lines of a log; none if it cannot be read, so that the other log is still sent. */
  async function readAppended(source: keyof typeof sources): Promise<Appended> {
    const cursor = sent[source]?.cursor ?? '';
    const read = await sources[source].read(cursor).catch(describeError);
    const error = typeof read === 'string' ? read : null;
    sources[source].report(error, 'log not read', { source, error }, 'warn');
    return typeof read === 'string' ? { lines: [], cursor } : read;
  }

  async function collect(source: keyof typeof sources, isLast: boolean) {
    const { lines, cursor, unread } = await readAppended(source);
    const atMs = clock.epochMs();
    const parsed = lines.flatMap((line) => sources[source].parse(line) ?? []);
    const { events, allowance } = selectWithinLimit(source, parsed, refillAllowance(sent[source], atMs), isLast);
    const message = 'lines dropped unread; they are only on the instance';
    if (unread)
      events.push({ atMs, message: formatLogEvent(source, { atMs, level: 'warn', message, fields: { unread } }) });
    return { events, place: { cursor, ...allowance } };
  }

  async function send(isLast: boolean): Promise<void> {
    const etcd = await collect('etcd', isLast);
    const agent = await collect('agent', isLast);
    const hostMs = clock.epochMs();
    const nowMs = clock.preciseMs();
    // Each time is computed from the line's age, since the host's clock can be wrong. CloudWatch limits that age.
    const events = [...etcd.events, ...agent.events].map(({ atMs, message }) => ({
      atMs: nowMs - Math.min(Math.max(hostMs - atMs || 0, 0), oldestMs),
      message,
    }));
    if (events.length > 0)
      await putLogEvents(aws, getLogGroupName(identity.cluster), logStreamPrefix + identity.instanceId, events);
    sent = { etcd: etcd.place, agent: agent.place };
    if (events.length > 0) kept.set(sent);
  }

  function queueSending(isLast: boolean): Promise<void> {
    sending = sending
      .then(() => send(isLast))
      .then(
        () => report(null, ''),
        (error: Error) => report('failed', 'logs not in CloudWatch', { reason: describeError(error) }, 'warn'),
      );
    return sending;
  }

  return {
    async keepSending() {
      for (;;) {
        await clock.sleep(everyMs);
        await queueSending(false);
      }
    },
    flush: () => Promise.race([queueSending(true), clock.sleep(flushMs)]),
  };
}
