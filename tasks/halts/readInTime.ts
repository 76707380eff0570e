import { setTimeout as sleep } from 'node:timers/promises';
import { fallBackTo } from '../../agent/host/errors.ts';

/** A silent agent or service can be the reason for a halt, which must still be explained in time. */
export const readWithinMs = 5_000;

/** Returns undefined if the read fails or is late. */
export function readInTime<Fact>(read: Promise<Fact>, withinMs = readWithinMs): Promise<Fact | undefined> {
  return Promise.race([read, sleep(withinMs, undefined, { ref: false })]).catch(fallBackTo(undefined));
}
