/** The parts of the settings' schema. */
import * as v from 'valibot';
import { isIpv4Block, prefixOf } from '../../tasks/shared/decide/ipv4Blocks.ts';

type Schema = v.GenericSchema;

/**
 * A setting.
 * @param text its description in docs/settings.md, which ends with "Default: ..." if the default is not a constant
 */
export function setting<S extends Schema>(schema: S, text: string): v.OptionalSchema<S, undefined>;
export function setting<S extends Schema, const Default extends v.Default<S, undefined>>(
  schema: S,
  text: string,
  constant: Default,
): v.OptionalSchema<S, Default>;
export function setting(schema: Schema, text: string, constant?: v.Default<Schema, undefined>) {
  return v.optional(v.pipe(schema, v.description(text)), constant);
}

export function matching(form: RegExp, allowed: string) {
  return v.pipe(v.string(allowed), v.regex(form, allowed));
}

export function whole(least: number, most: number) {
  const allowed = `a whole number from ${least} to ${most}`;
  return v.pipe(v.number(allowed), v.integer(allowed), v.minValue(least, allowed), v.maxValue(most, allowed));
}

/** @param largest smallest prefix length @param smallest greatest prefix length */
export function cidr(largest: number, smallest: number, what: string) {
  const fits = (text: string) => isIpv4Block(text) && prefixOf(text) >= largest && prefixOf(text) <= smallest;
  return v.pipe(v.string(what), v.check(fits, what));
}

export function domainName(allowed: string) {
  return matching(/^([a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?\.)+[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$/, allowed);
}

export const zoneId = matching(/^Z[A-Z0-9]{1,31}$/, 'the id of a hosted zone, Z...');
