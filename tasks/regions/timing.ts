/** Measures the round trips between the regions, and records etcd's timing for them. ClusterBootstrap uses it too. */

import { Fault } from '#model/reports/faults.ts';
import { environment } from '../aws/environment.ts';
import type { GroupState } from '../aws/group.ts';
import { readGroups } from '../aws/group.ts';
import { privateAddresses } from '../aws/instances.ts';
import { putTiming, readItem } from '../aws/record.ts';
import { startCommand } from '../aws/runCommand.ts';
import { stayingInstances } from '../cluster/decide/groupInstances.ts';
import { failIfLost, unlessLost } from '../cluster/lostInstances.ts';
import { commandId, withRedrives } from '../executions/decide/commandIds.ts';
import { shortenLabel } from '../executions/shortenLabel.ts';
import type { Handler } from '../operations.ts';
import { selectMeasuringInstances } from './decide/measuringInstances.ts';
import { judgeRoundTrips } from './decide/timing.ts';

/**
 * Chooses the measuring instances. A region without a desired capacity is measured when it gets members.
 * @throws Fault `InstanceNotReachable` while another region has no instance in service
 */
export const chooseMeasuringInstances: Handler<'chooseMeasuringInstances'> = async () => {
  const all = await readGroups();
  const used = all.filter(({ desiredCapacity }) => desiredCapacity > 0);
  // Without two regions there is no link, and the result would pass for a short one.
  const groups = used.length > 1 ? used : all;
  const placed = (await Promise.all(groups.map(readPlacedInstances))).flat();
  const instances = selectMeasuringInstances(placed);
  if (instances.length === groups.length) return { instances };
  const empty = groups.filter(({ region }) => !placed.some((one) => one.region === region)).map(({ region }) => region);
  throw new Fault('InstanceNotReachable', `there is no instance in service yet in ${empty.join(', ')}`);
};

async function readPlacedInstances(group: GroupState) {
  const { region } = group;
  const inService = stayingInstances(group).filter(({ lifecycleState }) => lifecycleState === 'InService');
  const addresses = await privateAddresses(
    region,
    inService.map(({ instanceId }) => instanceId),
  );
  return inService.flatMap(({ instanceId, zone }) => {
    const address = addresses.get(instanceId);
    return address === undefined ? [] : [{ instanceId, zone, address, region }];
  });
}

/** Timeout of one attempt in milliseconds. Longer than any round trip on earth. */
const tryTimeoutMs = 3_000;

/**
 * Sends the command to measure the round trips to the instances of the other regions.
 * @throws Fault as startCommand and unlessLost
 */
export const measureRoundTrips: Handler<'measureRoundTrips'> = async (input) => {
  const { execution, instance, taskToken, redrives } = input;
  const { instanceId, addresses } = instance;
  // After a lost instance, the execution measures again, with the successor's address.
  const label = `${instanceId}-${shortenLabel(addresses.join())}`;
  const started = startCommand(instanceId, {
    command: 'measureRoundTrips',
    id: withRedrives(commandId(execution, 'measureRoundTrips', label), redrives),
    input: { addresses, timeoutMs: tryTimeoutMs },
    taskToken,
  });
  return unlessLost(instanceId, started);
};

/** A new cluster accepts any measured round trip: default timeouts on slow links would be worse. */
const anyMs = 5_000;

/**
 * Records heartbeat interval and election timeout of a new cluster. If the cluster has started already, it keeps the
 * recorded values: others would require restarts, and those need the operation lock.
 * @throws Fault `PreflightFailed` if the members cannot reach each other; `InstanceLost`
 */
export const recordTiming: Handler<'recordTiming'> = async ({ execution, measured, found = [] }) => {
  const cluster = environment('CLUSTER');
  const begun = (await readItem('bootstrap')) === null ? null : await readItem('timing');
  if (begun !== null) {
    const { heartbeatIntervalMs, electionTimeoutMs, roundTripMs } = begun;
    return { heartbeatIntervalMs, electionTimeoutMs, roundTripMs, members: [] };
  }
  await failIfLost(found);
  const judged = judgeRoundTrips(measured, anyMs);
  if (judged.verdict === 'unfit')
    throw new Fault('PreflightFailed', `cluster ${cluster} cannot be created: ${judged.problems.join('; ')}`);
  const { timing, roundTripMs } = judged;
  const writtenAt = new Date().toISOString();
  await putTiming({ cluster, item: 'timing', ...timing, roundTripMs, writtenAt, writtenBy: execution });
  return { ...timing, roundTripMs, members: [] };
};
