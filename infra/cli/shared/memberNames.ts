/** Short names of members, for the terminal and the page. Pure. */

const instanceId = /^i-[0-9a-f]+$/;
const fewestDigits = 4;

/**
 * Returns a member's zone and the end of its instance id, such as `eu-west-1a/3f2c`. The end is as long as necessary to
 * differ from the other names. A member that is no instance, such as one of an adopted cluster, keeps its name.
 * @param place the zone, or the region if only that is known. Without one, the name is `i-…3f2c`
 * @param others the names of the cluster's members, which may include this one
 */
export function shortName(name: string, place?: string | null, others: readonly string[] = []): string {
  if (!instanceId.test(name)) return name;
  const digits = name.slice('i-'.length);
  const isShared = (length: number): boolean =>
    others.some((other) => other !== name && other.endsWith(digits.slice(-length)));
  let length = fewestDigits;
  while (length < digits.length && isShared(length)) length++;
  return `${place ? `${place}/` : 'i-…'}${digits.slice(-length)}`;
}
