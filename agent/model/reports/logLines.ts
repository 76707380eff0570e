/** Converts lines of the agent and of etcd to the events of the cluster's log group. Pure. */

export const levels = ['info', 'warn', 'error'] as const;
export type LogLevel = (typeof levels)[number];
type Fields = Readonly<Record<string, unknown>>;

/** The group is in the home region. Its name needs no record, so an agent can also report that it cannot read that. */
export const getLogGroupName = (cluster: string) => `/etcd-appliance/${cluster}`;
/** Of all Lambda functions, in each region. */
export const getTasksLogGroupName = (cluster: string) => `${getLogGroupName(cluster)}/tasks`;
/** The instance id follows. The other streams have the metrics. */
export const logStreamPrefix = 'logs/';

/** A line of a file or of the journal. Only the journal knows the time and the level. */
export interface RawLine {
  readonly text: string;
  readonly atMs?: number;
  readonly level?: LogLevel;
}

export interface LogLine {
  /** Epoch milliseconds by the host's clock; NaN if the line has no time. */
  readonly atMs: number;
  readonly level: LogLevel;
  readonly message: string;
  readonly fields?: Fields;
}

/** Returns null for a text that is no JSON object. */
export function parseObject(text: string): Fields | null {
  try {
    return text.startsWith('{') ? JSON.parse(text) : null;
  } catch {
    return null;
  }
}

/** Returns null for the metrics, which have their own stream. */
export function parseAgentLine({ text }: RawLine): LogLine | null {
  const { time, level, event, ...fields } = parseObject(text) ?? {};
  if (typeof event !== 'string' || event === 'metrics') return null;
  return {
    atMs: Date.parse(String(time)),
    level: levels.find((one) => one === level) ?? 'info',
    message: event,
    fields,
  };
}

/** Returns null for all but warnings and errors. A text of no known format can be the rest of a long request. */
export function parseEtcdLine(raw: RawLine): LogLine | null {
  const { text, level } = raw;
  // Under systemd, etcd before 3.4 passes the level to the journal, and writes no prefix (capnslog: init.go).
  const line =
    level === undefined ? (parseZapLine(text) ?? parseTextLine(text)) : { atMs: Number.NaN, level, message: text };
  return line === null || line.level === 'info' ? null : { ...line, atMs: raw.atMs ?? line.atMs };
}

/** From 3.4 on. */
function parseZapLine(text: string): LogLine | null {
  const parsed = /^\{"level":"(?!info|debug)/.test(text) ? parseObject(text) : null;
  if (parsed === null) return null;
  const { level, ts, msg, caller: _, stacktrace: __, ...fields } = parsed;
  return { atMs: Date.parse(String(ts)), level: level === 'warn' ? 'warn' : 'error', message: String(msg), fields };
}

/** `TIME W | TEXT` from 2.2 on, `WARNING: TIME TEXT` of gRPC, and `TIME TEXT` before 2.2. */
const textForm = /^(?:([A-Z])[A-Z]+: )?(\d{4}[-/]\d\d[-/]\d\d [\d:.]+) (?:([A-Z]) \| )?(.*)/s;
const ofGo =
  /^(panic: |fatal error: |runtime: |unexpected fault address|flag provided but not defined|invalid .* for )/;

function parseTextLine(text: string): LogLine | null {
  if (ofGo.test(text)) return { atMs: Number.NaN, level: 'error', message: text };
  const [, ofGrpc, time, ofEtcd, message = ''] = textForm.exec(text) ?? [];
  const letter = ofGrpc ?? ofEtcd ?? (/error|fail|cannot|could ?n.t|unable/i.test(message) ? 'W' : 'I');
  if (time === undefined || !'WECF'.includes(letter)) return null;
  return { atMs: Date.parse(time), level: letter === 'W' ? 'warn' : 'error', message };
}

/**
 * etcd's warnings print the values of v2 (etcdserver/apply_v2.go) and the tokens of users (raft_internal_stringer.go;
 * auth/store.go of 3.4). The rest of the line goes too, since a value can imitate its end.
 */
const secretText =
  /(\bval(?:ue)?\\*"?:|password\\*"?:|token\\*"?:|token(?= \w+\.\d))[^\n]*?( took too long \([\w.µ]+\) to execute)?(?=\n|$)/gi;
const secretField = /^value$|(password|secret|token)$/i;

export function redact(text: string): string {
  return text.replace(secretText, '$1 (redacted)$2');
}

/** Characters of one text, and of the fields of an event. */
const longestText = 2_000;
const longestFields = 6_000;

/** Returns the text of an event. CloudWatch only extracts metrics from `_aws` at the top, where no line has a field. */
export function formatLogEvent(source: string, { level, message, fields = {} }: LogLine): string {
  const safe = (name: string, value: unknown) => {
    if (typeof value !== 'string') return value;
    if (secretField.test(name)) return '(redacted)';
    return value.length > longestText ? `${redact(value.slice(0, longestText))} (cut)` : redact(value);
  };
  const all = JSON.stringify(fields, safe);
  const kept = all.length > longestFields ? JSON.stringify({ cut: all.slice(0, longestText) }) : all;
  return `{"source":"${source}","level":"${level}","message":${JSON.stringify(safe('', message))},"fields":${kept}}`;
}

export const programmingErrorEvent = 'programming error';

/** Returns the stack in a line that reports a programming error; null for any other line. */
export function parseLoggedStack(line: string): string | null {
  const { event, stack } = (line.includes(programmingErrorEvent) && parseObject(line)) || {};
  return event === programmingErrorEvent ? String(stack) : null;
}
