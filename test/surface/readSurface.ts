/** Lists what users' programs can rely on, from the code of a checkout. */
import { globSync, readFileSync } from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { join } from 'node:path';
import util, { type ParseArgsConfig } from 'node:util';

/** Returns a line for each entry, such as `option upgrade --to VALUE`. */
export async function readSurface(checkout: string): Promise<string[]> {
  const entries = [
    ...(await listSettings(checkout)),
    ...(await listConstruct(checkout)),
    ...(await listInputs(checkout)),
    ...(await listCommands(checkout)),
    ...findAll(readText(checkout, 'docs/commands.md'), /^\| (\d+) +\|/gm).map((code) => `exit ${code}`),
    ...listStackNames(checkout),
    ...(await listEvents(checkout)),
  ];
  return [...new Set(entries)].sort();
}

function readText(checkout: string, pattern: string): string {
  return globSync(pattern, { cwd: checkout })
    .map((file) => readFileSync(join(checkout, file), 'utf8'))
    .join('\n');
}

const findAll = (text: string, pattern: RegExp): string[] => [...text.matchAll(pattern)].map(([, found = '']) => found);

/** The parts of valibot's schemas that hold other schemas. */
interface Schema {
  readonly entries?: Readonly<Record<string, Schema>>;
  readonly wrapped?: Schema;
  readonly item?: Schema;
  readonly value?: Schema;
  readonly pipe?: readonly Schema[];
  readonly options?: readonly Schema[];
  readonly message?: unknown;
}

/** Returns a field, the fields in it, and the words of a choice. */
function listField(name: string, { entries = {}, wrapped, item, value, pipe, options, message }: Schema): string[] {
  const isChoice = /^("?\w+"?(, | or |$)){2,}$/.test(String(message)) && message !== 'true or false';
  const words = isChoice
    ? String(message)
        .replaceAll('"', '')
        .split(/, | or /)
    : [];
  return [
    name,
    ...words.map((word) => `${name}=${word}`),
    ...[wrapped, item, value, pipe, options].flat().flatMap((inner) => (inner ? listField(name, inner) : [])),
    ...Object.entries(entries).flatMap(([field, inner]) => listField(`${name}.${field}`, inner)),
  ];
}

async function listSettings(checkout: string): Promise<string[]> {
  const { schema } = await import(join(checkout, 'infra/cdk/settings/settingsSchema.ts'));
  return Object.entries<Schema>(schema.entries).flatMap(([name, field]) => listField(`setting ${name}`, field));
}

/** Each setting is a property too. */
async function listConstruct(checkout: string): Promise<string[]> {
  const { references } = await import(join(checkout, 'infra/cdk/settings/references.ts'));
  const source = readText(checkout, 'infra/{etcdCluster,cdk/etcdClusterProps,cdk/userGrants}.ts');
  const members = [...source.matchAll(/^export (?:class|interface) (\w+)(.*?)^\}/gms)].flatMap(([, type, body = '']) =>
    findAll(body, /^ {2}(?:readonly )?(\w+)[?:(]/gm).map((member) => `construct ${type}.${member}`),
  );
  const taken = Object.entries<object>(references).flatMap(([name, types]) =>
    ['a token', ...Object.keys(types)].map((type) => `construct EtcdClusterProps.${name} takes ${type}`),
  );
  return [...members, ...taken];
}

async function listInputs(checkout: string): Promise<string[]> {
  const { machineInputs } = await import(join(checkout, 'tasks/inputs.ts'));
  return Object.keys(machineInputs).flatMap((machine) =>
    listField(`input ${machine}`, { entries: machineInputs[machine].fields() }),
  );
}

/** These commands parse their options in another process. */
const ownParsers: Readonly<Record<string, readonly [file: string, name: string]>> = {
  start: ['infra/local/start/options.ts', 'parseStartOptions'],
  rehearse: ['infra/local/rehearse/options.ts', 'parseRehearseOptions'],
  selftest: ['infra/cli/selftest/options.ts', 'parseSelftestOptions'],
};

async function listCommands(checkout: string): Promise<string[]> {
  const { commands } = await import(join(checkout, 'infra/cli/commands.ts'));
  const { operations } = await import(join(checkout, 'infra/cli/operations/table.ts'));
  const entries: string[] = [];
  for (const name of Object.keys({ ...commands, ...operations })) {
    let help = '';
    const options = await catchOptions(async () => {
      help = await askForHelp(checkout, name);
    });
    const exitCodes = findAll(/^Exit code:.*/m.exec(help)?.[0] ?? '', /[:,;] (\d+) /g);
    entries.push(
      `command ${name}`,
      ...options.map((option) => `option ${name} ${option}`),
      ...exitCodes.map((code) => `exit ${name} ${code}`),
    );
  }
  return entries;
}

async function askForHelp(checkout: string, command: string): Promise<string> {
  const [file = 'infra/cli/commands.ts', ownParser] = ownParsers[command] ?? [];
  const loaded = await import(join(checkout, file));
  if (ownParser === undefined) return (await loaded.parseCommandLine([...command.split(' '), '--help'])).text;
  loaded[ownParser](['--help']);
  return loaded.usage;
}

/** Returns the options that the work gives to Node's parser. */
async function catchOptions(parse: () => Promise<unknown>): Promise<string[]> {
  const { parseArgs } = util;
  const found: string[] = [];
  function noteOptions(config: ParseArgsConfig): unknown {
    for (const [name, { type, short }] of Object.entries(config.options ?? {}))
      found.push(`--${name}${type === 'string' ? ' VALUE' : ''}`, ...(short ? [`-${short}`] : []));
    return parseArgs(config);
  }
  Object.assign(util, { parseArgs: noteOptions });
  syncBuiltinESMExports();
  try {
    await parse();
    return found;
  } finally {
    Object.assign(util, { parseArgs });
    syncBuiltinESMExports();
  }
}

/** The outlines are compared with the synthesized stacks elsewhere. They lack the outputs of a few settings. */
function listStackNames(checkout: string): string[] {
  const outlines = readText(checkout, 'test/infra/cdk/stacks/outlines/*.txt');
  const outputs = [
    ...findAll(outlines, /^(\w+) \{Description:.*Value:/gm),
    ...findAll(readText(checkout, 'infra/cdk/**/*.ts'), /new CfnOutput\(\w+, '(\w+)'/g),
  ];
  const parameters = findAll(outlines, /Name:\/etcd-appliance\/etcd\/outputs\/(\w+)/g);
  return [...outputs.map((name) => `output ${name}`), ...parameters.map((name) => `output ${name} in Parameter Store`)];
}

async function listEvents(checkout: string): Promise<string[]> {
  const { eventSource, eventTypes } = await import(join(checkout, 'agent/model/record/audit.ts'));
  const detail = /Detail: JSON\.stringify\((.*?)\),$/ms.exec(readText(checkout, 'tasks/events/index.ts'))?.[1] ?? '';
  return [
    `event source ${eventSource}`,
    ...Object.values(eventTypes).map((type) => `event type ${type}`),
    ...findAll(detail, /(\w+):/g).map((field) => `event field ${field}`),
  ];
}
