/**
 * Releases the instances whose disks the record shows to be unnecessary. It needs neither an agent nor a leader, which a
 * failed first deployment and a cluster at capacity 0 lack.
 */

import { isCovered } from '#model/record/dormant.ts';
import { isGivenUp } from '#model/record/givenUp.ts';
import { isKept } from '#model/rules/deadHosts.ts';
import { describeError } from '../../agent/host/errors.ts';
import { isDenied } from '../aws/granted.ts';
import type { GroupInstance } from '../aws/group.ts';
import { completeHook, findGroup, terminateInstance } from '../aws/group.ts';
import { findInstance } from '../aws/instances.ts';
import { repeatWhile } from '../aws/passingErrors.ts';
import { find } from '../aws/record.ts';
import { mayHaveServed } from '../bootstrap/firstQuorum.ts';

/** The input of the stack's schedule. */
export interface ReleaseEvent {
  readonly releaseKeptIn: string;
}

/** Auto Scaling begins the second hook of a kept instance after it has answered the request. */
const hookBeginsWithinMs = 30_000;

export async function handler({ releaseKeptIn: region }: ReleaseEvent): Promise<void> {
  await releaseUnneeded(region, (await findGroup(region))?.instances.filter(isKept) ?? []);
}

/**
 * An instance stays if a call fails, and the next round tries again.
 * @param held instances that wait in their hook, or are kept
 * @throws Error if a call is denied
 */
export async function releaseUnneeded(region: string, held: readonly GroupInstance[]): Promise<void> {
  await Promise.all(held.map((instance) => releaseIfUnneeded(region, instance).catch(warnUnlessDenied)));
}

export function warnUnlessDenied(error: Error): void {
  if (isDenied(error)) throw error;
  console.warn(`The next round tries again: ${describeError(error)}`);
}

async function releaseIfUnneeded(region: string, instance: GroupInstance): Promise<void> {
  const { instanceId } = instance;
  const why = await whyUnneeded(region, instanceId);
  if (why === null) return;
  if (isKept(instance)) await terminateInstance(region, instanceId, false);
  const deadline = Date.now() + (isKept(instance) ? hookBeginsWithinMs : -1);
  await repeatWhile(
    ({ name }) => name === 'ValidationError',
    deadline,
    () => completeHook(region, instanceId),
  );
  console.log(`${instanceId} is released: ${why}`);
}

/** Returns whether EC2 has begun to terminate an instance, which cannot be undone. */
export async function isEndedInEc2(region: string, instanceId: string): Promise<boolean> {
  const state = (await findInstance(instanceId, [region]))?.instance.state ?? 'terminated';
  return state === 'terminated' || state === 'shutting-down';
}

/** Returns null if the disk may have the only copy of an acknowledged write. */
async function whyUnneeded(region: string, instanceId: string): Promise<string | null> {
  // Before the record is read: it does not answer while the home region is lost.
  if (await isEndedInEc2(region, instanceId)) return 'it was terminated through EC2';
  const [started, bootstrap, dormant, givenUp] = await Promise.all([
    find(`started#${instanceId}`),
    find('bootstrap'),
    find('dormant'),
    find('given-up'),
  ]);
  if (started === null) return 'etcd has never started on it';
  // After a quorum has started, only an agent can tell whether a client has written.
  if (bootstrap !== null && bootstrap.createdAt === undefined) {
    const firstMembers = bootstrap.members.map((member) => member.instanceId);
    if (!(await mayHaveServed(firstMembers))) return 'no quorum of the first members has ever started';
  }
  if (isGivenUp(givenUp, region)) return 'its region was given up';
  return isCovered(dormant, instanceId) ? 'the data of the cluster is stored' : null;
}
