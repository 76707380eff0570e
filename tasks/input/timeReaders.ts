/** Reads durations and times as people type them, and as AWS and date(1) print them. Pure. */
import { durationUnits, longestTimeText, parseMilliseconds } from '#model/formats/durations.ts';
import { didYouMean, reader, Wrong } from './readers.ts';

/** Returns a whole number of the unit. A value without a unit has this one. */
export function duration(least: number, most: number, unit: keyof typeof durationUnits = 's') {
  const { ms, word } = durationUnits[unit];
  return reader<number, number | string>(`a whole number from ${least} to ${most}`, (value) => {
    if (typeof value !== 'string' && typeof value !== 'number') return new Wrong();
    const hasUnit = typeof value === 'string' && !/^\d+$/.test(value);
    const amount = hasUnit ? parseMilliseconds(value) / ms : Number(value);
    if (Number.isInteger(amount) && amount >= least && amount <= most) return amount;
    if (hasUnit && !Number.isNaN(amount)) return new Wrong(`That is ${amount} ${word}.`);
    return new Wrong(`It counts ${word}, unless it has one of the units ms, s, m, h and d.`);
  });
}

/** Returns whether the value is a time such as "10m ago". */
export function isRelativeTime(value: unknown): boolean {
  return typeof value === 'string' && / ago$/i.test(value.trim());
}

export function isNow(value: unknown): boolean {
  return typeof value === 'string' && value.toLowerCase() === 'now';
}

/**
 * Returns ISO 8601 in UTC.
 * @param nowMs what "now" and "10m ago" count from. Without it, such times are refused
 */
export function time(nowMs?: number) {
  const allowed = `a time with its zone, such as "2026-12-17T14:02:10Z"${nowMs === undefined ? '' : ' or "10m ago"'}`;
  return reader<string>(allowed, (value) => readTime(isNow(value) ? '0s ago' : value, nowMs));
}

/**
 * Returns the end of an operation's time, in ISO 8601 in UTC.
 * @param nowMs without it, a time that has passed is accepted
 */
export function timeLimit(nowMs?: number) {
  return reader<string>('a future time with its zone, such as "2030-12-17T14:02:10Z"', (value) => {
    const limit = readTime(isNow(value) ? '0s ago' : value);
    if (limit instanceof Wrong || nowMs === undefined || Date.parse(limit) > nowMs) return limit;
    return new Wrong(`That time has passed: it is now ${new Date(nowMs).toISOString()}.`);
  });
}

/** For readers that accept a time among other values. */
export function readTime(value: unknown, nowMs?: number): string | Wrong {
  if (typeof value !== 'string' && typeof value !== 'number') return new Wrong();
  const text = String(value).replaceAll(/\s+/g, ' ');
  if (text.length > longestTimeText) return new Wrong();
  // Seconds or milliseconds since 1970.
  if (/^\d{10}(\d{3})?$/.test(text)) return new Wrong(didYouMean(new Date(Number(text.padEnd(13, '0'))).toISOString()));
  const isRelative = isRelativeTime(text);
  const span = text.replace(/^-| ago$/gi, '');
  const agoMs = parseMilliseconds(span);
  if (Number.isNaN(agoMs)) return readAbsoluteTime(text.toLowerCase());
  if (nowMs === undefined) return new Wrong('A relative time would be another one each time that it is read.');
  if (!isRelative || text.startsWith('-')) return new Wrong(didYouMean(`${span} ago`));
  return agoMs > nowMs ? new Wrong() : new Date(nowMs - agoMs).toISOString();
}

/** date(1) prints the year after the zone. */
const timeForm = /^(.+?)(?:t|,? )(\d\d?):(\d\d)(?::(\d\d)(?:[.,](\d+))?)?(?: ?([ap])m)? ?(.*?)( \d{4})?$/;
/** The AWS console prints "(UTC+01:00)", and Go "+0100 CET". */
const zoneForm = /^\(?(?:z|utc|gmt|(?:utc|gmt)?([+-])(\d\d?)(?::?(\d\d))?(?: [a-z]{3,5})?)\)?$/;

function readAbsoluteTime(text: string): string | Wrong {
  const [, date, hours = '', minutes, seconds = '00', fraction, half, zone = '', year = ''] = timeForm.exec(text) ?? [];
  const day = readDay(date === undefined ? text : date + year);
  if (day instanceof Wrong) return day;
  if (date === undefined) return new Wrong('It has no time of day.', didYouMean(`${day}T00:00:00Z`));
  if (half !== undefined && Number(hours) > 12) return new Wrong('With AM or PM, the hour is at most 12.');
  const hour = half === undefined ? hours : (Number(hours) % 12) + (half === 'p' ? 12 : 0);
  const local = `${day}T${twoDigits(hour)}:${minutes}:${seconds}${fraction === undefined ? '' : `.${fraction}`}`;
  if (Number.isNaN(Date.parse(`${local}Z`))) return new Wrong('This time of day does not exist.');
  const [known, sign = '+', zoneHours = 0, zoneMinutes = 0] = zoneForm.exec(zone) ?? [];
  const ms = Date.parse(`${local}${sign}${twoDigits(zoneHours)}:${twoDigits(zoneMinutes)}`);
  if (known !== undefined && !Number.isNaN(ms)) return new Date(ms).toISOString();
  // Abbreviations are ambiguous: CST and IST each name three zones.
  const cause = zone === '' ? 'It has no zone.' : 'Its zone is neither UTC nor an offset.';
  return new Wrong(cause, `Write "${local}Z" for UTC, or an offset as in "${local}+01:00".`);
}

const months = 'january february march april may june july august september october november december'.split(' ');
export const weekdays = 'sunday monday tuesday wednesday thursday friday saturday'.split(' ');

/** Returns YYYY-MM-DD. Without the name of the month, the year comes first: 01/02/2026 is ambiguous. */
function readDay(text: string): string | Wrong {
  const words = text.split(/[ ,]+/);
  const findName = (names: readonly string[]) =>
    names.findIndex((name) => words.some((word) => word.length >= 3 && name.startsWith(word)));
  const weekday = findName(weekdays);
  const numbers = [/^\d{4}$/, /^\d\d?$/].map((form) => words.find((word) => form.test(word)));
  const named = words.length === (weekday < 0 ? 3 : 4) ? `${numbers[0]}-${findName(months) + 1}-${numbers[1]}` : text;
  const [, year, month = '', day = ''] = /^(\d{4})[-/](\d\d?)[-/](\d\d?)$/.exec(named) ?? [];
  if (year === undefined || Number(month) < 1 || Number(month) > 12) return new Wrong();
  // JavaScript reads November 31 as December 1.
  const days = new Date(Date.UTC(Number(year), Number(month), 0)).getUTCDate();
  const inMonth = `${year}-${twoDigits(month)}`;
  if (Number(day) < 1 || Number(day) > days)
    return new Wrong(`This day does not exist: the month ends with ${inMonth}-${days}.`);
  const date = `${inMonth}-${twoDigits(day)}`;
  return weekday < 0 || new Date(date).getUTCDay() === weekday ? date : new Wrong(`${date} is another weekday.`);
}

function twoDigits(number: string | number): string {
  return String(number).padStart(2, '0');
}
