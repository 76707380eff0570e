/** The record of an operation, which only the holder of the lock changes. */

import type { Items } from '#model/record/items.ts';
import { Fault } from '#model/reports/faults.ts';
import { type OperationRecord, readItem, writeOperation } from '../aws/record.ts';

type Item = OperationRecord['item'];

const names: Readonly<Record<Item, string>> = {
  rotation: 'rotation',
  upgrade: 'upgrade',
  transport: 'migration',
  regions: 'region change',
  'given-up': 'region change',
  recovering: 'recovery',
  adoption: 'adoption',
};

/**
 * Returns the record of the operation that the holder of this token started.
 * @throws Fault `RecordConflict` if there is none
 */
export async function readOwnRecord<Name extends Item>(item: Name, token: number): Promise<Items[Name]> {
  const record = await readItem(item);
  if (record?.token === token) return record;
  throw new Fault('RecordConflict', `the DynamoDB table no longer contains the ${names[item]} with token ${token}`);
}

/**
 * Writes the record.
 * @throws Fault `LockHeld` if an operation with a newer fencing token has written it
 */
export async function writeOwnRecord(record: OperationRecord): Promise<void> {
  if (await writeOperation(record)) return;
  throw new Fault(
    'LockHeld',
    `another ${names[record.item]} has started since, with a newer fencing token than ${record.token}`,
  );
}
