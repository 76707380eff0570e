/** Reads the settings of a CDK app from its context, and refuses those in places where they would have no effect. */
import { existsSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { Fault } from '#model/reports/faults.ts';
import { isPlainObject } from '../../../tasks/input/nesting.ts';
import { findNearest } from '../../../tasks/input/readers.ts';
import { readSmallFile } from '../../package/smallFile.ts';
import { formatAsJson, formatAsOptions } from './hints.ts';
import { refuseAll } from './settingFields.ts';
import { extendPath, type SettingPath, settingNames, splitKey, wordOf } from './settingPaths.ts';
import { settingsFromContext } from './settings.ts';

type Values = Readonly<Record<string, unknown>>;

const own = 'etcd-appliance';

/**
 * Returns the settings of an app that has only the cluster, unchecked. The CDK runs an app in the folder of its
 * cdk.json, and passes only the context on.
 * @throws Fault `InvalidInput`
 */
export function settingsOfApp(context: Values, file = 'cdk.json'): Values {
  refuseAll([...findBesideContext(existsSync(file) ? readObject(file) : {}), ...findInContext(context)]);
  return settingsFromContext(context);
}

/** Returns the settings in a cdk.json, unchecked. Throws `InvalidInput`, or the error of reading the file. */
export function settingsInFile(file: string): Values {
  const content = readObject(file);
  const { app = 'infra/app.ts' } = content;
  const context = contextOf(content);
  const ofInit = join(dirname(file), 'app.mjs');
  const code = app === 'node app.mjs' && existsSync(ofInit) ? readSmallFile(ofInit) : String(app);
  // Any other app may have its own keys with the names of settings.
  const isOwnApp = /etcd-appliance\/app|infra\/app\.ts/.test(code);
  refuseAll([
    ...findBesideContext(isOwnApp ? content : { [own]: content[own] }),
    ...findInContext(isOwnApp ? context : {}),
  ]);
  return settingsFromContext(context);
}

/** Returns the whole context of a cdk.json. Throws as `settingsInFile` does. */
export function contextInFile(file: string): Values {
  return contextOf(readObject(file));
}

function contextOf({ context = {} }: Values): Values {
  if (!isPlainObject(context)) throw new Fault('InvalidInput', 'context must be an object');
  return context;
}

function readObject(file: string): Values {
  const content: unknown = JSON.parse(readSmallFile(file));
  if (!isPlainObject(content)) throw new Fault('InvalidInput', `${file} must contain an object`);
  return content;
}

function* findBesideContext({ context, tags: _, ...others }: Values): Generator<string> {
  // `tags` is also an option of the CDK.
  for (const [key, value] of Object.entries(others))
    if (value !== undefined && isForSettings(key, value))
      yield describeMisplaced(`"${key}" beside "context" in cdk.json`, key, Object(context));
}

function* findInContext(context: Values): Generator<string> {
  for (const [key, value] of Object.entries(context)) {
    const isRight = key === own || key.startsWith(`${own}.`) || key === `${own}:bundles`;
    if (!isRight && isForSettings(key, value)) yield describeMisplaced(`the context key "${key}"`, key, context);
  }
}

/** Returns whether a key is a setting, a field of one, or a near miss of `etcd-appliance`, or has that object below it. */
function isForSettings(key: string, value: unknown): boolean {
  const [first = '', ...rest] = key.replace(/^(@|context\.)/, '').split(/[:/]|\.(?!appliance)/);
  const children = isPlainObject(value) ? Object.entries(value) : [];
  const hasSettings = [...rest, ...children.map(([name]) => name)].some(settingNamed);
  return (
    settingNamed(key) !== undefined ||
    // A colon does not count here: the CDK stores its lookups under keys such as `hosted-zone:account=...`.
    settingNamed(splitKey(key)[0] ?? '') !== undefined ||
    (wordOf(first).length > 10 && findNearest(first, [own]) !== null) ||
    (/^(etcd|appliance|settings|context)/.test(wordOf(first)) && hasSettings) ||
    children.some(([name, child]) => name === own || (isPlainObject(child) && own in child))
  );
}

function settingNamed(key: string): string | undefined {
  return settingNames.find((name) => wordOf(name) === wordOf(key));
}

function describeMisplaced(what: string, key: string, context: Values): string {
  const path = findIntendedPath(key);
  const settings = settingsFromContext(context);
  return `${what} has no effect; write {"context": {"${own}": {${formatAsJson(path, settings)}}}} in cdk.json, or ${formatAsOptions(path, settings)}`;
}

/** Returns the path from the first setting that the key names, after any prefix; a placeholder if it names none. */
function findIntendedPath(key: string): SettingPath {
  const [first = '', ...fields] = splitKey(key);
  const name = settingNamed(first) ?? settingNamed(key);
  if (name !== undefined) return extendPath([name], fields);
  const [, afterPrefix] = key.split(/[.:/](.*)/);
  return afterPrefix === undefined ? ['NAME'] : findIntendedPath(afterPrefix);
}
