/** Parses the XML of requests with sax, which is independent of the SDK that wrote it. */
import sax from 'sax';

/** Text, or child elements by name, in document order. */
export type XmlValue = string | XmlElement;
export interface XmlElement {
  readonly [name: string]: readonly XmlValue[];
}

interface Open {
  readonly name: string;
  readonly children: Record<string, XmlValue[]>;
  text: string;
}

/** Returns the content of the root element. Throws an error if the text is not XML. */
export function parseXml(text: string): XmlValue {
  const parser = sax.parser(true);
  const open: Open[] = [{ name: '', children: {}, text: '' }];
  parser.onopentag = ({ name }) => void open.push({ name, children: {}, text: '' });
  parser.ontext = (piece) => {
    const top = open.at(-1);
    if (top !== undefined) top.text += piece;
  };
  parser.onclosetag = () => {
    const closed = open.pop();
    const parent = open.at(-1);
    if (closed === undefined || parent === undefined) return;
    const value = Object.keys(closed.children).length > 0 ? closed.children : closed.text;
    parent.children[closed.name] = [...(parent.children[closed.name] ?? []), value];
  };
  parser.onerror = (error) => {
    throw error;
  };
  parser.write(text).close();
  const [root] = Object.values(open[0]?.children ?? {});
  return root?.[0] ?? '';
}

/** Returns all elements at a path of names: `all(answer, 'reservationSet', 'item')`. */
export function all(value: XmlValue | undefined, ...path: readonly string[]): readonly XmlValue[] {
  let found: readonly XmlValue[] = value === undefined ? [] : [value];
  for (const name of path) found = found.flatMap((one) => (typeof one === 'string' ? [] : (one[name] ?? [])));
  return found;
}

/** Returns the text at a path; empty if there is none. */
export function textAt(value: XmlValue | undefined, ...path: readonly string[]): string {
  const [first] = all(value, ...path);
  return typeof first === 'string' ? first : '';
}
