import * as fc from 'fast-check';
import { readFreshSeed } from './seeds.ts';

type Property<Values extends unknown[]> = [
  ...arbitraries: { [Index in keyof Values]: fc.Arbitrary<Values[Index]> },
  property: (...values: Values) => void,
];

/** Otherwise fast-check draws a seed for each run, and a change can fail for a fault that it has not made. */
export function seedProperties(): void {
  fc.configureGlobal({ seed: readFreshSeed() ?? 1 });
}

/** Checks a property for 100 random values. Arguments: the arbitraries, then the property. */
export function forAll<Values extends [unknown, ...unknown[]]>(...property: Property<Values>): void {
  forMany<Values>(100, ...property);
}

/** Like `forAll`, for this number of random values. */
export function forMany<Values extends [unknown, ...unknown[]]>(numRuns: number, ...property: Property<Values>): void {
  const arbitraries = property.slice(0, -1) as { [Index in keyof Values]: fc.Arbitrary<Values[Index]> };
  const check = property.at(-1) as (...values: Values) => void;
  // An arrow function returns what `expect` returns, which fast-check would take for a failure.
  fc.assert(
    fc.property(fc.tuple<Values>(...arbitraries), (values) => void check(...values)),
    { numRuns },
  );
}
