/** Chooses the keys of a deployment, and checks that they include those of all certificate authorities in use. Pure. */
import type { CertificateAuthority } from '#model/record/authorityRecord.ts';
import { type AuthorityKey, keptGenerations, withoutKey } from '../../certificates/decide/authority.ts';

/**
 * Returns the key to use for each generation. If the stack was deleted and created again, clients still trust the
 * authority with the former key.
 * @param keys that the deployment has created
 */
export function usedKeys(
  keys: readonly AuthorityKey[],
  authorities: readonly Pick<CertificateAuthority, 'generation' | 'keyArn'>[],
): readonly AuthorityKey[] {
  return keys.map(({ generation, arn }) => {
    const known = authorities.find((authority) => authority.generation === generation);
    return { generation, arn: known?.keyArn ?? arn };
  });
}

/** Returns the ARNs of the keys without a certificate. */
export function unusedKeys(
  keys: readonly string[],
  authorities: readonly Pick<CertificateAuthority, 'keyArn'>[],
): readonly string[] {
  return keys.filter((arn) => authorities.every(({ keyArn }) => keyArn !== arn));
}

/**
 * Returns why the deployment is refused, or null.
 * @param authorities that the cluster trusts
 * @param keys of the deployment, oldest first
 */
export function deploymentRefusal(
  authorities: readonly Pick<CertificateAuthority, 'generation' | 'keyArn'>[],
  keys: readonly AuthorityKey[],
): string | null {
  const missing = withoutKey(authorities, keys);
  if (missing.length === 0) return null;
  const asked = keys.at(-1)?.generation;
  const inUse = [...new Set(authorities.map(({ generation }) => generation))].sort((a, b) => a - b);
  const allowed = allowedGenerations(inUse);
  return (
    `etcd-appliance.certificateAuthorityGeneration is ${asked}, which would remove the key of generation ` +
    `${missing.map(({ generation }) => generation).join(', ')}. The cluster's members trust that CA. Allowed now: ` +
    `${allowed.join(' or ') || 'none'}. To replace the CA, rotate it: docs/security.md, "Replacing the authority"`
  );
}

/**
 * Parses the keys of a deployment.
 * @param arns separated by commas, oldest first
 * @param newest generation of the last key
 */
export function keysFrom(arns: string, newest: string): readonly AuthorityKey[] {
  const all = arns.split(',');
  return all.map((arn, index) => ({ arn, generation: Number(newest) - all.length + 1 + index }));
}

/** Returns the values of the setting that keep the keys of all generations in use. */
function allowedGenerations(inUse: readonly number[]): readonly number[] {
  return [...new Set(inUse.flatMap((generation) => [generation, generation + 1]))].filter((generation) =>
    inUse.every((used) => keptGenerations(generation).includes(used)),
  );
}
