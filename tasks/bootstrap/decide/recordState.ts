/** Determines the state of the bootstrap record. Pure. */
import type { BootstrapRecord } from '#model/record/record.ts';
import type { FoundInstance, RecordState } from '../tasks.ts';

/**
 * Until the cluster is created, its members are those of the record. Afterwards they are the instances of the group,
 * because the first members may have been replaced.
 * @param found the group's instances in service, if known
 * @param isRestored whether they start with stored data, and join one by one
 */
export function deriveRecordState(
  record: BootstrapRecord | null,
  found: readonly FoundInstance[] = [],
  isRestored = false,
): RecordState {
  if (record === null) return { state: 'absent', members: [], names: [], etcdVersion: null };
  if (record.createdAt !== undefined) {
    const members = found.map(({ instanceId }) => ({ name: instanceId, instanceId }));
    const names = isRestored ? members.map(({ name }) => name) : [];
    return { state: 'created', members, names, etcdVersion: null };
  }
  const members = record.members.map(({ name, instanceId }) => ({ name, instanceId }));
  return { state: 'written', members, names: members.map(({ name }) => name), etcdVersion: record.etcdVersion };
}

/** Returns members whose instance left the group before the cluster was created. */
export function listMissingMembers(record: BootstrapRecord | null, inGroup: readonly string[]): readonly string[] {
  if (record === null || record.createdAt !== undefined) return [];
  return record.members.map(({ instanceId }) => instanceId).filter((id) => !inGroup.includes(id));
}
