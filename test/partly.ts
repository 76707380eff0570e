/** Fakes of which a test needs only a part. Unlike a cast, the given members must have the right names and types. */

export type Partly<Whole> = Whole extends (...args: infer Args) => infer Result
  ? (...args: Args) => Partly<Result>
  : Whole extends Promise<infer Value>
    ? Promise<Partly<Value>>
    : Whole extends ReadonlyMap<infer Key, infer Value>
      ? ReadonlyMap<Key, Partly<Value>>
      : Whole extends object
        ? { readonly [Key in keyof Whole]?: Partly<Whole[Key]> }
        : Whole;

export function partly<Whole>(given: NoInfer<Partly<Whole>>): Whole {
  return given as Whole;
}
