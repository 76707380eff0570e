/** Finds the headings of the runbook for what an operator has typed, in lower case and with dashes. Pure. */
import { findNearest } from '../../../tasks/input/readers.ts';

/** The heading for each name: its own, or that of an alarm or an error. */
type Headings = ReadonlyMap<string, string>;

const mostSuggestions = 5;
/** Words with the same beginning count as one, such as "certificate" and "certificates". */
const stemLength = 6;

/** @param typed a name, or that of an alarm in CloudWatch such as `etcd-orders-noleader1a2b3c4d-x` */
export function findHeading(typed: string, headings: Headings): string | undefined {
  const joinWords = (name: string): string => name.toLowerCase().replaceAll(/[-_]/g, '');
  // CloudFormation's logical id may end with the CDK's hash.
  const isInCloudWatch = (name: string): boolean =>
    /^[A-Z]/.test(name) && new RegExp(`-\\w*${name}([0-9a-f]{8})?-\\w+$`, 'i').test(typed);
  const all = [...headings];
  return (all.find(([name]) => joinWords(name) === joinWords(typed)) ??
    all.find(([name]) => isInCloudWatch(name)))?.[1];
}

/** Returns the heading of a misspelled name, and those that share the most words with the text. */
export function suggestHeadings(typed: string, headings: Headings): readonly string[] {
  const stems = listStems(typed);
  const countShared = (heading: string): number => listStems(heading).filter((stem) => stems.includes(stem)).length;
  const all = [...headings.values()];
  const most = Math.max(1, ...all.map(countShared));
  const misspelled = headings.get(findNearest(typed, [...headings.keys()]) ?? '');
  const found = new Set([
    ...(misspelled === undefined ? [] : [misspelled]),
    ...all.filter((one) => countShared(one) === most),
  ]);
  return [...found].slice(0, mostSuggestions);
}

function listStems(text: string): readonly string[] {
  const words = text.split('-').filter((word) => word.length > 2 && !['and', 'not', 'the'].includes(word));
  return words.map((word) => word.slice(0, stemLength));
}
