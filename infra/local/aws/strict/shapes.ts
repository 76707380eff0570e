/** Compares requests and responses with their API models (Smithy specification: Constraint traits). Pure. */
import type { Member, Model, ModelShape } from './models.ts';

/**
 * Returns what the model does not allow.
 * @param input with the SDK's types, or as JSON
 */
export function inputProblems({ operations, shapes }: Model, operation: string, input: unknown): readonly string[] {
  const known = operations[operation];
  if (known === undefined) return ['the local AWS has no API model of it: see "Add an operation" in its README'];
  return known.input === undefined ? [] : findProblems(shapes, known.input, input, 'input');
}

/**
 * Returns wrong types, unknown values of enums, and missing fields. Lengths and patterns are not checked, because AWS
 * does not keep to them in responses. Neither are unknown fields, which the wire does not send.
 */
export function outputProblems({ operations, shapes }: Model, operation: string, output: unknown): readonly string[] {
  const shape = operations[operation]?.output;
  return shape === undefined ? [] : findProblems(shapes, shape, output, 'output');
}

function findProblems(
  shapes: Model['shapes'],
  root: string,
  whole: unknown,
  side: 'input' | 'output',
): readonly string[] {
  const problems: string[] = [];

  function visit({ shape: name }: Member, value: unknown, where: string): void {
    const shape = shapes[name] as ModelShape;
    const wanted = unmetType(shape, value) ?? (side === 'input' ? unmetLimit(shape, value) : null);
    if (wanted !== null) return void problems.push(`${where} is ${shown(value)}; allowed: ${wanted}`);
    const { member, key, members } = shape;
    if (member) for (const [index, item] of (value as unknown[]).entries()) visit(member, item, `${where}[${index}]`);
    if (members || key) visitFields(shape, value as object, where);
  }

  function visitFields({ key, value: mapped, members, required = [] }: ModelShape, value: object, where: string): void {
    const given = Object.entries(value).filter(([, one]) => one != null);
    for (const field of required)
      if (!given.some(([one]) => one === field)) problems.push(`${where}.${field} is missing`);
    for (const [field, one] of given) {
      const expected = mapped ?? members?.[field];
      if (key) visit(key, field, `a key of ${where}`);
      if (expected) visit(expected, one, `${where}.${field}`);
      else if (side === 'input') problems.push(`${where}.${field} is unknown`);
    }
  }

  visit({ shape: root }, whole, side);
  return problems;
}

const isRecord = (value: unknown) => typeof value === 'object' && value !== null && !Array.isArray(value);
const hasBits = (bits: number) => (value: unknown) =>
  Number.isInteger(value) && Math.abs(Number(value)) < 2 ** (bits - 1);

const types: Readonly<Record<string, readonly [wanted: string, fits: (value: unknown) => boolean]>> = {
  structure: ['an object', isRecord],
  map: ['an object', isRecord],
  list: ['a list', Array.isArray],
  string: ['a string', (value) => typeof value === 'string'],
  boolean: ['true or false', (value) => typeof value === 'boolean'],
  integer: ['an integer of 32 bits', hasBits(32)],
  long: ['an integer of 64 bits', hasBits(64)],
  float: ['a number', Number.isFinite],
  double: ['a number', Number.isFinite],
  timestamp: ['a time', (value) => Number.isFinite(value instanceof Date ? value.getTime() : value)],
  blob: ['bytes', (value) => value instanceof Uint8Array || typeof value === 'string'],
};

/** Returns the type or the enum that the value itself does not have, or null. */
function unmetType({ type, enum: values }: ModelShape, value: unknown): string | null {
  const [wanted, fits] = types[type] ?? [];
  if (!fits?.(value)) return wanted ?? type;
  return values && !values.includes(value as string) ? values.slice(0, 20).join(', ') : null;
}

/** Returns the first range, length or pattern that the value itself breaks, or null. */
function unmetLimit({ type, min, max, pattern }: ModelShape, value: unknown): string | null {
  if (min !== undefined || max !== undefined) {
    const size = sizeOf(type, value);
    const what = typeof value === 'number' ? '' : 'a length of ';
    if (size < (min ?? size)) return `${what}at least ${min}`;
    if (size > (max ?? size)) return `${what}at most ${max}`;
  }
  if (pattern && !compiled(pattern).test(value as string)) return `the pattern ${pattern}`;
  return null;
}

function sizeOf(type: string, value: unknown): number {
  if (typeof value === 'number') return value;
  if (typeof value === 'string') return type === 'blob' ? Buffer.byteLength(value, 'base64') : [...value].length;
  return value instanceof Uint8Array ? value.length : Object.keys(value as object).length;
}

const patterns = new Map<string, RegExp>();

/** Many patterns have no anchors, although they mean the whole value, such as `[^:*]*` for the name of a log stream. */
export function compiled(pattern: string): RegExp {
  return patterns.getOrInsertComputed(pattern, () => new RegExp(`^(?:${pattern})$`, 'u'));
}

function shown(value: unknown): string {
  const text = typeof value === 'number' ? String(value) : String(JSON.stringify(value));
  return text.length > 100 ? `${text.slice(0, 100)}...` : text;
}
