/**
 * jest's `runtime`, which loads a test file and all that it imports. This one leaves that to Node. jest's own runs each
 * file in a sandbox with other classes than Node's, ignores `syncBuiltinESMExports`, and loads the CDK and the AWS SDK
 * again for each file, which doubles the time. It has the methods that jest-runner and jest-circus call.
 */
import { createRequire, enableCompileCache, flushCompileCache } from 'node:module';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { type ShouldInstrumentOptions, shouldInstrument } from '@jest/transform';
import type { Config } from '@jest/types';
import { startCounting, takeCounts } from './coverage.ts';
import { createJestObject, type JestObject } from './jestObject.ts';
import { unmockModules } from './modules.ts';

const require = createRequire(import.meta.url);
let jest: JestObject;
/** Counts the imports of test files and of the setup, which must run each time. */
let imports = 0;

export default class NodeRuntime {
  readonly #isCovered: (path: string) => boolean;
  #coverage: readonly object[] = [];

  constructor(
    config: Config.ProjectConfig,
    _environment: unknown,
    _resolver: unknown,
    _transformer: unknown,
    _cachedFiles: unknown,
    coverageOptions: ShouldInstrumentOptions,
  ) {
    this.#isCovered = (path) => path.startsWith(config.rootDir) && shouldInstrument(path, coverageOptions, config);
    // Saves two thirds of the time that a new worker needs to load the TypeScript. Cached code does not count branches.
    if (!coverageOptions.collectCoverage) enableCompileCache(join(import.meta.dirname, '../../.cache/compiled'));
    jest ??= createJestObject(config);
    Object.assign(globalThis, { jest });
  }

  /** Loads jest-circus anew, since it keeps the tests of a file in its module, and its listeners in a global. */
  requireInternalModule(path: string): unknown {
    delete require.cache[path];
    Reflect.deleteProperty(globalThis, Symbol.for('EVENT_HANDLERS'));
    return require(path);
  }

  requireModule(path: string): unknown {
    return require(path);
  }

  unstable_shouldLoadAsEsm(): boolean {
    return true;
  }

  unstable_importModule(path: string): Promise<unknown> {
    return import(`${pathToFileURL(path)}?import=${++imports}`);
  }

  clearAllMocks(): void {
    jest.clearAllMocks();
  }

  collectV8Coverage(): Promise<void> {
    return startCounting();
  }

  async stopCollectingV8Coverage(): Promise<void> {
    this.#coverage = (await takeCounts()).filter(({ url }) => this.#isCovered(url)).map((result) => ({ result }));
  }

  getAllV8CoverageInfoCopy(): readonly object[] {
    return this.#coverage;
  }

  /** The next file of this process begins without mocks. */
  teardown(): void {
    unmockModules();
    jest.restoreAllMocks();
    jest.useRealTimers();
    // Node writes the cache when it exits, but jest kills a worker that it replaces.
    flushCompileCache();
  }

  // The sandbox needs these. Here the globals are Node's, positions in files are unchanged, and nothing is instrumented.
  setGlobalsForRuntime(): void {}
  enterTestCode(): void {}
  leaveTestCode(): void {}
  getSourceMaps(): void {}
  getAllCoverageInfoCopy(): void {}
}
