/** The object `jest`: mock functions, fake timers and mocked modules (jestjs.io/docs/jest-object). */
import { getCallSites } from 'node:util';
import { ModernFakeTimers } from '@jest/fake-timers';
import type { jest } from '@jest/globals';
import type { Config } from '@jest/types';
import { ModuleMocker } from 'jest-mock';
import { mockModule, resetModules } from './modules.ts';

const mockerMethods = [
  'clearAllMocks',
  'fn',
  'isMockFunction',
  'mocked',
  'replaceProperty',
  'resetAllMocks',
  'restoreAllMocks',
  'spyOn',
] as const;
const timerMethods = [
  'advanceTimersByTime',
  'advanceTimersByTimeAsync',
  'advanceTimersToNextTimer',
  'advanceTimersToNextTimerAsync',
  'clearAllTimers',
  'getTimerCount',
  'now',
  'runAllTimers',
  'runAllTimersAsync',
  'runOnlyPendingTimers',
  'runOnlyPendingTimersAsync',
  'setSystemTime',
  'useFakeTimers',
  'useRealTimers',
] as const;

export type JestObject = Pick<
  typeof jest,
  | (typeof mockerMethods)[number]
  | (typeof timerMethods)[number]
  | 'getRealSystemTime'
  | 'resetModules'
  | 'unstable_mockModule'
>;

/**
 * Given `globalThis` itself, the fake timers would also replace the functions of `node:timers`, which they leave real in
 * jest's sandbox. `syncBuiltinESMExports` would then keep those fakes in the imports of later tests.
 */
const globalsOnly = new Proxy(globalThis, {
  get: (target, key) => Reflect.get(target, key),
  set: (target, key, value) => Reflect.set(target, key, value),
});

const mockInstead = 'call jest.unstable_mockModule or mockFunctionsOf, and then import the module with await import()';

/** The methods of jest's own runtime that this one lacks, and what to do instead. */
const missingMethods = {
  mock: mockInstead,
  doMock: mockInstead,
  unmock: 'let the file end, which removes its mocks',
  requireActual: 'import the module before you mock it',
  isolateModules: 'call jest.resetModules, and then import the module with await import()',
  isolateModulesAsync: 'call jest.resetModules, and then import the module with await import()',
  setTimeout: 'give the timeout as the last argument of the test or hook',
  retryTimes: 'find out why the test fails only sometimes',
};

function refuseMethod(name: string, instead: string): never {
  throw new Error(`jest.${name} is not available here, since Node loads the tests. Instead, ${instead}`);
}

export function createJestObject(config: Config.ProjectConfig): JestObject {
  const mocker = new ModuleMocker(globalThis);
  const timers = new ModernFakeTimers({ config, global: globalsOnly });
  return {
    ...Object.fromEntries(
      Object.entries(missingMethods).map(([name, instead]) => [name, () => refuseMethod(name, instead)]),
    ),
    ...Object.fromEntries(mockerMethods.map((name) => [name, mocker[name].bind(mocker)])),
    ...Object.fromEntries(timerMethods.map((name) => [name, timers[name].bind(timers)])),
    // jest's own calls the `Date` outside its sandbox, which here is the fake one.
    getRealSystemTime: Date.now,
    resetModules,
    /** @param path from the calling file */
    unstable_mockModule(path: string, makeExports: () => object): void {
      const callerUrl = getCallSites()[1]?.scriptName;
      mockModule(new URL(path, callerUrl).href, makeExports());
    },
  } as JestObject;
}
