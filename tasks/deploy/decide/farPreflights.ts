/** The properties of the far regions' preflights, which the home region's preflight judges too. Pure. */

type Properties = Readonly<Record<string, string>>;

/**
 * Returns the name of the property for a far region. The function of 2.0 reads `Other`, also in a rollback.
 * @param index among the far regions
 */
export function getFarProperty(index: number): string {
  return index === 0 ? 'Other' : `Other${index + 1}`;
}

/** Returns the properties of each far region, by the region's name. */
export function parseFarProperties(ofHome: Properties): ReadonlyMap<string, Properties> {
  const texts = Object.entries(ofHome).flatMap(([name, text]) => (/^Other\d*$/.test(name) && text ? [text] : []));
  const parsed = texts.map((text) => JSON.parse(text) as Properties);
  return new Map(parsed.map(({ Region = '', ...properties }) => [Region, properties]));
}
