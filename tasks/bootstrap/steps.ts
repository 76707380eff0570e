/** The steps of ClusterBootstrap that read and write the record and the group, in their order. */

import { createHash } from 'node:crypto';
import { hasReached } from '#model/record/adoption.ts';
import { isDormant } from '#model/record/dormant.ts';
import { Fault } from '#model/reports/faults.ts';
import { toStart } from '#model/reports/wayOut.ts';
import { clonesPrefix } from '#model/rules/recovery.ts';
import { firstWithUsers } from '#model/users/declaredUsers.ts';
import { isOlderMinor } from '#model/versions/versions.ts';
import { environment } from '../aws/environment.ts';
import { type GroupInstance, readGroups } from '../aws/group.ts';
import { privateAddresses } from '../aws/instances.ts';
import {
  audit,
  isReturning,
  protectTable,
  putDeletion,
  readItem,
  replaceBootstrap,
  writeBootstrapOnce,
  writeCreatedOnce,
} from '../aws/record.ts';
import { regions } from '../aws/regions.ts';
import { stayingIds } from '../cluster/decide/groupInstances.ts';
import type { Handler, Tasks } from '../operations.ts';
import { isAbandoned } from './abandoned.ts';
import { checkBootstrapInput } from './decide/bootstrapRequest.ts';
import { searchRegions, toBootstrapMember } from './decide/members.ts';
import { deriveRecordState, listMissingMembers } from './decide/recordState.ts';
import { claimLostMembers, dropLostMembers } from './lostMembers.ts';
import type { FoundInstance } from './tasks.ts';

/**
 * Validates the input of ClusterBootstrap before anything is read or written.
 * @throws Fault `InvalidInput`
 */
export const checkRequest: Handler<'checkRequest'> = async ({ request, startTime }) => {
  const { cluster } = checkBootstrapInput(request, environment('CLUSTER'));
  const timeoutMs = Number(environment('INSTANCES_IN_SERVICE_TIMEOUT_SECONDS')) * 1000;
  return { cluster, instancesDeadline: new Date(Date.parse(startTime) + timeoutMs).toISOString() };
};

/**
 * Returns the state of the bootstrap record. A record whose instances are all terminated counts as absent, if the
 * cluster was never created.
 * @throws Fault `PreflightFailed` if the instances wait for an adoption, or it is not complete
 * @throws Fault `BootstrapMemberMissing` as dropLostMembers
 */
export const readClusterRecord: Handler<'readClusterRecord'> = async () => {
  const record = await readItem('bootstrap');
  if (record === null && (await readItem('settings'))?.adopt !== undefined)
    throw new Fault(
      'PreflightFailed',
      'the cluster has the setting adopt. To create an empty cluster, remove that setting',
      { ways: [toStart('adopt the old cluster', 'AdoptCluster')] },
    );
  if (record?.adopted && !hasReached(await readItem('adoption'), 'adopted'))
    throw new Fault(
      'PreflightFailed',
      'an adoption is under way, or was rolled back: complete it with the setting adopt, or delete this stack',
      { ways: [toStart('complete the adoption', 'AdoptCluster')] },
    );
  const state = deriveRecordState(record);
  if (record === null) return state;
  if (state.state === 'created')
    return record.isUnfinished || (await awaitsFirstStart()) ? state : { ...state, isInUse: true };
  const missing = listMissingMembers(record, stayingIds(await readGroups()));
  if (missing.length === 0) return state;
  return (await isAbandoned(record)) ? deriveRecordState(null) : dropLostMembers({ record: state });
};

/** A clone, and a cluster that returns after its deletion, are marked as created before their members have started. */
async function awaitsFirstStart(): Promise<boolean> {
  const [dormant, isBack] = await Promise.all([readItem('dormant'), isReturning()]);
  return isBack || (isDormant(dormant) && dormant.data.key.startsWith(clonesPrefix));
}

/**
 * Returns the instances in service.
 * @throws Fault `InstancesNotInService` once the deadline has passed
 */
export const findInstances: Handler<'findInstances'> = async ({ deadline }) => {
  const search = await searchGroups();
  const { verdict, reason } = search;
  if (verdict === 'ready' || Date.now() < Date.parse(deadline)) return search;
  throw new Fault(
    'InstancesNotInService',
    `the Auto Scaling group ${environment('GROUP')} did not launch enough healthy instances in time: ${reason}`,
  );
};

type Search = Tasks['findInstances']['output'];

/**
 * Searches the groups of all regions. A region whose stack is not deployed yet has no group: the state machine waits
 * for it.
 */
