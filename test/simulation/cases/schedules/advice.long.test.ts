/** The advice after a halt leads to a healthy cluster with one release: after an alarm, the old one. */
import { testStories } from './redriveTests.ts';
import { adviceNames } from './scenarios.ts';

testStories(adviceNames);
