/** An upgrade is redriven after a stop, a halt, and the loss of its lock. */
import { testRedrives } from './redriveTests.ts';

testRedrives(/sample/);
