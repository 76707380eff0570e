/** Indexes of long lists. A search for each of 10,000 users would block the agent for seconds. Pure. */

/** Returns a function that builds the index of a value once. The value must not change afterwards. */
export function createIndexCache<Value extends object, Index>(build: (value: Value) => Index): (value: Value) => Index {
  const indexes = new WeakMap<Value, Index>();
  return (value) => {
    const index = indexes.get(value) ?? build(value);
    indexes.set(value, index);
    return index;
  };
}

const getNameSet = createIndexCache((names: readonly string[]) => new Set(names));

export function hasName(names: readonly string[], name: string): boolean {
  return getNameSet(names).has(name);
}
