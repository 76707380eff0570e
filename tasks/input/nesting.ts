/** The limit on the nesting of inputs. Pure. */
import { Fault } from '#model/reports/faults.ts';

/**
 * Levels of lists and objects, including the outermost one. The limit is our own: the service quotas of Step Functions
 * limit only an input's size. `structuredClone`, `String` and `JSON.stringify` overflow the stack at some thousand.
 */
export const mostLevels = 32;

/** The data of a state can hold an input some levels down. An input that has passed its check must not fail later. */
export const mostLevelsInState = 2 * mostLevels;

/** Continues a sentence that starts with the name of the value. */
export const tooDeep = `is nested too deeply; allowed: at most ${mostLevels} levels of lists and objects`;

/** Returns whether the value is an object of no class. Jest gives each test its own `Object`, so the name is compared. */
export function isPlainObject(value: unknown): value is Readonly<Record<string, unknown>> {
  if (typeof value !== 'object' || value === null) return false;
  return (Object.getPrototypeOf(value)?.constructor?.name ?? 'Object') === 'Object';
}

/** Recurses only down to the limit. `JSON.parse` does not recurse, so a text can be parsed before this check. */
export function isTooDeep(value: unknown, levelsLeft = mostLevels): boolean {
  if (!Array.isArray(value) && !isPlainObject(value)) return false;
  return levelsLeft === 0 || Object.values(value).some((inner) => isTooDeep(inner, levelsLeft - 1));
}

/** @throws Fault `InvalidInput` */
export function checkNesting(name: string, value: unknown, levels = mostLevels): void {
  if (isTooDeep(value, levels)) throw new Fault('InvalidInput', `${name} ${tooDeep}`);
}
