/** Each other state machine refuses a redrive. */
import { testRedrives } from './redriveTests.ts';

testRedrives(/refused/);
