/** Finds settings that are unwise or have no effect. Release 1.0 deployed them, so they are not refused. Pure. */

import { calculateLogBytesPerBackup } from '#model/data/backups.ts';
import { mebibyte } from '#model/data/volumeSpace.ts';
import { judgeLayout, spreadEvenly } from '#model/rules/layout.ts';
import { whyKnownBad } from '#model/versions/hops.ts';
import { warnOfShortWindow } from '../../../tasks/cluster/decide/alarmStates.ts';
import { formatValue } from '../../../tasks/input/readers.ts';
import { estimateMemoryToRestore, estimateStorageToRestore } from '../../../tasks/recovery/decide/functionMemory.ts';
import { buildAlarmGate } from './alarmGateSettings.ts';
import { ruleQuota, rulesOf } from './contradictions.ts';
import { warnOfSharedNames } from './disasterSettings.ts';
import { memoryMiBOf } from './instanceTypes.ts';
import type { GivenSettings, Settings } from './settings.ts';

/** @param settings the result of `parseSettings` for `given` */
export function warningsOf(given: GivenSettings, settings: Settings): readonly string[] {
  const { cluster, etcdVersion, home, regions, natGateways = 0, restoreDays, backupDays } = settings;
  const places = regions ?? [home];
  const zones = Math.max(...places.map((place) => place.zones));
  const hasNewVpc = places.some(({ vpcId }) => vpcId === undefined);
  const blocks = [...places.map(({ cidr }) => cidr), ...settings.clientCidrs, ...settings.metricsCidrs];
  const withZeros = [...blocks, ...(settings.adopt?.cidrs ?? [])].find((block) => /^([\d.]*\.)?0\d/.test(block));
  // valibot drops keys such as `prototype`.
  const lostTags = Object.keys(given.tags ?? {}).filter(
    (key) => given.tags?.[key] && !Object.hasOwn(settings.tags, key),
  );
  const unused = (name: keyof GivenSettings, why: string) =>
    given[name] !== undefined && `${name} has no effect ${why}. Remove it`;
  const found = [
    given.etcdVersion?.includes(etcdVersion) === false &&
      `etcdVersion is ${formatValue(given.etcdVersion)}, so a new cluster gets etcd ${etcdVersion}. A running cluster keeps its release. Write "${etcdVersion}" to get the same one with later versions of etcd-appliance`,
    whyKnownBad(etcdVersion) !== null &&
      `etcdVersion is ${etcdVersion}, and ${whyKnownBad(etcdVersion)}. Choose a later release, or upgrade a running cluster`,
    cluster.endsWith('-') &&
      `cluster is ${cluster}, but a label of a host name must not end with a dash: clients may reject its DNS names. Give a new cluster another name`,
    Array.isArray(given.tags) &&
      given.tags.length > 0 &&
      `tags is a list, which gives the tags ${formatValue(settings.tags)}. Write an object such as {"Cost Center": "42"}`,
    lostTags.length > 0 && `tags has ${lostTags.join(' and ')}, which is not set on any resource. Choose another key`,
    withZeros !== undefined &&
      `the block ${withZeros} has a leading zero, which some programs read as octal. Write ${withZeros.replaceAll(/\b0(?=\d)/g, '')}`,
    tooLittleMemory(settings),
    ...describeSmallFunction(settings),
    warnOfCriticalRegion(settings),
    ...warnOfShortWindow(buildAlarmGate(settings), settings.members),
    buildAlarmGate(settings) === null && unused('bakeTimeSeconds', 'without upgradeAlarms'),
    warnOfSharedNames(settings),
    rulesOf(settings) > ruleQuota.usual &&
      `the clients need at least ${rulesOf(settings)} rules in one security group, and the default quota is ${ruleQuota.usual}. Use larger blocks, or raise the quota`,
    ...(['cidr', 'zones', 'natGateways'] as const).map((name) => !hasNewVpc && unused(name, 'in an existing VPC')),
    hasNewVpc &&
      natGateways > zones &&
      `natGateways is ${natGateways}, but only one is created in each of ${zones} zones`,
    settings.clientAlarms && settings.cloudWatch === 'minimal' && unused('clientAlarms', 'while cloudWatch is minimal'),
    regions === undefined && unused('connectionRevision', 'without regions'),
    settings.defragmentAbovePercent === 100 && unused('defragmentFromMiB', 'while defragmentAbovePercent is 100'),
    backupDays < restoreDays && unused('backupDays', `below restoreDays, which is ${restoreDays}`),
  ];
  return found.flatMap((text) => (text === false ? [] : [`etcd-appliance: ${text}.`]));
}

/** The function must hold a full database, and the log that makes the next backup due. */
function describeSmallFunction(settings: Settings): readonly string[] {
  const databaseBytes = settings.quotaMiB * mebibyte;
  const size = { databaseBytes, logBytes: calculateLogBytesPerBackup(databaseBytes) };
  const needs = [
    ['recoveryMemoryMiB', Math.ceil(estimateMemoryToRestore(size) / mebibyte)],
    ['recoveryStorageMiB', Math.ceil(estimateStorageToRestore(size) / mebibyte)],
  ] as const;
  return needs
    .filter(([name, neededMiB]) => settings[name] < neededMiB)
    .map(
      ([name, neededMiB]) =>
        `${name} is ${settings[name]}, but a database that fills the quota of ${settings.quotaMiB} MiB needs about ${neededMiB}: TestRestore and restore can then fail. Raise it, or lower quotaMiB (docs/sizing.md#the-limits-of-the-function)`,
    );
}

/** Only the loss of the home region may stop the writes. */
function warnOfCriticalRegion({ regions }: Settings): string | false {
  if (regions === undefined) return false;
  const { criticalRegions } = judgeLayout(regions.flatMap(({ region, members }) => spreadEvenly(members, 1, region)));
  const critical = criticalRegions.find(({ name }) => name !== regions[0].region);
  if (critical === undefined) return false;
  const layout = regions.map(({ members }) => members).join(' + ');
  return `regions has ${layout} members, so the home region has no quorum of its own, and the loss of ${critical.name} stops all writes. Give ${critical.name} fewer than half of the members (docs/regions.md)`;
}

/** Of every type that the preflight chooses by itself. */
const defaultMemoryMiB = 8_192;
/** For Linux, the agent and Systems Manager. */
const reservedMiB = 1_024;

/** etcd maps the whole database into memory, and needs about as much again for its index, its log and responses. */
function tooLittleMemory({ instanceType, quotaMiB }: Settings): string | false {
  const memoryMiB = instanceType === undefined ? defaultMemoryMiB : memoryMiBOf(instanceType);
  const neededMiB = 2 * quotaMiB + reservedMiB;
  if (memoryMiB === null || neededMiB <= memoryMiB) return false;
  const lower = memoryMiB > reservedMiB ? `, or a quotaMiB of up to ${(memoryMiB - reservedMiB) / 2}` : '';
  return `quotaMiB is ${quotaMiB}, but ${instanceType ?? 'the default instance type'} has ${memoryMiB / 1024} GiB of memory: etcd can run out of it before the database is full. Choose an instanceType with at least ${Math.ceil(neededMiB / 1024)} GiB${lower} (docs/runbook.md#memory-low)`;
}
