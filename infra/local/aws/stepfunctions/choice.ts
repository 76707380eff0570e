/** Evaluates choice rules: comparisons with a constant or a path, IsPresent, And, Or and Not. */
import { runtimeError } from './errors.ts';
import { isObject, type Json, type JsonObject } from './json.ts';
import { find } from './paths.ts';

const isGreater = (value: Json, operand: Json) => Number.isFinite(value) && Number(value) > Number(operand);
const isSame = (value: Json, operand: Json) => value === operand;

/** The supported operators. A value of another type makes the comparison false. */
export const comparisons: Readonly<Record<string, (value: Json, operand: Json) => boolean>> = {
  BooleanEquals: isSame,
  // `ruleHolds` answers for a variable without a value.
  IsPresent: (_, operand) => operand === true,
  NumericEquals: isSame,
  NumericGreaterThan: isGreater,
  NumericGreaterThanPath: isGreater,
  NumericLessThanEquals: (value, operand) => Number.isFinite(value) && Number(value) <= Number(operand),
  StringEquals: isSame,
};

/** Throws StatesError States.Runtime if the variable of the rule has no value. */
export function ruleHolds(rule: JsonObject, input: Json, context: Json): boolean {
  if (Array.isArray(rule.And)) return rule.And.filter(isObject).every((each) => ruleHolds(each, input, context));
  if (Array.isArray(rule.Or)) return rule.Or.filter(isObject).some((each) => ruleHolds(each, input, context));
  if (isObject(rule.Not)) return !ruleHolds(rule.Not, input, context);
  const variable = String(rule.Variable);
  const value = find(variable, input, context);
  if (value === undefined && 'IsPresent' in rule) return rule.IsPresent === false;
  if (value === undefined) throw invalidPath(variable);
  return Object.entries(comparisons).some(([name, holds]) => {
    if (!(name in rule)) return false;
    const operand = name.endsWith('Path') ? find(String(rule[name]), input, context) : rule[name];
    if (operand === undefined) throw invalidPath(String(rule[name]));
    return holds(value, operand);
  });
}

const invalidPath = (path: string): Error =>
  runtimeError(`Invalid path '${path}': The choice state's condition path references an invalid value.`);
