import { getMinorFacts, servesV2Api } from '#model/versions/minors.ts';
import { createEtcdClient } from '../../../clients/etcd/etcdClient.ts';
import { logIfProgrammingError } from '../../../host/errors.ts';
import type { ObservedAuth } from '../../../protocol/description.ts';
import type { AgentBasics } from '../basics.ts';
import type { Disk } from '../disk.ts';

const callTimeoutMs = 1_500;

/** Returns whether auth is on, as this member sees it; null if it does not answer. Adds no entry to etcd's log. */
export async function readAuthState({
  identity,
  disk,
}: Pick<AgentBasics, 'identity'> & { readonly disk: Pick<Disk, 'member'> }): Promise<ObservedAuth | null> {
  try {
    const spec = disk.member();
    if (spec === null) return null;
    const { version, v2Api } = spec;
    const etcd = createEtcdClient({ address: identity.address, version, timeoutMs: callTimeoutMs });
    const servesV2 = getMinorFacts(version).dataApi === 'v3' && servesV2Api(version, v2Api);
    return { enabled: await etcd.authEnabled(), servesV2 };
  } catch (error) {
    logIfProgrammingError(error);
    return null;
  }
}
