import type { Config } from 'jest';

/** Ends only a test that hangs: nothing may fail because the machine is busy. */
const timeoutMs = 1_800_000;

/** docs/internals/contributing.md says how these parts differ from jest's defaults, and why. */
const config: Config = {
  roots: ['test'],
  testMatch: ['**/*.test.ts'],
  testTimeout: timeoutMs,
  // Node runs the TypeScript itself, as it does for `npm start`.
  transform: {},
  runtime: '<rootDir>/test/jest/runtime.ts',
  testEnvironment: '<rootDir>/test/jest/environment.ts',
  setupFilesAfterEnv: ['<rootDir>/test/jest/setup.ts'],
  testSequencer: '<rootDir>/test/jest/sequencer.ts',
  reporters: ['default', '<rootDir>/test/jest/failureReporter.ts'],
  clearMocks: true,
  // Streams and sockets of Node need these.
  fakeTimers: { doNotFake: ['nextTick', 'queueMicrotask'] },
  // With a limit, even a single file runs in a worker, so that no test changes jest's own process.
  workerIdleMemoryLimit: '1GB',
  // Concurrent tests mostly wait for etcd.
  maxConcurrency: 10,
  watchman: false,
};

export default config;
