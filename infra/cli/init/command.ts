/** `etcd-appliance init`: writes a CDK app for people who have none. */

import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import manifest from '../../../package.json' with { type: 'json' };
import { isPackaged, packageRoot } from '../../package/packaged.ts';
import { readSmallFile } from '../../package/smallFile.ts';
import { outcomeText, paragraphs } from '../shared/form.ts';
import { type Invocation, jsonText, print, printing } from '../shared/invocation.ts';
import { commandLine, refusal, valuesOf } from '../shared/options.ts';
import { shellWords } from '../shared/text.ts';
import { appFile, ignoreFile, newCdkJson } from './files.ts';

const usage = `Usage: ${commandLine('init')} [FOLDER] [options]

Writes a CDK app to the folder, by default the current one. You only edit its cdk.json. No existing file is changed.

  --cluster NAME   name of the cluster   (etcd)
  --json           prints the written files and the next commands as JSON
  --help           prints this text
`;

export function parse(args: readonly string[]): Invocation {
  const at = args.findIndex((arg, index) => !arg.startsWith('-') && args[index - 1] !== '--cluster');
  const options = args.filter((_, index) => index !== at);
  const values = valuesOf(commandLine('init'), options, { cluster: { type: 'string' }, json: { type: 'boolean' } });
  if (values.help) return printing(usage);
  const folder = resolve(args[at] ?? '.');
  return {
    async run() {
      const { written, next } = init(folder, values.cluster ?? 'etcd');
      if (values.json) return print(jsonText({ folder, written, next }));
      const result = `Wrote ${written.join(', ')} to ${folder}.`;
      const [install = '', ...deploy] = next;
      const details = paragraphs(
        [
          'First install the packages:',
          ...(folder === process.cwd() ? [] : [`  ${shellWords(['cd', folder])}`]),
          `  ${install}`,
        ],
        ['To try the cluster on this machine, without an AWS account:', `  ${commandLine('start')}`],
        ['To deploy it to AWS, edit cdk.json, and run:', ...deploy.map((command) => `  ${command}`)],
      );
      return print(outcomeText({ details, result }));
    },
  };
}

interface Initialized {
  readonly written: readonly string[];
  /** Commands to run in the folder. */
  readonly next: readonly string[];
}

const { 'aws-cdk': command, 'aws-cdk-lib': library, constructs } = manifest.devDependencies;
const packed = `${manifest.name}-${manifest.version}.tgz`;
/** The package is in no registry, where its name could be that of another package. */
const needed = { 'aws-cdk': command, 'aws-cdk-lib': library, constructs, [manifest.name]: `file:${packed}` };

/** @throws Fault `InvalidInput` if the folder has an app, or if the name of the cluster is not allowed */
function init(folder: string, cluster: string): Initialized {
  const app = { 'cdk.json': newCdkJson(cluster), 'app.mjs': appFile };
  const has = (name: string) => existsSync(join(folder, name));
  const taken = Object.keys(app).find(has);
  if (taken !== undefined)
    throw refusal(
      `${join(folder, taken)} exists, so nothing was written. Name another folder, or add the construct EtcdCluster to that app`,
    );
  const { dependencies, devDependencies } = has('package.json') ? manifestIn(folder) : {};
  const missing = Object.entries(needed).filter(([name]) => !(name in { ...dependencies, ...devDependencies }));
  const install = has('package.json') ? missing.map(([name, version]) => ` ${name}@${version}`).join('') : '';
  mkdirSync(folder, { recursive: true });
  const packs = missing.some(([name]) => name === manifest.name) && !has(packed);
  if (packs) pack(folder);
  const all = { ...app, 'package.json': jsonText({ private: true, dependencies: needed }), '.gitignore': ignoreFile };
  const files = Object.entries(all).filter(([name]) => !has(name));
  for (const [name, text] of files) writeFileSync(join(folder, name), text, { flag: 'wx' });
  return {
    written: [...files.map(([name]) => name), ...(packs ? [packed] : [])],
    next: [`npm install${install}`, 'npx cdk bootstrap', 'npx cdk deploy --all'],
  };
}

function manifestIn(folder: string): Readonly<Record<string, object | undefined>> {
  const file = join(folder, 'package.json');
  try {
    return JSON.parse(readSmallFile(file).trim());
  } catch (error) {
    throw refusal(`${file} cannot be read (${(error as Error).message}), so nothing was written`);
  }
}

/** Writes this package to the folder. npm builds a checkout first. */
function pack(folder: string): void {
  const options = [`--ignore-scripts=${isPackaged}`, '--loglevel=error', '--no-dry-run'];
  execFileSync('npm', ['pack', packageRoot, ...options], { cwd: folder, stdio: ['ignore', 'ignore', 'inherit'] });
}
