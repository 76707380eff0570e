/** Evaluates the intrinsic functions of CloudFormation that the app's templates use. Rejects others by name. Pure. */
import type { Template } from './assembly.ts';

export interface Scope {
  readonly pseudo: Readonly<Record<string, string>>;
  readonly parameters: Readonly<Record<string, string>>;
  readonly zones: readonly string[];
  /** Returns the value of `Ref` for a resource. */
  reference(logicalId: string): string;
  /**
   * Returns the value of an export, or of this stack's output, in the same region.
   * @throws Error if it is missing
   */
  imported(name: string, stack?: string): string;
  /** Returns the value of `Fn::GetAtt`. Throws an error if the resource has no such attribute. */
  attribute(logicalId: string, name: string): unknown;
}

/** Returns a property's value with all functions evaluated. */
export function evaluate(value: unknown, scope: Scope): unknown {
  if (Array.isArray(value)) return value.map((entry) => evaluate(entry, scope));
  if (typeof value !== 'object' || value === null) return value;
  const call = callOf(value);
  if (call === null) return Object.fromEntries(Object.entries(value).map(([key, one]) => [key, evaluate(one, scope)]));
  const evaluator = functions[call.name];
  if (evaluator === undefined) throw new Error(`the local AWS does not support ${call.name}`);
  return evaluator(call.argument, scope);
}

function callOf(value: object): { name: string; argument: unknown } | null {
  const entries = Object.entries(value);
  const [only] = entries;
  if (only === undefined || entries.length !== 1) return null;
  const [name, argument] = only;
  return name === 'Ref' || name.startsWith('Fn::') ? { name, argument } : null;
}

type Evaluator = (argument: unknown, scope: Scope) => unknown;

const functions: Readonly<Record<string, Evaluator>> = {
  Ref: (argument, scope) => reference(String(argument), scope),
  'Fn::GetAtt': (argument, scope) => {
    const [logicalId, name] = Array.isArray(argument) ? argument.map(String) : splitOnce(String(argument));
    return scope.attribute(logicalId ?? '', name ?? '');
  },
  'Fn::Join': (argument, scope) => {
    const [separator, parts] = argument as [string, unknown];
    return (evaluate(parts, scope) as unknown[]).map(String).join(separator);
  },
  'Fn::Split': (argument, scope) => {
    const [separator, text] = argument as [string, unknown];
    return String(evaluate(text, scope)).split(separator);
  },
  'Fn::Select': (argument, scope) => {
    const [index, list] = evaluate(argument, scope) as [unknown, unknown[]];
    if (list[Number(index)] === undefined)
      throw new Error(`Fn::Select has no entry ${index} in a list of ${list.length}`);
    return list[Number(index)];
  },
  'Fn::Sub': (argument, scope) => substitute(argument, scope),
  'Fn::ImportValue': (argument, scope) => scope.imported(String(evaluate(argument, scope))),
  'Fn::GetStackOutput': (argument, scope) => {
    const { StackName, OutputName } = argument as Record<'StackName' | 'OutputName', string>;
    return scope.imported(OutputName, StackName);
  },
  'Fn::GetAZs': (_argument, scope) => scope.zones,
  'Fn::Base64': (argument, scope) => Buffer.from(String(evaluate(argument, scope)), 'utf8').toString('base64'),
};

function reference(name: string, scope: Scope): unknown {
  return scope.pseudo[name] ?? scope.parameters[name] ?? scope.reference(name);
}

function substitute(argument: unknown, scope: Scope): string {
  const [text, own] = (Array.isArray(argument) ? argument : [argument, {}]) as [string, Record<string, unknown>];
  return text.replace(/\$\{([^!}][^}]*)\}/g, (_whole, name: string) => {
    if (Object.hasOwn(own, name)) return String(evaluate(own[name], scope));
    if (!name.includes('.')) return String(reference(name, scope));
    const [logicalId, attribute] = splitOnce(name);
    return String(scope.attribute(logicalId, attribute));
  });
}

function splitOnce(text: string): [string, string] {
  const dot = text.indexOf('.');
  return [text.slice(0, dot), text.slice(dot + 1)];
}

/** Returns the resources that a value refers to. */
export function referencesIn(value: unknown, template: Template): Set<string> {
  const found = new Set<string>();
  collect(value, found);
  return new Set([...found].filter((name) => Object.hasOwn(template.Resources, name)));
}

function collect(value: unknown, found: Set<string>): void {
  if (typeof value !== 'object' || value === null) return;
  const call = Array.isArray(value) ? null : callOf(value);
  if (call?.name === 'Ref') found.add(String(call.argument));
  if (call?.name === 'Fn::GetAtt') {
    found.add(Array.isArray(call.argument) ? String(call.argument[0]) : splitOnce(String(call.argument))[0]);
  }
  if (call?.name === 'Fn::Sub') {
    const text = String(Array.isArray(call.argument) ? call.argument[0] : call.argument);
    for (const match of text.matchAll(/\$\{([^!}.]+)/g)) found.add(match[1] ?? '');
  }
  for (const entry of Object.values(value)) collect(entry, found);
}