async function searchGroups(): Promise<Search> {
  const members = environment('REGION_MEMBERS').split(',').map(Number);
  const groups = await readGroups().catch((error: Error) => error);
  if (groups instanceof Error) return { verdict: 'waiting', instances: [], reason: groups.message };
  // The groups lack a region that was given up, and the counts do not.
  const countIn = (region: string): number => members[regions().indexOf(region)] ?? 0;
  const wanted = groups.map(({ region, instances }) => ({ region, instances, wanted: countIn(region) }));
  const { verdict, chosen, reason } = searchRegions(wanted);
  if (verdict === 'waiting') return { verdict, instances: [], reason };
  const found = await Promise.all(chosen.map((one) => withAddresses(one.region, one.instances)));
  const instances = found.flat();
  const all = chosen.every((one, index) => one.instances.length === found[index]?.length);
  return all ? { verdict, instances, reason } : { verdict: 'waiting', instances: [], reason };
}

async function withAddresses(region: string, instances: readonly GroupInstance[]): Promise<readonly FoundInstance[]> {
  const addresses = await privateAddresses(
    region,
    instances.map(({ instanceId }) => instanceId),
  );
  return instances.flatMap(({ instanceId, zone }) => {
    const address = addresses.get(instanceId);
    return address === undefined ? [] : [{ instanceId, zone, address }];
  });
}

/**
 * Writes the record from which all members start. If there is one already, it is kept, unless all of its instances are
 * terminated.
 * @throws Fault `RecordConflict` if the existing record has no members, and is not that of an adopted cluster
 */
export const writeBootstrapRecord: Handler<'writeBootstrapRecord'> = async ({
  execution,
  found,
  isRestored,
  etcdVersion,
}) => {
  const cluster = environment('CLUSTER');
  const writtenAt = new Date().toISOString();
  const isSecure = environment('TLS') === 'true';
  // No client works yet, so auth locks none out.
  const withAuth =
    isSecure && !isOlderMinor(etcdVersion, firstWithUsers) && (await readItem('settings'))?.auth === true;
  const record = {
    cluster,
    item: 'bootstrap',
    // Derived from the execution, so that a repeated task writes the same token.
    clusterToken: `${cluster}-${createHash('sha256').update(execution).digest('hex').slice(0, 16)}`,
    etcdVersion,
    members: found.map((instance) => toBootstrapMember(instance, isSecure)),
    writtenAt,
    writtenBy: execution,
    ...(isRestored && ({ createdAt: writtenAt, isUnfinished: true } as const)),
    ...(withAuth && { withAuth }),
  } as const;
  const before = await readItem('bootstrap');
  if (before === null) await writeBootstrapOnce(record);
  else if (await isAbandoned(before)) await replaceBootstrap(before, record);
  const kept = await readItem('bootstrap');
  if (kept === null || (kept.members.length === 0 && !kept.adopted)) {
    throw new Fault(
      'RecordConflict',
      `the item bootstrap of cluster ${cluster} in the DynamoDB table ${kept === null ? 'does not exist' : 'has no members'}. Find out what else writes to the table`,
    );
  }
  // Also if an earlier attempt of this task wrote the record and then failed.
  if (kept.writtenBy === execution) {
    const what = `bootstrap record written: ${kept.members.map(({ name }) => name).join(', ')}, etcd ${kept.etcdVersion}`;
    await audit(
      {
        at: kept.writtenAt,
        who: execution,
        what,
        why: 'ClusterBootstrap',
        after: kept.members.map(({ name }) => name),
      },
      'bootstrap',
    );
  }
  return deriveRecordState(kept, found, isRestored);
};

/**
 * Marks the cluster as created: from now on, an empty member never forms a new cluster. Idempotent.
 * @throws Fault `RecordConflict`
 */
export const markCreated: Handler<'markCreated'> = async ({ execution, membership }) => {
  const at = new Date().toISOString();
  await claimLostMembers(membership.lost ?? []);
  const marked = await writeCreatedOnce(at);
  const createdAt = (await readItem('bootstrap'))?.createdAt;
  if (createdAt === undefined) {
    throw new Fault(
      'RecordConflict',
      `the item bootstrap of cluster ${environment('CLUSTER')} in the DynamoDB table does not exist, although its members are running`,
    );
  }
  // Not earlier: if CloudFormation rolls back the creation, it must be able to delete the table.
  await protectTable();
  if (await isReturning()) await putDeletion({ dormantToken: (await readItem('dormant'))?.token ?? 0, returnedAt: at });
  if (marked) {
    const what = `cluster ${membership.clusterId} created with etcd ${membership.etcdVersion}`;
    await audit(
      { event: 'membership', at, who: execution, what, why: 'ClusterBootstrap', after: membership },
      'created',
    );
  }
  return { createdAt };
};
