/** What the changed code calls. Each function returns the original value, unless its fault is on and changes it. */

/** Returns whether a fault is on. Only called where it would change something. Absent in child processes. */
export type IsOn = (id: number) => boolean;

export const isOn: IsOn = (id) => (globalThis as { faultIsOn?: IsOn }).faultIsOn?.(id) ?? false;

export const never = (id: number, value: unknown) => (value && isOn(id) ? false : value);
export const always = (id: number, value: unknown) => (!value && isOn(id) ? true : value);
export const other = (id: number, changed: unknown, value: unknown) => (isOn(id) ? changed : value);

const operators = {
  '<': (a: number, b: number) => a < b,
  '<=': (a: number, b: number) => a <= b,
  '>': (a: number, b: number) => a > b,
  '>=': (a: number, b: number) => a >= b,
  '+': (a: number, b: number) => a + b,
  '-': (a: number, b: number) => a - b,
};
export type Operator = keyof typeof operators;
export const swapped = { '<': '<=', '<=': '<', '>': '>=', '>=': '>', '+': '-', '-': '+' } as const;

export function operate(id: number, a: number, operator: Operator, b: number): number | boolean {
  const value = operators[operator](a, b);
  if (typeof a !== typeof b || (typeof a === 'string' && operator === '+')) return value;
  const changed = operators[swapped[operator]](a, b);
  return changed !== value && isOn(id) ? changed : value;
}
