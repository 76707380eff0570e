/** Finds the small faults that a file can have, and puts them into its text, each behind a switch. Pure. */
import { parseAst } from 'vitest/node';
import { type Operator, swapped } from './switches.ts';

export interface Fault {
  readonly file: string;
  readonly line: number;
  /** The change, for people. */
  readonly what: string;
  /** Range of the changed code. */
  readonly start: number;
  readonly end: number;
  /** Text before and after that code. `ID` stands for the number of the fault. */
  readonly around: readonly [string, string];
  /** Replaces a part of the code that belongs to no other fault. */
  readonly inside?: { readonly start: number; readonly end: number; readonly text: string };
}

// biome-ignore lint/suspicious/noExplicitAny: the nodes of ESTree are too many to list
type Node = any;

const methods = new Map(Object.entries({ min: 'max', max: 'min', some: 'every', every: 'some' }));

/** Returns outer faults before those inside them. Types, texts for people and logs get none. */
export function faultsIn(file: string, source: string): readonly Fault[] {
  const faults: Fault[] = [];
  const textOf = ({ start, end }: Node) => source.slice(start, end).replace(/\s+/g, ' ').slice(0, 90);
  function add(node: Node, what: string, around: Fault['around'], inside?: Fault['inside']): void {
    const { start, end } = node;
    const line = source.slice(0, start).split('\n').length;
    faults.push({ file, line, what: `${textOf(node)}  =>  ${what}`, start, end, around, ...(inside && { inside }) });
  }
  const force = (node: Node, value: boolean) =>
    add(node, `${value}`, [`faults.${value ? 'always' : 'never'}(ID, `, ')']);

  function visit(node: Node, parent: Node, key: string): void {
    const { type, operator, value, left, right, property } = node;
    if (/^(TS(?!As|Satisfies|NonNull)|Import|TemplateLiteral)/.test(type) || key === 'key') return;
    if (type === 'CallExpression' && /^(\w+\.)?log$/.test(textOf(node.callee))) return;
    const isCondition = key === 'test' && ['IfStatement', 'ConditionalExpression'].includes(parent.type);
    if (isCondition && type !== 'LogicalExpression') for (const forced of [false, true]) force(node, forced);
    const isOperand = parent?.type === 'LogicalExpression' && parent.operator !== '??' && operator !== parent.operator;
    // An object is true already, as in `...(has && { field })`.
    if (isOperand && !(parent.operator === '&&' && /^(Object|Array)Expression$/.test(type)))
      force(node, parent.operator === '&&');
    if (type === 'Literal' && typeof value === 'boolean') force(node, !value);
    if (type === 'Literal' && typeof value === 'number') {
      const changed = value >= 1_000 && value % 1_000 === 0 ? value / 1_000 : value + 1;
      add(node, `${changed}`, [`faults.other(ID, ${changed}, `, ')']);
    }
    if (type === 'BinaryExpression' && operator in swapped) {
      const start = source.indexOf(operator, left.end);
      const inside = { start, end: start + operator.length, text: `, '${operator}',` };
      if (start < right.start) add(node, swapped[operator as Operator], ['faults.operate(ID, ', ')'], inside);
    }
    if (type === 'MemberExpression' && key === 'callee' && !node.optional && methods.has(property.name)) {
      const text = `[faults.other(ID, '${methods.get(property.name)}', '${property.name}')]`;
      add(node, `${methods.get(property.name)}`, ['', ''], { start: property.start - 1, end: property.end, text });
    }
    if (type === 'ExpressionStatement' && !/^(super|(\w+\.)?log)\(/.test(textOf(node)))
      add(node, 'omitted', ['{ if (!faults.isOn(ID)) ', ' }']);
    for (const [name, child] of Object.entries(node))
      for (const one of [child].flat() as Node[]) if (typeof one?.type === 'string') visit(one, node, name);
  }
  visit(parseAst(source, { lang: 'ts' }), null, '');
  return faults;
}

/** @param faults of this file with their numbers, in the order of `faultsIn` @param switches path of switches.ts */
export function withFaults(source: string, faults: readonly (readonly [number, Fault])[], switches: string): string {
  const edits = faults.flatMap(([id, { start, end, around, inside }], index) =>
    [
      { start, end: start, text: around[0], order: index },
      { start: end, end, text: around[1], order: -1 - index },
      ...(inside ? [{ ...inside, order: faults.length }] : []),
    ].map((edit) => ({ ...edit, text: edit.text.replace('ID', `${id}`).replace('faults.', 'faultSwitches.') })),
  );
  let changed = source;
  for (const { start, end, text } of edits.sort((a, b) => b.start - a.start || b.order - a.order))
    changed = changed.slice(0, start) + text + changed.slice(end);
  return `${changed}import * as faultSwitches from ${JSON.stringify(switches)};\n`;
}
