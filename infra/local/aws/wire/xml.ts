/** Reads and writes XML with the SDK's schemas. */
import { escapeMarkup } from '../../../cli/shared/text.ts';
import { all, parseXml, type XmlValue } from './parseXml.ts';
import { typed } from './query.ts';
import type { Shape } from './schemas.ts';
import { AwsError } from './service.ts';

/** Reads the body of a request. Throws AwsError `InvalidInput` if it is not XML. */
export function fromXml(shape: Shape, body: string): unknown {
  try {
    return readElement(shape, parseXml(body));
  } catch (error) {
    throw new AwsError('InvalidInput', `Invalid XML ; ${(error as Error).message.split('\n')[0]}`);
  }
}

function readElement(shape: Shape, value: XmlValue): unknown {
  if (!shape.isStructSchema()) return typed(shape, typeof value === 'string' ? value : '');
  const entries = Object.entries(shape.getMemberSchemas()).map(([name, member]) => {
    const [first] = all(value, String(member.getMergedTraits().xmlName ?? name));
    if (first === undefined) return [name, undefined];
    if (!member.isListSchema()) return [name, readElement(member, first)];
    const item = member.getValueSchema();
    const itemName = String(item.getMergedTraits().xmlName ?? 'member');
    return [name, all(first, itemName).map((one) => readElement(item, one))];
  });
  return Object.fromEntries(entries.filter(([, entry]) => entry !== undefined));
}

/** Returns a whole response. */
export function document(root: string, namespace: string, content: string): string {
  return `<?xml version="1.0" encoding="UTF-8"?><${root} xmlns="${namespace}">${content}</${root}>`;
}

/** Returns the elements of a structure's members, without a surrounding element. */
export function toXml(shape: Shape, value: unknown): string {
  if (value === undefined || value === null) return '';
  const source = value as Record<string, unknown>;
  return Object.entries(shape.getMemberSchemas())
    .map(([name, member]) => element(String(member.getMergedTraits().xmlName ?? name), member, source[name]))
    .join('');
}

function element(name: string, shape: Shape, value: unknown): string {
  if (value === undefined || value === null) return '';
  if (shape.isListSchema()) {
    const item = shape.getValueSchema();
    const flat = shape.getMergedTraits().xmlFlattened;
    const itemName = flat ? name : String(item.getMergedTraits().xmlName ?? 'member');
    const items = (value as unknown[]).map((entry) => element(itemName, item, entry)).join('');
    return flat ? items : `<${name}>${items}</${name}>`;
  }
  if (shape.isStructSchema()) return `<${name}>${toXml(shape, value)}</${name}>`;
  return `<${name}>${text(value)}</${name}>`;
}

function text(value: unknown): string {
  if (value instanceof Date) return value.toISOString();
  if (value instanceof Uint8Array) return Buffer.from(value).toString('base64');
  return escapeMarkup(String(value));
}
