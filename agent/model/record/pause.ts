/** The operator's pause of the agents' own interventions. rules/interventions.ts lists what it stops. Pure. */
import { parseMilliseconds } from '../formats/durations.ts';
import { shortenText } from '../reports/shortTexts.ts';

/** Each pause ends by itself, so that a forgotten one does not leave the cluster without repairs. */
export const pauseMinutes = { usual: 60, most: 1_440 } as const;
export const longestPauseReason = 300;

export interface Pause {
  /** ISO 8601 */
  readonly at: string;
  /** ISO 8601. The same as `at` if an operator has ended the pause. */
  readonly until: string;
  readonly who: string;
  readonly reason: string;
}

export interface ScopedPause extends Pause {
  /** null: the whole cluster. */
  readonly instanceId: string | null;
}

export type PauseItemName = 'pause' | `pause#${string}`;

/**
 * Items `pause` and `pause#INSTANCE`. An operator can write them by hand, so no field has a certain type. The first
 * agent that reads such an item completes it, and writes the audit entry.
 */
export interface PauseRecord extends Partial<Record<keyof Pause, unknown>> {
  /** Only by hand: the duration from now on. 0 ends the pause. */
  readonly minutes?: unknown;
  /** The `until` of the last audit entry. It differs after a change by hand. */
  readonly auditedUntil?: unknown;
}

export interface PauseRequest extends Pick<Pause, 'who' | 'reason'> {
  /** 0 ends the pause. */
  readonly minutes: number;
}

const minuteMs = 60_000;
/** AWS rejects the requests of a machine whose clock is further off. */
const clockErrorMs = 15 * minuteMs;

export function namePauseItem(instanceId: string | null): PauseItemName {
  return instanceId === null ? 'pause' : `pause#${instanceId}`;
}

export function beginPause({ minutes, who, reason }: PauseRequest, nowMs: number): Pause {
  const forMs = Math.min(Math.max(minutes, 0), pauseMinutes.most) * minuteMs;
  const [at, until] = [new Date(nowMs).toISOString(), new Date(nowMs + Math.round(forMs)).toISOString()];
  return { at, until, who: toLine(who, 'an operator'), reason: toLine(reason, 'no reason was given') };
}

export function toPauseRecord(pause: Pause): PauseRecord {
  return { ...pause, auditedUntil: pause.until };
}

/** Returns whether an operator has written or changed the item by hand, and no agent has completed it yet. */
export function isWrittenByHand({ at, until, minutes, auditedUntil }: PauseRecord, nowMs: number): boolean {
  const [atMs, untilMs] = [parseTime(at), parseTime(until)];
  const isInBounds = untilMs - atMs <= pauseMinutes.most * minuteMs && atMs <= nowMs + clockErrorMs;
  return minutes !== undefined || until !== auditedUntil || !isInBounds;
}

/** Returns the pause of an item. One that was written by hand begins now, and lasts an hour unless it has a valid end. */
export function toPause(item: PauseRecord, nowMs: number): Pause {
  const texts = { who: String(item.who ?? ''), reason: String(item.reason ?? '') };
  if (!isWrittenByHand(item, nowMs))
    return { ...beginPause({ ...texts, minutes: 0 }, parseTime(item.at)), until: String(item.until) };
  const minutes = item.minutes === undefined ? (parseTime(item.until) - nowMs) / minuteMs : parseMinutes(item.minutes);
  return beginPause({ ...texts, minutes: Number.isNaN(minutes) ? pauseMinutes.usual : minutes }, nowMs);
}

/** Reads 90, "90" or "1h30m". Returns NaN for other values. */
export function parseMinutes(value: unknown): number {
  const text = String(value).trim();
  return /^-?\d+(\.\d+)?$/.test(text) ? Number(text) : parseMilliseconds(text) / minuteMs;
}

/** An ended pause is not in force, also if the clock of its writer was ahead. */
export function isInForce({ at, until }: Pause, nowMs: number): boolean {
  return until !== at && nowMs < Date.parse(until);
}

export function describePause({ instanceId, until, who, reason }: ScopedPause): string {
  return `${instanceId ?? 'the cluster'} is paused until ${until} by ${who}: ${reason}`;
}

/** Returns the texts of the audit entry for a pause, or for its early end. */
export function describeForAudit({ instanceId, at, until, who, reason }: ScopedPause): Record<'what' | 'why', string> {
  const scope = instanceId ?? 'the cluster';
  return {
    what: until === at ? `${who} ended the pause of ${scope}` : `${who} paused ${scope} until ${until}`,
    why: reason,
  };
}

function parseTime(value: unknown): number {
  // Date.parse also reads "2" and "until 5" as dates.
  return typeof value === 'string' && /^\d{4}-\d\d-\d\d/.test(value) ? Date.parse(value) : Number.NaN;
}

/** The text is shown on terminals, and in each agent's reply, whose size is limited. */
function toLine(text: string, ifEmpty: string): string {
  return shortenText(text.replaceAll(/\p{Cc}+/gu, ' ').trim(), 4 * longestPauseReason) || ifEmpty;
}
