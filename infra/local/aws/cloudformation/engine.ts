/**
 * Deploys a stack of an assembly: creates missing resources in the order of their dependencies, updates changed ones
 * and deletes removed ones, unless they are retained. Rolls back a failed creation or update.
 *
 * Not supported: replacements, conditions, mappings, stack policies, the protection of used exports, drift detection.
 */
import { isDeepStrictEqual } from 'node:util';
import type { LocalContext } from '../wire/service.ts';
import type { Resource, Stack, Template } from './assembly.ts';
import { evaluate, type Scope } from './intrinsics.ts';
import { creationOrder, dependencies } from './order.ts';
import { PartiallyCreated, type Provider, type Providers } from './provider.ts';
import { removeResource, removeStack, rollBack } from './removal.ts';
import { createdResources, releaseRetained, resourceTable, type StoredResource } from './resources.ts';
import { allStacks, refuseUpdate, reportResource, saveStack, stackId, stackOf } from './stacks.ts';
import { resourcesOf, rollBackUpdate } from './updateRollback.ts';

export interface EngineOptions {
  readonly providers: Providers;
  readonly zones: readonly string[];
  /** Returns the value of an SSM parameter, for template parameters of that type. */
  readonly parameterValue: (name: string) => string;
  /** `cdk deploy --import-existing-resources`: the stack takes over retained tables and buckets. */
  readonly importExisting?: boolean;
  /** `cdk deploy --no-rollback`: a failed update stops, and the next deployment continues it. */
  readonly noRollback?: boolean;
  /** Called after each created resource. */
  readonly onCreated?: (type: string, physicalId: string) => Promise<void>;
}

/**
 * Creates or updates a stack. Deletes it first if its creation has failed, as the CDK does.
 * @returns the stack's outputs
 * @throws Error, before anything is created, if the template has unsupported resource types or an earlier deletion of
 * the stack has failed
 */
export async function deployStack(
  context: LocalContext,
  stack: Stack,
  options: EngineOptions,
): Promise<Record<string, string>> {
  const { name, terminationProtection } = stack;
  const { noRollback = false } = options;
  refuseUpdate(context, name);
  if (stackOf(context, name)?.status.startsWith('ROLLBACK_')) await removeStack(context, name, options.providers);
  const isNew = [undefined, 'CREATE_IN_PROGRESS'].includes(stackOf(context, name)?.status);
  const formerDescription = stackOf(context, name)?.description;
  // The CDK sets the protection before it executes a change set, also if nothing else changes.
  saveStack(context, name, {
    status: isNew ? 'CREATE_IN_PROGRESS' : 'UPDATE_IN_PROGRESS',
    terminationProtection,
    noRollback,
    description: stack.template.Description,
  });
  const before = resourcesOf(context, name);
  let rollsBack = !noRollback;
  try {
    const outputs = await deployResources(context, stack, options);
    // CloudFormation deletes the removed resources once the update can no longer be rolled back.
    rollsBack = false;
    for (const resource of createdResources(context).toReversed())
      if (resource.stackName === name && !Object.hasOwn(stack.template.Resources, resource.logicalId))
        await removeResource(context, resource, options.providers);
    const exported = Object.entries(stack.template.Outputs ?? {}).filter(([, { Export }]) => Export !== undefined);
    const exports = Object.fromEntries(exported.map(([key, { Export }]) => [Export?.Name, outputs[key]]));
    saveStack(context, name, { status: isNew ? 'CREATE_COMPLETE' : 'UPDATE_COMPLETE', outputs, exports });
    return outputs;
  } catch (error) {
    if (isNew) await rollBack(context, name, options.providers);
    else if (rollsBack) {
      saveStack(context, name, { description: formerDescription });
      await rollBackUpdate(context, name, before, options.providers);
    } else saveStack(context, name, { status: 'UPDATE_FAILED' });
    throw error;
  }
}

async function deployResources(
  context: LocalContext,
  stack: Stack,
  options: EngineOptions,
): Promise<Record<string, string>> {
  const { template } = stack;
  const table = resourceTable(context);
  const key = (logicalId: string) => `${stack.name}/${logicalId}`;
  const scope = scopeOf(context, stack, options, (logicalId) => table.get(key(logicalId)));
  const wanted = creationOrder(template);
  refuseUnknownTypes(template, wanted, options.providers);
  for (const logicalId of wanted) {
    const resource = template.Resources[logicalId] as Resource;
    if (options.importExisting) releaseRetained(context, resource);
    const rules = {
      dependsOn: [...dependencies(logicalId, template)],
      ...(resource.DeletionPolicy !== undefined && { deletionPolicy: resource.DeletionPolicy }),
    };
    await deployResource(stack.name, logicalId, resource, scope, options, {
      existing: table.get(key(logicalId)),
      save: (onCreated) => table.put(key(logicalId), { ...onCreated, ...rules }),
      context,
    });
  }
  return outputsOf(template, scope);
}

