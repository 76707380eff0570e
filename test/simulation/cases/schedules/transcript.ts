/**
 * Turns a trace into a transcript: what each actor does, in its own order. It has no times, no number of polls, and no
 * order between actors that run at the same time. durations.ts checks the times. Pure.
 */
import type { TraceEvent } from './traceEvents.ts';
import { describeOutput, maskText } from './varyingValues.ts';

/** The events of an instance that a transcript has, with their fields. All others depend on when a duty runs. */
const instanceEvents: Readonly<Record<string, readonly string[]>> = {
  'etcd started': ['version'],
  'etcd ended: its process ended': [],
  'etcd ended: exit 1': [],
  'changing how etcd runs': ['to'],
  'peer URL changed': [],
  'v2 keys deleted': [],
  'member drained: clients use the other members': [],
  'member not drained': [],
  'drain not confirmed': [],
  'data set aside': ['why'],
  'data volume works again': [],
  'freeze ended': ['cutShort'],
  'this instance is being terminated': [],
  'lifecycle action completed': [],
  'cluster is dormant': [],
  'cluster resumed': [],
};

/** Duties repeat these entries as often as they find a difference. promises.ts and ending.ts check the names. */
const repeatedAudit = /^DNS records changed|^old DNS names changed|^key \S+ written/;
/** These entries do not wait for the lock or the turn. */
const concurrentAudit = /^issued certificates|to end its client connections/;
/** Agents write these in their turn, while an execution polls. */
const membershipAudit = /^added as a |^i-\d+ (promoted|leaves|is removed)|removed, to join again/;

/** @param hasRace whether members race, so that only the executions and the kinds of audit entries are certain */
export function transcriptOf(events: readonly TraceEvent[], hasRace = false): string {
  // After its dump of the record, a schedule only checks the archive.
  const end = events.findIndex(({ who }) => who === 'AUDIT' || who === 'RECORD');
  const played = end < 0 ? events : events.slice(0, end);
  const audit = events.filter(({ who }) => who === 'AUDIT').map(({ what }) => maskText(what));
  const isUnordered = (entry: string) => hasRace || repeatedAudit.test(entry) || concurrentAudit.test(entry);
  const kinds = new Set(audit.filter(isUnordered).map((entry) => entry.replace(/\bi-\d+/g, 'an instance')));
  const ordered = audit.filter((entry) => !isUnordered(entry));
  const sections = {
    'Faults and executions': describeExecutions(played),
    ...(!hasRace && { Leaders: describeLeaders(played), ...describeInstances(played) }),
    'Audit trail': ordered.filter((entry) => !membershipAudit.test(entry)),
    'Audit trail of the membership': ordered.filter((entry) => membershipAudit.test(entry)),
    'Audit trail, in any order and number': [...kinds].sort(),
    'At the end': describeEnd(events),
  };
  return Object.entries(sections)
    .filter(([, lines]) => lines.length > 0)
    .map(([title, lines]) => `# ${title}\n${maskText(lines.join('\n'))}\n`)
    .join('\n');
}

function describeExecutions(events: readonly TraceEvent[]): readonly string[] {
  const lines = events.flatMap(({ who, what, fields }) => {
    const input = Object.keys(fields).length > 0 ? ` ${JSON.stringify(fields)}` : '';
    if (who === 'FAULT') return `fault: ${what}`;
    if (what === 'sees SUCCEEDED') return [`operator ${what}`, ...describeOutput(fields)].join('\n    ');
    if (who === 'OPERATOR') return `operator ${what}${input}`;
    // Agents make that call, beside the execution.
    if (who === 'AWS') return what === 'CompleteLifecycleAction' ? [] : `  AWS: ${what}${input}`;
    const isCallOrFailure = what.startsWith('"') && !what.endsWith(': succeeded');
    return isCallOrFailure ? `  ${who} ${what.replace(/: called$/, '')}` : [];
  });
  return foldLoops(mergeBranches(lines), (loop) => loop.every((line) => /^ {2}\w+ "/.test(line)));
}

/** Gives a state one line for all members whose branches of a Map run at the same time. */
function mergeBranches(lines: readonly string[]): readonly string[] {
  const merged: { readonly text: string; readonly members: Set<string> }[] = [];
  for (const line of lines) {
    const [, text = line, member] = /^(.*") for (i-\d+)$/.exec(line) ?? [];
    const branches = merged.slice(merged.findLastIndex(({ members }) => members.size === 0) + 1);
    const same = branches.find((other) => other.text === text);
    if (member !== undefined && same !== undefined) same.members.add(member);
    else merged.push({ text, members: new Set(member === undefined ? [] : [member]) });
  }
  return merged.map(({ text, members }) => (members.size > 0 ? `${text} for ${[...members].sort().join(', ')}` : text));
}

/** Keeps the first round of each loop of up to three lines, if the clock decides how many rounds it has. */
function foldLoops(lines: readonly string[], followsClock: (loop: readonly string[]) => boolean): readonly string[] {
  const kept: string[] = [];
  for (const line of lines) {
    kept.push(line);
    const repeats = (size: number) => kept.slice(-size).join() === kept.slice(-2 * size, -size).join();
    kept.length -= [1, 2, 3].find((size) => repeats(size) && followsClock(kept.slice(-size))) ?? 0;
  }
  return kept;
}

function describeLeaders(events: readonly TraceEvent[]): readonly string[] {
  return events.filter(({ who, what }) => who === 'ETCD' && /^i-\d+ leads/.test(what)).map(({ what }) => what);
}

function describeInstances(events: readonly TraceEvent[]): Readonly<Record<string, readonly string[]>> {
  const recorded = events.filter(
    (event) => event.who.startsWith('i-') && (event.what in instanceEvents || isCrash(event)),
  );
  const sorted = recorded.toSorted((a, b) => a.who.localeCompare(b.who, 'en', { numeric: true }));
  const isCrashLoop = (loop: readonly string[]) => loop.some((line) => line.startsWith('etcd failed'));
  return Object.fromEntries(
    [...Map.groupBy(sorted, ({ who }) => who)].map(([who, own]) => [
      who,
      foldLoops(own.map(describeInstanceEvent), isCrashLoop),
    ]),
  );
}

/** Whether an agent has seen its etcd exit with an error. */
const isCrash = ({ what, fields }: TraceEvent) => what === 'etcd ended' && fields.how === 'exit 1';

function describeInstanceEvent(event: TraceEvent): string {
  const { what, fields } = event;
  if (isCrash(event)) return `etcd failed: ${fields.why}`;
  const values = (instanceEvents[what] ?? []).map((name) => `${name} ${JSON.stringify(fields[name])}`);
  return [what.split(':')[0], ...values].join(', ');
}

function describeEnd(events: readonly TraceEvent[]): readonly string[] {
  return events.flatMap(({ who, what }) => {
    if (who === 'END') return what;
    return what.startsWith('reports: ') ? `${who} ${what}` : [];
  });
}
