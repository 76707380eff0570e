import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from '@jest/globals';

const project = join(import.meta.dirname, '..');
const textOf = (file: string) => readFileSync(join(project, file), 'utf8');

interface Locked {
  readonly version?: string;
  readonly integrity?: string;
  readonly resolved?: string;
  readonly inBundle?: boolean;
  readonly license?: string;
  readonly dev?: boolean;
  readonly link?: boolean;
  readonly hasInstallScript?: boolean;
}
const { packages } = JSON.parse(textOf('package-lock.json')) as { packages: Record<string, Locked> };
const installed = Object.entries(packages).filter(([path, { link }]) => path.startsWith('node_modules/') && !link);

describe('the lockfile', () => {
  test('has an exact version and a SHA-512 for every package, except for bundled ones', () => {
    for (const [path, { version, integrity, inBundle }] of installed) {
      expect([path, version]).toEqual([path, expect.stringMatching(/^\d+\.\d+\.\d+(-[\w.]+)?(\+[\w.]+)?$/)]);
      if (inBundle !== true) expect([path, integrity]).toEqual([path, expect.stringMatching(/^sha512-/)]);
    }
  });

  test('only uses packages from a registry', () => {
    const elsewhere = installed.filter(([, { resolved }]) => resolved !== undefined && !/^https:\/\//.test(resolved));
    expect(elsewhere.map(([path]) => path)).toEqual([]);
  });
});

describe('the deployed packages', () => {
  test('have the same version wherever the root names them too', () => {
    const root = JSON.parse(textOf('package.json'));
    const named: Record<string, string> = { ...root.dependencies, ...root.devDependencies };
    const { dependencies: deployed } = JSON.parse(textOf('infra/package/deployed/package.json'));
    const shared = Object.entries(named).filter(([name]) => name in deployed);
    expect(shared.length).toBeGreaterThan(1);
    expect(deployed).toMatchObject(Object.fromEntries(shared));
  });

  test('have licences that permit use, changes and redistribution without publishing our source', () => {
    const allowed = /^(0BSD|Apache-2\.0|BlueOak-1\.0\.0|BSD-2-Clause|BSD-3-Clause|CC0-1\.0|ISC|MIT|Unlicense)$/;
    const others = installed.filter(([, { dev, license = '' }]) => dev !== true && !allowed.test(license));
    expect(others.map(([path, { license }]) => `${path}: ${license}`)).toEqual([]);
  });
});

describe('install scripts', () => {
  test('of packages do not run', () => {
    const { allowScripts } = JSON.parse(textOf('package.json')) as { allowScripts: Record<string, boolean> };
    const names = installed
      .filter(([, one]) => one.hasInstallScript)
      .map(([path]) => path.split('node_modules/').at(-1));
    expect(names.filter((name = '') => allowScripts[name] !== false)).toEqual([]);
  });

  test('are not needed by any script of this project', () => {
    const { scripts } = JSON.parse(textOf('package.json')) as { scripts: Record<string, string> };
    expect(
      Object.keys(scripts).filter((name) => /^(pre|post)/.test(name) && scripts[name.replace(/^(pre|post)/, '')]),
    ).toEqual([]);
  });
});
