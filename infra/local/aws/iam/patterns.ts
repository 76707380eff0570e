/** Patterns in policies: `*` matches any characters, `?` exactly one. Pure. */

const memory = new Map<string, RegExp>();

/** Returns true if the pattern matches the whole text. */
export function isLike(text: string, pattern: string): boolean {
  const compile = () => new RegExp(`^${RegExp.escape(pattern).replaceAll('\\*', '.*').replaceAll('\\?', '.')}$`, 's');
  return memory.getOrInsertComputed(pattern, compile).test(text);
}

/** Compares actions without regard to case (AWS: IAM JSON policy elements: Action). */
export function isActionLike(action: string, pattern: string): boolean {
  return isLike(action.toLowerCase(), pattern.toLowerCase());
}

const arnParts = 6;

/** Returns true for `*` and for ARNs with six parts. */
export function isResourcePattern(pattern: string): boolean {
  return pattern === '*' || (pattern.startsWith('arn:') && pattern.split(':').length >= arnParts);
}

/**
 * Returns true if a policy's resource matches. A wildcard only matches within one part of the ARN, but the last part
 * may contain colons (AWS: IAM JSON policy elements: Resource).
 * @param resource an ARN, or `*` for an action without resources, which only the pattern `*` matches
 */
export function isResourceLike(resource: string, pattern: string): boolean {
  if (pattern === '*') return true;
  if (resource === '*') return false;
  return isArnLike(resource, pattern);
}

/** Compares the six parts of an ARN separately (AWS: IAM JSON policy elements: Condition operators, ARN). */
export function isArnLike(arn: string, pattern: string): boolean {
  const given = partsOf(arn);
  return partsOf(pattern).every((part, index) => isLike(given[index] ?? '', part));
}

function partsOf(arn: string): readonly string[] {
  const parts = arn.split(':');
  return [...parts.slice(0, arnParts - 1), parts.slice(arnParts - 1).join(':')];
}
