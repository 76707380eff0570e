/** Parses policy documents. Rejects elements that the local AWS does not evaluate as AWS does. Pure. */
import { type Condition, isKnownOperator } from './conditions.ts';
import { isResourcePattern } from './patterns.ts';

export interface Statement {
  readonly actions: readonly string[];
  readonly resources: readonly string[];
  readonly conditions: readonly Condition[];
}

const known = ['Sid', 'Effect', 'Action', 'Resource', 'Condition'];

/** Returns the statements of an identity-based policy. Throws TypeError with the unsupported element. */
export function statementsIn(document: unknown): readonly Statement[] {
  const { Statement: statements = [] } = record(document, 'PolicyDocument');
  return [statements].flat().map((statement, index) => statementFrom(statement, `Statement[${index}]`));
}

function statementFrom(value: unknown, where: string): Statement {
  const statement = record(value, where);
  const unsupported = Object.keys(statement).find((name) => !known.includes(name));
  if (unsupported !== undefined)
    throw new TypeError(`${where}.${unsupported} is not supported by the local AWS; allowed: ${known.join(', ')}`);
  if (statement.Effect !== 'Allow')
    throw new TypeError(`${where}.Effect is ${statement.Effect}; the local AWS only supports Allow`);
  const actions = texts(statement.Action, `${where}.Action`);
  const resources = texts(statement.Resource, `${where}.Resource`);
  const bad = resources.find((resource) => !isResourcePattern(resource));
  if (bad !== undefined) throw new TypeError(`${where}.Resource is '${bad}'; allowed: *, ARNs with six parts`);
  return { actions, resources, conditions: conditionsIn(statement.Condition, where) };
}

function conditionsIn(value: unknown, where: string): readonly Condition[] {
  if (value === undefined) return [];
  return Object.entries(record(value, `${where}.Condition`)).flatMap(([operator, keys]) => {
    if (!isKnownOperator(operator))
      throw new TypeError(`${where}.Condition: the local AWS does not support the operator ${operator}`);
    return Object.entries(record(keys, `${where}.Condition.${operator}`)).map(([key, values]) => ({
      operator,
      key,
      values: texts(values, `${where}.Condition.${operator}.${key}`),
    }));
  });
}

/** Accepts one string or several. */
function texts(value: unknown, where: string): readonly string[] {
  const list = [value].flat().map((one) => (typeof one === 'boolean' ? String(one) : one));
  if (list.length === 0 || !list.every((one) => typeof one === 'string'))
    throw new TypeError(`${where} must be a string or a list of strings`);
  const variable = list.find((one) => one.includes('${'));
  if (variable !== undefined)
    throw new TypeError(`${where}: the local AWS does not support the policy variable in '${variable}'`);
  return list;
}

function record(value: unknown, where: string): Readonly<Record<string, unknown>> {
  if (typeof value !== 'object' || value === null || Array.isArray(value))
    throw new TypeError(`${where} must be an object`);
  return value as Record<string, unknown>;
}
