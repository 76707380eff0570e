/** Converts a region's SQLite file, so that today's app can be deployed as an update. */
import type { DatabaseSync } from 'node:sqlite';
import { oldestUpdatable } from '#model/record/agentRelease.ts';
import type { Group } from '../aws/autoscaling/group.ts';
import type { StoredResource } from '../aws/cloudformation/resources.ts';
import type { StackState } from '../aws/cloudformation/stacks.ts';
import { atomically, documents } from '../aws/wire/documents.ts';

/**
 * Resources with data or addresses, which have the same logical ids today. The deployment creates all others again. A
 * new FirstBootstrap would start an execution while no instance runs.
 */
const kept = /^AWS::(EC2|DynamoDB|Route53)::|::(AutoScalingGroup|Bucket|Key|InstanceProfile)$|^Custom::FirstBootstrap$/;

/** Idempotent, and one transaction. */
export function convertZeroOne(database: DatabaseSync): void {
  atomically(database, () => {
    convertStacks(database);
    const regions = documents<{ readonly name: string }>(database, 'aws_regions');
    for (const region of documents<{ readonly name: string }>(database, 'home_regions').all())
      regions.put(region.name, region);
    database.exec('DELETE FROM lambda_functions; DELETE FROM ssm_invocations; DROP TABLE IF EXISTS states_machines');
  });
}

const resourcesIn = (database: DatabaseSync) => documents<StoredResource>(database, 'cloudformation_resources');

/** Returns the preflight of each stack that this release has not deployed yet. */
export function listOlderPreflights(database: DatabaseSync): readonly StoredResource[] {
  const all = resourcesIn(database).all();
  return all.filter(
    ({ type, properties }) => type === 'Custom::Preflight' && properties.UpdatesFrom !== oldestUpdatable,
  );
}

/** Lets the stacks pass the preflight, and ends the executions. Idempotent, and one transaction. */
export function prepareUpdate(database: DatabaseSync): void {
  const resources = resourcesIn(database);
  atomically(database, () => {
    for (const preflight of listOlderPreflights(database)) {
      const { stackName, properties } = preflight;
      resources.put(`${stackName}/Preflight`, {
        ...preflight,
        properties: { ...properties, UpdatesFrom: oldestUpdatable },
      });
      // Stacks before 1.1 can have neither property, and then lack this resource. Its creation would reset the
      // capacity, which an operation may have changed.
      if (properties.UpdatesFrom === undefined && properties.KeepsCapacity === undefined)
        resources.put(`${stackName}/GroupCapacity`, {
          stackName,
          logicalId: 'GroupCapacity',
          type: 'Custom::GroupCapacity',
          physicalId: 'capacity',
          properties: { Members: properties.Members },
          attributes: {},
        });
    }
    // Executions keep their history. None can continue, because today's tasks do not work with their definitions.
    database.exec(`
      UPDATE states_executions SET status = 'ABORTED', stopped = ${Date.now()} WHERE status = 'RUNNING';
      DELETE FROM states_frames; DELETE FROM states_timers; DELETE FROM states_tokens; DELETE FROM states_waiters`);
  });
}

function convertStacks(database: DatabaseSync): void {
  const resources = resourcesIn(database);
  const stacks = documents<StackState>(database, 'cloudformation_stacks');
  const all = resources.all();
  for (const { stackName: name, logicalId, type } of all) {
    stacks.put(name, { name, status: 'CREATE_COMPLETE', terminationProtection: false });
    if (!kept.test(type)) resources.delete(`${name}/${logicalId}`);
  }
  // The preflight refuses a stack that has none yet. Its physical id keeps the instance type and the zones.
  for (const { stackName, physicalId, properties } of all.filter(({ type }) => type.endsWith('::AutoScalingGroup'))) {
    const zones = documents<Group>(database, 'autoscaling_groups')
      .get(physicalId)
      ?.subnets.map(({ zone }) => zone);
    resources.put(`${stackName}/Preflight`, {
      stackName,
      logicalId: 'Preflight',
      type: 'Custom::Preflight',
      physicalId: ['m6i.large', ...(zones ?? [])].join(' '),
      properties: { Members: properties.DesiredCapacity ?? properties.MinSize },
      attributes: {},
    });
  }
}
