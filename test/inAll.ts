/** Tests and rows that `.ci/run` leaves out, and that `npm test -- --whole` and `--all` run. */
import { testWhere } from './jest/lifecycle.ts';

export const isAll = process.env.TESTS === 'all';
export const testInAll = testWhere(isAll);
