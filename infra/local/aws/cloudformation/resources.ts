/** Stores the resources of stacks, one document each. */
import { type Documents, documents } from '../wire/documents.ts';
import type { LocalContext } from '../wire/service.ts';
import type { Resource } from './assembly.ts';
import type { Existing } from './provider.ts';

export interface StoredResource extends Existing {
  readonly stackName: string;
  readonly logicalId: string;
  readonly type: string;
  /** Logical ids of its dependencies; absent: none. */
  readonly dependsOn?: readonly string[];
  /** As in the template; absent: the resource is deleted with the stack. */
  readonly deletionPolicy?: string;
}

/** By `STACK/LOGICALID`. */
export function resourceTable(context: LocalContext): Documents<StoredResource> {
  return documents<StoredResource>(context.database, 'cloudformation_resources');
}

/** Returns the resources of all stacks in the context's region. */
export function createdResources(context: LocalContext): readonly StoredResource[] {
  return resourceTable(context).all();
}

/** Returns a function that returns the resources of one type, without parsing the others. */
export function createResourceReader(context: LocalContext): (type: string) => readonly StoredResource[] {
  const { database } = context;
  // Creates the table.
  resourceTable(context);
  database.exec("CREATE INDEX IF NOT EXISTS cloudformation_types ON cloudformation_resources (document ->> 'type')");
  const ofType = database.prepare("SELECT document FROM cloudformation_resources WHERE document ->> 'type' = ?");
  return (type) => ofType.all(type).map(({ document }) => JSON.parse(String(document)));
}

/** Older folders only have `type`. */
type Retained = Partial<Pick<StoredResource, 'type' | 'stackName' | 'logicalId' | 'physicalId'>>;

/** Retained resources that no longer belong to a stack, by type and physical id. */
function retainedTable({ database }: Pick<LocalContext, 'database'>): Documents<Retained> {
  return documents(database, 'cloudformation_retained');
}

export function retainedResources(context: LocalContext): readonly Retained[] {
  return retainedTable(context).all();
}

const identity = (type: string, physicalId: string) => `${type} ${physicalId}`;

/** Removes a resource from its stack without deleting it. */
export function retain(context: LocalContext, { stackName, logicalId, type, physicalId }: StoredResource): void {
  context.log(`${logicalId} (${type}): ${physicalId} is retained`);
  retainedTable(context).put(identity(type, physicalId), { type, stackName, logicalId, physicalId });
}

/**
 * Lets a stack import a retained resource, as a change set with `ImportExistingResources` does. Its name must be text
 * in the template (CloudFormation guide: Import AWS resources automatically).
 */
export function releaseRetained(context: LocalContext, { Type, Properties = {} }: Resource): void {
  const name = Properties.TableName ?? Properties.BucketName;
  if (typeof name === 'string') retainedTable(context).delete(identity(Type, name));
}

/**
 * Checks whether a stack has retained a resource with the same name. Called before a named resource is created. A
 * resource of an interrupted deployment does not count.
 * @param isThere true if a resource with this name exists
 * @throws Error with CloudFormation's message if it was retained
 */
export function refuseRetained(context: LocalContext, type: string, physicalId: string, isThere: boolean): void {
  const table = retainedTable(context);
  if (isThere && table.get(identity(type, physicalId)) !== null)
    throw new Error(`Resource of type '${type}' with identifier '${physicalId}' already exists.`);
  table.delete(identity(type, physicalId));
}
