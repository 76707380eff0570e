/** Returns the fields with a new summary. It comes first, where the order of the keys is kept. */
export function withSummary<Fields extends object>(fields: Fields, summary: string): Fields & { summary: string } {
  return Object.assign({ summary }, fields, { summary });
}
