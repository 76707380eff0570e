/** Makes a copy of the project in which no fault, problem or warning has a readable sentence. */
import { globSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { parse } from '@babel/parser';
import { copyProject } from '../../../mutation/trials.ts';

// biome-ignore lint/suspicious/noExplicitAny: the nodes have too many forms
type Node = any;

/** An object with a text and one of these fields is a finding. */
const fieldsOfFindings = ['heading', 'code', 'page', 'ways', 'member', 'kind'];

/** Returns how many places make noise. */
export function copyWithNoise(copy: string): number {
  copyProject(copy, []);
  let places = 0;
  for (const file of globSync('{agent,tasks,infra/cli/status}/**/*.ts', { cwd: copy })) {
    let source = readFileSync(join(copy, file), 'utf8');
    const { program } = parse(source, { sourceType: 'module', plugins: ['typescript'], attachComment: false });
    // A sentence that is made of others needs no second change.
    const sentences = findSentences(program).sort((a, b) => b.start - a.start);
    for (const { start, end, isShorthand } of sentences) {
      const noise = `(${source.slice(start, end)})?.replaceAll(/\\w/g, 'x')`;
      source = `${source.slice(0, start)}${isShorthand ? 'text: ' : ''}${noise}${source.slice(end)}`;
    }
    writeFileSync(join(copy, file), source);
    places += sentences.length;
  }
  return places;
}

function findSentences(node: Node): { start: number; end: number; isShorthand?: boolean }[] {
  if (node.type === 'ClassDeclaration' && node.id.name === 'Fault') return findMessageOfSuper(node);
  if (node.type !== 'ObjectExpression') return listChildren(node).flatMap(findSentences);
  const find = (names: readonly string[]) => node.properties.find(({ key }: Node) => names.includes(key?.name));
  const text = find(fieldsOfFindings) && find(['text']);
  const others = listChildren(node).filter((child) => child !== text);
  const own = text ? [{ start: text.value.start, end: text.value.end, isShorthand: text.shorthand }] : [];
  return [...own, ...others.flatMap(findSentences)];
}

function findMessageOfSuper(node: Node): Node[] {
  return node.callee?.type === 'Super' ? [node.arguments[0]] : listChildren(node).flatMap(findMessageOfSuper);
}

function listChildren(node: Node): Node[] {
  return Object.values<Node>(node)
    .flat()
    .filter((child) => typeof child?.type === 'string');
}
