import { defineConfig } from 'vitest/config';

// Ends only a test that hangs: nothing may fail because the machine is busy.
const timeout = 1_800_000;
// The setup makes the local AWS strict: see infra/local/aws/README.md.
const common = { testTimeout: timeout, hookTimeout: timeout, teardownTimeout: timeout, setupFiles: 'test/setup.ts' };

const clusters = ['test/cluster/**/*.test.ts', 'test/simulation/**/*.test.ts', 'test/applications/*.test.ts'];
const background = ['test/simulation/schedules/eachState.night.test.ts'];

export default defineConfig({
  test: {
    projects: [
      // Vitest starts projects in the order of their names, so the longest files start first. This one has the lowest
      // priority, and therefore no time limit.
      { test: { name: 'background', include: background, testTimeout: 0 } },
      { test: { ...common, name: 'clusters', include: clusters, exclude: background, isolate: true } },
      // Other files share the modules that they load, which halves their CPU time.
      {
        test: {
          ...common,
          name: 'others',
          include: ['test/**/*.test.ts'],
          exclude: clusters,
          isolate: false,
        },
      },
    ],
  },
});
