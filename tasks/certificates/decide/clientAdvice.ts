/** Compares the name of a new certificate with the declared users. Pure. */
import { type DeclaredUsers, root } from '#model/users/declaredUsers.ts';
import { didYouMean, findNearest } from '../../input/readers.ts';
import type { JudgedClient } from './clientCertificate.ts';

export interface ClientAdvice {
  /** Why the client will probably be locked out. */
  readonly warning?: string;
  /** A key of the intended user. A read of it shows whether the certificate gives access. */
  readonly trialKey?: string;
}

/** Returns null if there is nothing to say. A name without a declaration is valid, since users can be made by hand. */
export function adviseClient(
  { name, gateway }: Pick<JudgedClient, 'name' | 'gateway'>,
  users: DeclaredUsers,
  wantsAuth: boolean,
): ClientAdvice | null {
  if (name === root) return null;
  const meant = Object.hasOwn(users, name) ? name : findNearest(name, Object.keys(users));
  if (meant === null && !wantsAuth) return null;
  const user = meant === null ? undefined : users[meant];
  const trialKey = user?.readWrite?.[0] ?? user?.read?.[0] ?? '/';
  if (meant !== name) {
    const next = didYouMean(meant) || 'Add it to the setting users, and deploy.';
    return {
      trialKey,
      warning: `the settings declare no user ${name}. With auth on, this client gets no key, unless you have made its user by hand. ${next}`,
    };
  }
  if (!gateway || user?.gateway) return { trialKey };
  return {
    warning: `a certificate for the gateway names no user, and the settings give ${name} no password. Declare the user with "gateway": true, or issue a certificate without --gateway.`,
  };
}
