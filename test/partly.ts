/** Fakes of which a test needs only a part. Unlike a cast, the given members must have the right names and types. */

import type { ItemName, Items } from '#model/record/items.ts';
import type { ClusterRecord } from '../agent/clients/aws/record.ts';

/** A fake of the cluster record has one function for each item, so that a test can replace or watch a single read. */
export type ItemFakes = {
  readonly [Name in ItemName as Name extends `${string}#${string}` ? never : Name]?: Partly<
    () => Promise<Items[Name] | null>
  >;
};

export type Partly<Whole> = Whole extends (...args: infer Args) => infer Result
  ? (...args: Args) => Partly<Result>
  : Whole extends Promise<infer Value>
    ? Promise<Partly<Value>>
    : Whole extends ReadonlyMap<infer Key, infer Value>
      ? ReadonlyMap<Key, Partly<Value>>
      : Whole extends object
        ? { readonly [Key in keyof Whole]?: Partly<Whole[Key]> } & (Whole extends Pick<ClusterRecord, 'read'>
            ? ItemFakes
            : unknown)
        : Whole;

/** Gives a fake record a `read` that calls the function of the item. */
export function withRead<Fake extends object>(fake: Fake): Fake & Pick<ClusterRecord, 'read'> {
  function read(this: Record<keyof ItemFakes, () => unknown>, item: keyof ItemFakes) {
    return this[item]();
  }
  return Object.assign(fake, { read }) as Fake & Pick<ClusterRecord, 'read'>;
}

/** The member `record` gets its `read` from `withRead`. */
export function partly<Whole>(given: NoInfer<Partly<Whole>>): Whole {
  const record = (given as { readonly record?: object } | null)?.record;
  if (record && !('read' in record)) withRead(record);
  return given as Whole;
}
