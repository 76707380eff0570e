/** Work in Node's threads, for which virtual time stands still. */
import { webcrypto } from 'node:crypto';

/** Handles that can be idle. All others are work that Node has not done. */
const idle = /Wrap$|^Timeout$|^MessagePort$/;

let cryptoJobs = 0;
let lastJob: Promise<unknown> | undefined;

export function threadsAreBusy(): boolean {
  if (lastJob === undefined) countCryptoJobs();
  return cryptoJobs > 0 || process.getActiveResourcesInfo().some((name) => !idle.test(name));
}

/** Node does not list the jobs of Web Crypto. Their results arrive in the order of the calls, so that a run repeats. */
function countCryptoJobs(): void {
  const subtle = Object.getPrototypeOf(webcrypto.subtle);
  lastJob = Promise.resolve();
  for (const name of ['digest', 'exportKey', 'generateKey', 'importKey', 'sign', 'verify']) {
    const real = subtle[name];
    subtle[name] = function (this: unknown, ...args: readonly unknown[]) {
      const job: Promise<unknown> = real.apply(this, args);
      cryptoJobs++;
      lastJob = Promise.allSettled([lastJob, job]).then(() => void cryptoJobs--);
      return lastJob.then(() => job);
    };
  }
}
