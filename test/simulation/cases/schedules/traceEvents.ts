/** Parses the trace of a schedule. Pure. */

export interface TraceEvent {
  /** Virtual time. */
  readonly seconds: number;
  /** An instance, a state machine, or a name in capitals such as `OPERATOR`. */
  readonly who: string;
  readonly what: string;
  readonly fields: Readonly<Record<string, unknown>>;
}

const instanceId = /\bi-[0-9a-f]{17}/g;

/** Returns the events from the scenario's start on, which is mostly after the bootstrap. Instances get short names. */
export function parseTrace(trace: readonly string[]): readonly TraceEvent[] {
  const instances = orderInstances(trace);
  const events = trace.map((line) => parseLine(line.replace(instanceId, (id) => `i-${instances.indexOf(id) + 1}`)));
  const start = events.findIndex(({ what }) => what === 'has a cluster');
  return events.slice(Math.max(0, start));
}

/**
 * Returns the first members by their ids, which ascend with the steady seed, and later ones as they start etcd. New
 * instances race for the turn to join, and it does not matter which one wins.
 */
function orderInstances(trace: readonly string[]): readonly string[] {
  const findIds = (text: string) =>
    trace.filter((line) => line.includes(text)).flatMap((line) => line.match(instanceId) ?? []);
  const first = findIds(' etcd starts {"state":"new"').sort();
  return [...new Set([...first, ...findIds(' etcd starts {'), ...findIds('').sort()])];
}

function parseLine(line: string): TraceEvent {
  const [, time, who = '', text = ''] = /^ *([\d.]+) +(\S+) +(.*)/s.exec(line) ?? [];
  const seconds = Number(time);
  for (const { index } of text.matchAll(/ \{/g)) {
    try {
      return { seconds, who, what: text.slice(0, index), fields: JSON.parse(text.slice(index)) };
    } catch {
      // The brace belongs to a message.
    }
  }
  return { seconds, who, what: text.trim(), fields: {} };
}
