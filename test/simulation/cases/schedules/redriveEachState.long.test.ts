/** Upgrades, rotations and migrations are stopped and redriven at each state. */
import { testRedrives } from './redriveTests.ts';

testRedrives(/Before|After/);
