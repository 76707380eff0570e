/** JSON texts with a given number of levels, by their form. V8 treats an object with an index as its key differently. */
export const nestedJson = {
  lists: (levels: number): string => `${'['.repeat(levels)}${']'.repeat(levels)}`,
  objects: (levels: number): string => `${'{"a":'.repeat(levels)}1${'}'.repeat(levels)}`,
  'objects with an index': (levels: number): string => `${'{"0":'.repeat(levels)}1${'}'.repeat(levels)}`,
} as const;

/** Forms and texts that overflow the stack of a recursive function, and are smaller than the limits on size. */
export const deepJson = Object.entries(nestedJson).map(([form, nest]) => [form, nest(20_000)] as const);
