/** A new cluster with the setting `auth` gets no names and no targets of the load balancer until auth is on. */

import { describeError } from '../../host/errors.ts';
import type { AgentBasics } from '../runtime/basics.ts';
import type { Dns } from '../runtime/services/dns.ts';
import { nothingWritten } from './dns.ts';

const awaitingAuth = 'the DNS records of this new cluster are published once auth is on';

export function withWaitForAuth(dns: Dns, { record }: Pick<AgentBasics, 'record'>): Dns {
  /** Published names are kept up to date, whatever becomes of auth. The record is not read again. */
  let isPublished = false;

  async function awaitsAuth(): Promise<boolean> {
    if ((await record.read('settings'))?.auth !== true) return false;
    const [bootstrap, auth] = await Promise.all([record.read('bootstrap'), record.readAuth()]);
    return bootstrap?.withAuth === true && auth?.hasBeenOn === undefined;
  }

  /** Returns why no name is published; null if they are. */
  async function readObstacle(): Promise<string | null> {
    try {
      isPublished ||= !(await awaitsAuth());
      return isPublished ? null : awaitingAuth;
    } catch (error) {
      return `the DynamoDB table does not tell whether the DNS records wait for auth: ${describeError(error)}`;
    }
  }

  return {
    ...dns,
    async reconcile(facts) {
      const reason = await readObstacle();
      if (reason === null) return dns.reconcile(facts);
      return { verdict: 'unknown', reason, ...nothingWritten, isUnpublished: reason === awaitingAuth };
    },
  };
}
