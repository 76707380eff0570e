import type { Config } from 'jest';
import './infra/package/requireLinux.mjs';

/** Ends only a test that hangs: nothing may fail because the machine is busy. */
const timeoutMs = 1_800_000;

/** docs/internals/testing.md says how these parts differ from jest's defaults, and why. */
export const forEachProject = {
  // With the sources, jest can find the tests that a change concerns.
  roots: ['agent', 'tasks', 'workflows', 'infra', 'test'],
  // Node runs the TypeScript itself, as it does for `npm start`.
  transform: {},
  runtime: '<rootDir>/test/jest/runtime.ts',
  testEnvironment: '<rootDir>/test/jest/environment.ts',
  setupFilesAfterEnv: ['<rootDir>/test/jest/setup.ts'],
  clearMocks: true,
  // Streams and sockets of Node need these.
  fakeTimers: { doNotFake: ['nextTick', 'queueMicrotask'] },
  coveragePathIgnorePatterns: ['/node_modules/', '<rootDir>/test/', '<rootDir>/.cache/'],
} satisfies Config;

/** `conformance` compares the model with real etcd. */
const simulated = '<rootDir>/test/simulation/(?!etcd/conformance/)';
/** Such as `rotate.slow.test.ts`: see test/suites.ts. */
const withKind = String.raw`\.\w+\.test\.ts$`;

const config: Config = {
  // Unless files or projects are named, test/jest/sequencer.ts runs only the first.
  projects: [
    // Needs only Node.
    {
      ...forEachProject,
      displayName: 'unit',
      testMatch: ['<rootDir>/test/**/*.test.ts'],
      testPathIgnorePatterns: [simulated, withKind],
    },
    // Needs only CPU: the product runs in simulated time, with a model of etcd.
    {
      ...forEachProject,
      displayName: 'simulation',
      testMatch: ['<rootDir>/test/simulation/**/*.test.ts'],
      testPathIgnorePatterns: ['<rootDir>/test/simulation/etcd/conformance/'],
    },
    // Needs other programs, and real time: etcd, agents, the CDK, a browser or applications.
    {
      ...forEachProject,
      displayName: 'system',
      testMatch: ['<rootDir>/test/**/*.*.test.ts'],
      testPathIgnorePatterns: [simulated],
    },
  ],
  testTimeout: timeoutMs,
  testSequencer: '<rootDir>/test/jest/sequencer.ts',
  reporters: ['default', '<rootDir>/test/jest/failureReporter.ts'],
  coverageProvider: 'v8',
  coverageDirectory: 'test-output/coverage',
  // With a limit, even a single file runs in a worker, so that no test changes jest's own process.
  workerIdleMemoryLimit: '1GB',
  // In ms. With the default of 500, jest reports a leak if a large worker is only slow to end on a busy machine.
  workerGracefulExitTimeout: 5_000,
  // Concurrent tests mostly wait for etcd.
  maxConcurrency: 10,
  watchman: false,
};

export default config;
