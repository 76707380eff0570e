import type { Config } from 'jest';
import { forEachProject } from '../../jest.config.ts';

/** One project for the files of trials, which load tests of any kind. trials.ts gives the other options. */
const config: Config = { ...forEachProject, rootDir: '../..', testMatch: ['**/*.test.ts'], watchman: false };

export default config;
