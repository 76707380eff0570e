/** What the local AWS knows about tables besides dynalite: their partition keys and their deletion protection. */
import { documents } from '../wire/documents.ts';
import { AwsError, type LocalContext } from '../wire/service.ts';

interface Input {
  readonly TableName?: string;
  readonly KeySchema?: readonly { readonly AttributeName?: string; readonly KeyType?: string }[];
  readonly DeletionProtectionEnabled?: boolean;
}

interface Table {
  /** Policies can restrict access by it. Absent for tables from older data folders. */
  readonly partitionKey?: string | undefined;
  readonly protected?: boolean;
}

export function createTables({ database }: LocalContext) {
  const tables = documents<Table>(database, 'dynamodb_protection');
  return {
    partitionKeyOf: ({ TableName = '' }: Input) => tables.get(TableName)?.partitionKey,
    /**
     * @returns the response to a request that only changes the protection, or null if dynalite should answer
     * @throws AwsError if a protected table is to be deleted
     */
    answer(operation: string, { TableName = '', KeySchema, DeletionProtectionEnabled }: Input): object | null {
      if (operation === 'CreateTable')
        tables.put(TableName, { partitionKey: KeySchema?.find(({ KeyType }) => KeyType === 'HASH')?.AttributeName });
      if (operation === 'DeleteTable' && tables.get(TableName)?.protected)
        throw new AwsError(
          'ValidationException',
          'Resource cannot be deleted as it is currently protected against deletion. Disable deletion protection first.',
        );
      if (operation !== 'UpdateTable' || DeletionProtectionEnabled === undefined) return null;
      tables.put(TableName, { ...tables.get(TableName), protected: DeletionProtectionEnabled });
      return { TableDescription: { TableName, TableStatus: 'ACTIVE', DeletionProtectionEnabled } };
    },
  };
}