interface Slot {
  readonly existing: StoredResource | null;
  save(resource: StoredResource): void;
  readonly context: LocalContext;
}

async function deployResource(
  stackName: string,
  logicalId: string,
  { Type: type, Properties = {} }: Resource,
  scope: Scope,
  options: EngineOptions,
  slot: Slot,
): Promise<void> {
  const provider = options.providers[type] as Provider;
  // The stored properties are JSON, so the new ones are converted for the comparison.
  const properties = JSON.parse(JSON.stringify(evaluate(Properties, scope)));
  const request = { stackName, logicalId, type, properties };
  const { existing, context } = slot;
  try {
    if (existing === null) {
      const onCreated = await provider.create(request);
      slot.save({ ...request, ...onCreated });
      context.log(`${logicalId} (${type}): ${onCreated.physicalId}`);
      reportResource(context, { ...request, ...onCreated }, 'CREATE_COMPLETE');
      await options.onCreated?.(type, onCreated.physicalId);
    } else if (!isDeepStrictEqual(existing.properties, properties)) {
      if (provider.update === undefined)
        throw new Error(
          'its properties changed, and the local AWS cannot update this type; create a new cluster with --fresh',
        );
      const { physicalId, attributes } = await provider.update(request, existing);
      slot.save({ ...request, physicalId, attributes });
      context.log(`${logicalId} (${type}): updated`);
      reportResource(context, { ...request, physicalId }, 'UPDATE_COMPLETE');
    } else slot.save(existing);
  } catch (error) {
    // Without a rollback, the next deployment must find the difference again, and repeat the update.
    const isRepeated = existing !== null && options.noRollback;
    if (error instanceof PartiallyCreated && !isRepeated)
      slot.save({ ...request, physicalId: error.physicalId, attributes: {} });
    const { message } = error as Error;
    reportResource(context, existing ?? request, existing === null ? 'CREATE_FAILED' : 'UPDATE_FAILED', message);
    throw new Error(`${logicalId} (${type}): ${message}`, { cause: error });
  }
}

function refuseUnknownTypes(template: Template, wanted: readonly string[], providers: Providers): void {
  if ('Conditions' in template) throw new Error('the local AWS does not support the conditions of the template');
  const unknown = wanted.filter((logicalId) => !Object.hasOwn(providers, template.Resources[logicalId]?.Type ?? ''));
  if (unknown.length === 0) return;
  const list = unknown.map((logicalId) => `${template.Resources[logicalId]?.Type} (${logicalId})`).join(', ');
  throw new Error(`the template has unsupported resources: ${list}`);
}

function scopeOf(
  context: LocalContext,
  { name, template, parameters }: Stack,
  options: EngineOptions,
  lookUp: (logicalId: string) => StoredResource | null,
): Scope {
  const onCreated = (logicalId: string): StoredResource => {
    const resource = lookUp(logicalId);
    if (resource === null) throw new Error(`${logicalId} has not been created yet`);
    return resource;
  };
  return {
    zones: options.zones,
    pseudo: {
      'AWS::Region': context.region,
      'AWS::AccountId': context.account,
      'AWS::Partition': 'aws',
      'AWS::URLSuffix': 'amazonaws.com',
      'AWS::StackName': name,
      'AWS::StackId': stackId(context, name),
    },
    parameters: parameters ?? parametersOf(template, options.parameterValue),
    reference: (logicalId) => onCreated(logicalId).physicalId,
    imported(wanted, stack) {
      const all =
        stack === undefined ? allStacks(context).map((one) => one.exports) : [stackOf(context, stack)?.outputs];
      const [value] = all.flatMap((values) => values?.[wanted] ?? []);
      if (value === undefined) throw new Error(`No export or output named ${wanted} found`);
      return value;
    },
    attribute(logicalId, attribute) {
      const { attributes, type } = onCreated(logicalId);
      if (Object.hasOwn(attributes, attribute)) return attributes[attribute];
      throw new Error(`${logicalId} (${type}) has no attribute ${attribute} in the local AWS`);
    },
  };
}

function parametersOf(template: Template, parameterValue: (name: string) => string): Record<string, string> {
  const entries = Object.entries(template.Parameters ?? {}).map(([name, { Type, Default = '' }]) => {
    // The CDK's check of the bootstrap stack's version does not apply here.
    const fromStore = Type.startsWith('AWS::SSM::Parameter::Value') && name !== 'BootstrapVersion';
    return [name, fromStore ? parameterValue(Default) : Default];
  });
  return Object.fromEntries(entries);
}

function outputsOf(template: Template, scope: Scope): Record<string, string> {
  return Object.fromEntries(
    Object.entries(template.Outputs ?? {}).map(([name, { Value }]) => [name, String(evaluate(Value, scope))]),
  );
}
