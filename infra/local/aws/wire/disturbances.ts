/**
 * Injected faults, for tests and rehearsals: AWS throttles, fails, drops or delays calls, or returns incomplete or
 * stale responses, in one region or in all. The rules are not stored: they end when the local AWS closes.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import {
  answeringServices,
  answerKinds,
  type Call,
  chance,
  type Disturbance,
  decides,
  failed,
  halved,
  isFor,
  throttled,
} from './disturbanceRules.ts';
import { Recollection } from './recollection.ts';

export interface DisturbanceHandle {
  /** Number of disturbed calls. */
  readonly applied: number;
  remove(): void;
}

export interface Disturbances {
  /** Adds a rule. Rules apply in the order in which they were added. Throws TypeError with the invalid field. */
  add(disturbance: Disturbance): DisturbanceHandle;
  removeAll(): void;
  /**
   * Runs a call with the matching rules.
   * @param input null if the service's requests are not decoded
   * @throws AwsError if a rule fails the call
   * @throws Dropped if a rule closes the connection
   */
  around(call: Call, input: unknown, work: () => unknown): Promise<unknown>;
  /** Ends all delays. */
  close(): void;
}

/** Closes the connection without a response. */
export class Dropped extends Error {
  override readonly name = 'Dropped';
}

interface Rule {
  readonly disturbance: Disturbance;
  matched: number;
  applied: number;
}

type Output = Readonly<Record<string, unknown>>;

const defaultAgeMs = 5_000;

/** @param services the names of all services */
export function createDisturbances(services: readonly string[]): Disturbances {
  const rules = new Set<Rule>();
  const recollection = new Recollection();
  const closing = new AbortController();

  /** Returns the rules that disturb this call, and counts them. */
  function applying(call: Call): readonly Rule[] {
    return [...rules].filter((rule) => {
      const { disturbance } = rule;
      if (!isFor(disturbance, call) || rule.applied >= (disturbance.times ?? Number.POSITIVE_INFINITY)) return false;
      const applies = decides(disturbance, rule.matched++);
      if (applies) rule.applied++;
      return applies;
    });
  }

  return {
    add(disturbance) {
      check(disturbance, services);
      const rule: Rule = { disturbance, matched: 0, applied: 0 };
      rules.add(rule);
      return {
        get applied() {
          return rule.applied;
        },
        remove: () => void rules.delete(rule),
      };
    },
    removeAll: () => rules.clear(),
    async around(call, input, work) {
      const applied = applying(call);
      for (const { disturbance } of applied)
        if (disturbance.kind === 'delay')
          await sleep(disturbance.delayMs, undefined, { signal: closing.signal }).catch(closed);
      before(applied, call.service);
      let output = await work();
      if (input !== null && answeringServices.includes(call.service)) {
        const question = `${call.region} ${call.service} ${call.operation} ${JSON.stringify(input)}`;
        recollection.keep(question, output, Date.now());
        for (const { disturbance } of applied)
          if (disturbance.kind === 'stale')
            output = recollection.recall(question, Date.now() - (disturbance.ageMs ?? defaultAgeMs));
      }
      const partial = applied.find(({ disturbance: { kind } }) => kind === 'partialPage');
      if (partial === undefined) return output;
      return halved(output as Output, chance(partial.disturbance.seed ?? 1, partial.matched) * 2 ** 31);
    },
    close: () => closing.abort(),
  };
}

function closed(): never {
  throw new Dropped('the local AWS is closed');
}

/** Throws the error of the first rule that prevents the call. */
function before(applied: readonly Rule[], service: string): void {
  for (const { disturbance } of applied) {
    if (disturbance.kind === 'throttle') throw throttled(service);
    if (disturbance.kind === 'error') throw failed(disturbance);
    if (disturbance.kind === 'drop') throw new Dropped('a rule dropped the call');
  }
}

function check({ service, kind, times = 1, probability = 1 }: Disturbance, services: readonly string[]): void {
  if (!services.includes(service)) throw new TypeError(`service is '${service}'; allowed: ${services.join(', ')}`);
  if (answerKinds.includes(kind) && !answeringServices.includes(service))
    throw new TypeError(`service is '${service}'; allowed for ${kind}: ${answeringServices.join(', ')}`);
  if (!Number.isInteger(times) || times < 1) throw new TypeError(`times is ${times}; allowed: 1 and more`);
  if (!(probability >= 0 && probability <= 1)) throw new TypeError(`probability is ${probability}; allowed: 0 to 1`);
}
