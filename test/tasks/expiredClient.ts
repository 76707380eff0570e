import { recordClient } from '../../tasks/aws/authorityRecord.ts';

/** Records an expired certificate of the client `kube`, as the first release did, and a valid one of `shop`. */
export async function recordExpiredClient(): Promise<void> {
  for (const [name, year] of Object.entries({ kube: 2020, shop: 2999 }))
    await recordClient({ name, serial: name, signedBy: '', trusts: [], notAfter: `${year}-01-01T00:00:00.000Z` });
}

export const expiredClientWarning = /have expired: kube \(2020-01-01T00:00:00.000Z\)\. /;
