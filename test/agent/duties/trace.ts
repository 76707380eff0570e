/** Parts of an agent that record their calls in order. */
import { expect } from '@jest/globals';
import type { MembershipTurns } from '../../../agent/duties/runtime/membershipTurns.ts';

export function createTrace() {
  const done: string[] = [];
  /** Returns a function that records its call with the arguments that are text. It throws a result that is an Error. */
  const call =
    <Result = undefined>(name: string, result?: Result | Error) =>
    async (...input: readonly unknown[]) => {
      done.push([name, ...input.filter((one) => typeof one === 'string')].join(' '));
      if (result instanceof Error) throw result;
      return result as Result;
    };
  const turns: Pick<MembershipTurns, 'take'> = {
    async take(purpose, work, notes) {
      done.push(notes?.newMember ? `turn: ${purpose} ${Object.values(notes.newMember).join(' ')}` : `turn: ${purpose}`);
      const { changed, result } = await work({ check: () => void done.push('check'), renew: async () => {} });
      done.push(changed ? 'changed' : 'unchanged');
      return { busy: null, result };
    },
  };
  return { done, call, turns };
}

/** Returns a function that resolves to the answers in order, and then repeats the last one. It throws an Error. */
export function inOrder<Answer>(...answers: readonly (Answer | Error)[]): () => Promise<Answer> {
  const rest = [...answers];
  return async () => {
    const next = rest.length > 1 ? rest.shift() : rest[0];
    if (next instanceof Error) throw next;
    return next as Answer;
  };
}

/** Returns a view of the cluster in which these members run 3.5 at the address of their name, and `i-1` leads. */
export function viewOf(members: readonly { readonly name: string; readonly healthy: boolean }[], more: object = {}) {
  const peers = members.map(({ name, healthy }) => ({ address: name, healthy, version: '3.5.36' }));
  const group = { desiredCapacity: 3, instances: [] };
  const regions = [{ region: 'r', wanted: 3, group: null }];
  const facts = { leaderId: 'id-i-1', version: '3.5.36', sinceChangeMs: 60_000, instances: [], odd: [], outside: null };
  return { state: { members, peers, group, regions, ...facts, ...more } };
}

export const noView = { state: null, reason: 'no member answers' };
export const busyTurns = { take: async () => ({ busy: 'i-9 has the turn' }), settled: async () => {} };

/** Returns an `enter` that passes on its input, and ends a loop that would run for ever. */
export function boundedEnter(note: (phase: string, reason: string) => unknown = () => {}) {
  let calls = 0;
  return (phase: string, reason: string): void => {
    if (++calls > 500) throw new Error('the loop does not end');
    note(phase, reason);
  };
}

/** Returns a membership client with these calls, which must outlast an election, and end within the turn's last 10 s. */
export function membershipOf(callsAt: (address: string) => object) {
  return ({ address, timeoutMs }: { readonly address: string; readonly timeoutMs: number }) => {
    expect(timeoutMs).toBeGreaterThan(3_000);
    expect(timeoutMs).toBeLessThan(10_000);
    return callsAt(address);
  };
}
