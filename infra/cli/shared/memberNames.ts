/** Short names of members, for the terminal and the page. Pure. */

const instanceId = /^i-[0-9a-f]+$/;
const fewestDigits = 4;

/**
 * Returns the ends of a member's zone and instance id, such as `1a-3f2c`. The id's end is as long as necessary to differ
 * from the other names. A member that is no instance, such as one of an adopted cluster, keeps its name.
 * @param zone such as `eu-west-1a`. Without one, the name is `…3f2c`
 * @param others the names of the cluster's members, which may include this one
 */
export function shortName(name: string, zone?: string | null, others: readonly string[] = []): string {
  if (!instanceId.test(name)) return name;
  const digits = name.slice('i-'.length);
  const isShared = (length: number): boolean =>
    others.some((other) => other !== name && other.endsWith(digits.slice(-length)));
  let length = fewestDigits;
  while (length < digits.length && isShared(length)) length++;
  return `${zone ? `${zone.split('-').at(-1)}-` : '…'}${digits.slice(-length)}`;
}
