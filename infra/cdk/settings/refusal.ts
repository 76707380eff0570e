/** Turns the issues of the settings' schema into lines with the field, the cause and the nearest right form. Pure. */
import type * as v from 'valibot';
import { findNearest, formatValue } from '../../../tasks/input/readers.ts';
import { formatAsJson } from './hints.ts';
import { extendPath, listFields, type SettingPath, settingNames, splitKey, wordOf } from './settingPaths.ts';
import { isToken } from './tokens.ts';

/** The properties of the construct that are no settings, each with the setting that serves its purpose. */
const constructProperties: Readonly<Record<string, string | null>> = {
  vpc: 'vpcId',
  vpcSubnets: 'subnetIds',
  metricsClients: 'metricsSecurityGroups',
  formerStages: null,
};

/** Why a setting cannot be a token, by the name of its field. */
const needsValue: Readonly<Record<string, string>> = {
  cluster: 'the names of stacks and buckets contain it',
  name: 'the endpoints and the permissions for DNS records contain it',
  cidr: 'the CDK divides it into subnets',
  vpcId: 'the CDK looks up the VPC. In one region, give the VPC itself as vpc',
  subnetIds: 'the CDK looks up the subnets. In one region, give the VPC itself as vpc',
  image: 'a token can only stand for the id of an AMI',
};

/** Our settings for the words of other tools, as `wordOf` returns them. */
const synonyms: readonly (readonly [words: RegExp, setting: string])[] = [
  [/^(cluster|stack)?name$/, 'cluster'],
  [/^(size|count|nodes|replicas|instances)$/, 'members'],
];

type Issue = v.BaseIssue<unknown>;

/** Returns a line for each issue, with the unknown settings first. */
export function describeIssues(issues: readonly Issue[]): readonly string[] {
  const unknown = issues.filter(isUnknownField);
  // A misspelled field is also the cause of a missing one.
  const isExplained = (issue: Issue): boolean =>
    issue.input === undefined && unknown.some((one) => parentOf(one).join() === parentOf(issue).join());
  const others = issues.filter((issue) => !isUnknownField(issue) && !isExplained(issue));
  const settings = issues[0]?.path?.[0].input;
  const line = (keys: readonly string[], problem: string): string =>
    `${['etcd-appliance', ...keys].join('.')} ${problem}`;
  return [
    ...unknown
      .flatMap(listUnknownFields)
      .map((keys) => line(keys, `is not a setting; ${alternativesTo(keys, settings)}`)),
    ...others.map((issue) => line(keysOf(issue), problemOf(issue, keysOf(issue)))),
  ];
}

/** Returns the names of the invalid settings, and of those that misspelled names probably stand for. */
export function listSuspects(issues: readonly Issue[]): readonly string[] {
  const unknown = issues.filter(isUnknownField).flatMap(listUnknownFields);
  const meant = unknown.flatMap((keys) => {
    const [typed = '', parents] = [keys.at(-1), keys.slice(0, -1)];
    return [keys[0], findNearSetting(typed, parents), constructProperties[findNearProperty(typed, parents) ?? '']];
  });
  return [...issues.map((issue) => keysOf(issue)[0]), ...meant].flatMap((path) => splitKey(path ?? '')[0] || []);
}

const isUnknownField = ({ expected }: Issue): boolean => expected === 'never';
const keysOf = ({ path }: Issue): readonly string[] => path?.map(({ key }) => String(key)) ?? [];
const parentOf = (issue: Issue): readonly string[] => keysOf(issue).slice(0, -1);

/** Returns the paths of all unknown fields of the issue's object. valibot reports only the first one. */
function listUnknownFields(issue: Issue): readonly (readonly string[])[] {
  const parent = parentOf(issue);
  const known = listFields(parent);
  const given = Object.keys(issue.path?.at(-1)?.input ?? {});
  const unknown = known.length === 0 ? [] : given.filter((key) => !known.includes(key));
  return [keysOf(issue), ...unknown.slice(1).map((key) => [...parent, key])];
}

function problemOf({ type, expected, input, message }: Issue, keys: readonly string[]): string {
  if (isToken(input)) {
    const field = keys.findLast((key) => !/^\d+$/.test(key)) ?? '';
    const why = String(input).startsWith('#')
      ? 'the length of a list decides about resources. List its elements with Fn.select'
      : (needsValue[field] ?? `it decides about the template; allowed: ${message}`);
    return `is a token, whose value is only known at deployment. The synthesis needs the value, because ${why}`;
  }
  const isBrokenJson = typeof input === 'string' && /^(\{|\[\{)/.test(input);
  const hint = isBrokenJson ? '. It is not valid JSON. In a shell, put single quotes around it' : '';
  if (type !== 'strict_object') return `is ${formatValue(input)}; allowed: ${message}${hint}`;
  return expected === 'Object' ? `must be an object of settings${hint}` : 'is missing';
}

/** Returns the setting that an unknown one probably stands for, also at another depth; otherwise the allowed ones. */
function alternativesTo(keys: readonly string[], settings: unknown): string {
  const [typed = '', parents] = [keys.at(-1), keys.slice(0, -1)];
  if (['context', 'etcd-appliance'].includes(typed)) return 'move its settings up, into the object etcd-appliance';
  const dotted = extendPath(parents, splitKey(typed));
  if (dotted.length > keys.length) return `write ${formatAsJson(dotted, parents.length === 0 ? settings : {})}`;
  const near = findNearSetting(typed, parents);
  const property = findNearProperty(typed, parents);
  if (property !== null && (near === null || property === typed)) return describeProperty(property);
  if (near === null) return `allowed: ${listFields(parents).join(', ')}`;
  const isDeeper = parents.length === 0 && near.includes('.');
  return `did you mean etcd-appliance.${near}?${isDeeper ? ` Write ${formatAsJson(near.split('.'), settings)}` : ''}`;
}

function findNearProperty(typed: string, parents: SettingPath): string | null {
  return parents.length === 0 ? findNearest(typed, Object.keys(constructProperties)) : null;
}

function describeProperty(property: string): string {
  const setting = constructProperties[property];
  const instead = setting ? `; did you mean etcd-appliance.${setting}?` : '';
  return `${property} is a property of the construct (docs/settings.md#the-construct)${instead}`;
}

/** Returns a path with dots; null if no setting is similar. */
function findNearSetting(typed: string, parents: SettingPath): string | null {
  const siblings = listFields(parents);
  const [, synonym] = synonyms.find(([words]) => words.test(wordOf(typed))) ?? [];
  if (synonym !== undefined && siblings.includes(synonym)) return [...parents, synonym].join('.');
  const paths = settingNames.flatMap((name) => [name, ...listFields([name]).map((one) => `${name}.${one}`)]);
  const isTyped = (name: string | undefined) => name !== undefined && wordOf(name) === wordOf(typed);
  const endsAsTyped = (name: string): boolean => wordOf(typed).length > 3 && wordOf(name).endsWith(wordOf(typed));
  const sibling = findNearest(typed, siblings) ?? siblings.find(endsAsTyped) ?? null;
  const elsewhere = paths.find(isTyped) ?? paths.find((path) => isTyped(path.split('.')[1]));
  if (elsewhere !== undefined && !isTyped(sibling ?? undefined)) return elsewhere;
  return sibling && [...parents, sibling].join('.');
}
