/** Reads the passwords of the gateway users, without letting Secrets Manager hold up the duty. */
import type { Problem } from '#model/reports/problems.ts';
import { type DeclaredUsers, passwordSecretName } from '#model/users/declaredUsers.ts';
import { readPassword } from '../../clients/aws/passwords.ts';
import type { AgentBasics } from '../runtime/basics.ts';

export interface GatewayPasswords {
  /** By user. */
  readonly passwords: ReadonlyMap<string, string>;
  /** One for each user that has no entry in `passwords`. */
  readonly unread: readonly Problem[];
}

/** @param waitMs a secret that takes longer counts as unread */
export async function readGatewayPasswords(
  { aws, identity, clock }: Pick<AgentBasics, 'aws' | 'identity' | 'clock'>,
  declared: DeclaredUsers,
  waitMs: number,
): Promise<GatewayPasswords> {
  const users = Object.keys(declared).filter((user) => declared[user]?.gateway);
  if (users.length === 0) return { passwords: new Map(), unread: [] };
  const getSecretName = (user: string) => passwordSecretName(identity.cluster, user);
  const late = clock.sleep(waitMs).then(() => new Error(`Secrets Manager did not answer within ${waitMs / 1000} s`));
  const read = (user: string) => readPassword(aws, getSecretName(user)).catch((error: Error) => error);
  const answers = await Promise.all(users.map(async (user) => [user, await Promise.race([read(user), late])] as const));
  const passwords = new Map<string, string>();
  const unread: Problem[] = [];
  for (const [user, answer] of answers) {
    if (typeof answer === 'string') passwords.set(user, answer);
    else {
      const text = `the password of the user ${user} is not updated: the secret ${getSecretName(user)} cannot be used: ${answer.message}`;
      unread.push({ text, heading: 'users-not-applied' });
    }
  }
  return { passwords, unread };
}
