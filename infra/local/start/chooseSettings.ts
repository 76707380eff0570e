/**
 * Chooses the settings of a start. The first of these that has a value applies: the command line, the data folder,
 * cdk.json, the default.
 */
import { isDeepStrictEqual } from 'node:util';
import * as v from 'valibot';
import { Fault } from '#model/reports/faults.ts';
import { type GivenSettings, parseSettings, readFields } from '../../cdk/settings/settings.ts';
import { schema } from '../../cdk/settings/settingsSchema.ts';
import { warningsOf } from '../../cdk/settings/warnings.ts';
import { refusal } from '../../cli/shared/options.ts';
import { countText } from '../../cli/shared/text.ts';
import { placeLocally, settingsOf } from './deploy.ts';
import { withLocalAdoption } from './localAdoption.ts';
import { localUseOf, type SettingValues } from './localUse.ts';
import type { StartOptions } from './options.ts';
import {
  type ClusterChoice,
  chooseCluster,
  defaults,
  listMembers,
  savedCluster,
  waysToChange,
} from './savedSettings.ts';

export interface Choice {
  /** What the data folder keeps. */
  readonly cluster: ClusterChoice;
  /** What this start deploys. */
  readonly settings: SettingValues;
  readonly warnings?: readonly string[];
}

/** Changes nothing. Throws `InvalidInput` for invalid settings, and if `--set` contradicts the cluster. */
export function chooseSettings(folder: string, typed: StartOptions, ofCdkJson: SettingValues): Choice {
  const saved = typed.fresh ? null : savedCluster(folder);
  const options = withLocalAdoption(typed, ofCdkJson, saved === null);
  const { set = {}, unset = [] } = options;
  const usable = only(ofCdkJson, isTakenFromFile);
  const fromFile = localPart(checked('cdk.json', usable));
  const given = { ...set, ...localPart(checked('--set', withoutDefaults(set))) };
  const ofCreation = withoutDefaults({ ...fromFile, ...given });
  const chosen = chooseCluster(
    folder,
    { ...generationIn(given), ...options },
    // The size and the release in cdk.json are not those of an old cluster.
    preferred(options.legacy === undefined ? ofCreation : withoutDefaults(given), 'members' in given),
  );
  const kept = saved === null ? identityIn(ofCreation) : ownSettings(saved, fromFile);
  const isInOneRegion = chosen.farMembers === undefined;
  const hasSizeOption = options.members !== undefined || (saved === null && options.legacy !== undefined);
  const own: SettingValues = {
    ...only(kept, (name) => !unset.includes(name)),
    // The flags are checked against `etcdVersion`, so it must be able to follow an upgrade.
    ...only(given, (name) => !isOfCreation(name) || (name === 'etcdVersion' && saved !== null)),
    ...(isInOneRegion && hasSizeOption && { members: chosen.members }),
  };
  // Several regions cannot have a load balancer, and `--regions 2` must work with any cdk.json.
  const followed = only(fromFile, (name) => !isOfCreation(name) && (isInOneRegion || name !== 'loadBalancer'));
  const { members = defaults.members, ...further } = withoutDefaults({ ...followed, ...own });
  const cluster = { ...chosen, ...(isInOneRegion && { members: Number(members) }), settings: own };
  const settings = { ...settingsOf(cluster), ...further };
  refuseUnused(given, settings, saved === null ? null : folder);
  const unfit = 'the settings do not fit together (--set NAME=null gives one its default)';
  const parsed = withSource(unfit, () => parseSettings(settings));
  const typedVersion = options.etcd ?? set.etcdVersion ?? (saved === null ? usable.etcdVersion : undefined);
  const isUsed = typeof typedVersion === 'string' && ofCreation.etcdVersion === settings.etcdVersion;
  const warnings = warningsOf({ ...settings, ...(isUsed && { etcdVersion: typedVersion }) }, parsed);
  return { cluster, settings, ...(warnings.length > 0 && { warnings }) };
}

/** Returns the first line of a start. The folder knows only the first release and layout, which operations change. */
export function describeCluster(folder: string, cluster: ClusterChoice): string {
  if (savedCluster(folder) !== null) return `Existing cluster, data in ${folder}`;
  const { etcd, members, farMembers } = cluster;
  const layout = listMembers(cluster);
  const size = farMembers ? `${layout.join(' + ')} members in ${nameRegions(layout)}` : countText(members, 'member');
  return `etcd ${etcd}, ${size}, data in ${folder}`;
}

/** Returns the lines that tell where the settings come from, and which ones of cdk.json are not used. */
export function describeSettings(
  { cluster, settings, warnings = [] }: Choice,
  ofCdkJson: SettingValues,
): readonly string[] {
  const own = only(cluster.settings ?? {}, (name) => !isOfCreation(name));
  const forAws = Object.keys(ofCdkJson).filter((name) => !isTakenFromFile(name) && !(name === 'adopt' && name in own));
  const usable = checked('cdk.json', only(ofCdkJson, isTakenFromFile));
  const local = localPart(usable);
  const used = Object.keys(local).filter((name) => isSame(name, local[name], settings));
  const others = Object.keys(local).filter((name) => !used.includes(name));
  const lists = {
    'Settings from cdk.json': used,
    'Settings that the folder keeps until --unset NAME': Object.keys(own).map((name) => `${name}=${text(own[name])}`),
    'Not used from cdk.json, because they only apply on AWS': [
      ...forAws,
      ...(usable.hostedZone?.id === undefined ? [] : ['hostedZone.id']),
      ...(usable.regions === undefined ? [] : ['the fields of regions other than members']),
    ],
    'Not used from cdk.json, because this cluster has other values': others.map(
      (name) => `${name} (${text(valueIn(settings, name))})`,
    ),
  };
  const lines = Object.entries(lists).flatMap(([title, all]) =>
    all.length === 0 ? [] : `${title}: ${all.join(', ')}`,
  );
  lines.push(...warnings.map((warning) => `Warning: ${warning}`));
  if (settings.etcdVersion === cluster.etcd) return lines;
  return [
    ...lines,
    `etcdVersion is ${settings.etcdVersion}. It does not change the members: npx etcd-appliance upgrade does`,
  ];
}

/** Returns the settings of a creation for which `ClusterChoice` has no field. */
function identityIn(settings: SettingValues): SettingValues {
  const withField = ['regions', 'etcdVersion', 'tls', 'certificateAuthorityGeneration'];
  return only(settings, (name) => isOfCreation(name) && !withField.includes(name));
}

/** A folder without settings is from a release that ignored cdk.json, so its cluster has the defaults. */
function ownSettings({ settings, members, farMembers }: ClusterChoice, fromFile: SettingValues): SettingValues {
  if (settings !== undefined) return settings;
  const ignored = Object.keys(fromFile).filter((name) => !isOfCreation(name) && name !== 'members');
  return {
    ...Object.fromEntries(ignored.map((name) => [name, null])),
    ...(farMembers === undefined && { members }),
  };
}

/** Returns the settings as the defaults of a new cluster. */
function preferred(settings: GivenSettings, isInOneRegion: boolean): Partial<ClusterChoice> {
  const { members, regions, etcdVersion, tls, certificateAuthorityGeneration } = settings;
  const [home, ...far] = isInOneRegion ? [] : (regions ?? []);
  return withoutDefaults({
    members: home?.members ?? members,
    farMembers: home && far.map((one) => one.members),
    etcd: etcdVersion,
    tls,
    authorityGeneration: certificateAuthorityGeneration,
  });
}

/** Unlike the other settings of a creation, the command line can change it. */
function generationIn(given: SettingValues): Pick<StartOptions, 'authorityGeneration'> {
  const name = 'certificateAuthorityGeneration';
  return name in given ? { authorityGeneration: Number(withDefault(name, given[name])) } : {};
}

/** Removes the fields that name resources of an AWS account. */
function localPart({ hostedZone, regions, ...others }: GivenSettings): SettingValues {
  return {
    ...others,
    ...(hostedZone && { hostedZone: { name: hostedZone.name } }),
    ...(regions && { regions: placeLocally(regions.flatMap((one) => (one.retired ? [] : [one.members]))) }),
  };
}

/** @param folder of an existing cluster; null for a new one */
function refuseUnused(given: SettingValues, settings: SettingValues, folder: string | null): void {
  for (const [name, value] of Object.entries(given)) {
    if (isSame(name, value, settings)) continue;
    const actual = text(valueIn(settings, name));
    const asked = `--set ${name} is ${text(value)}`;
    if (folder === null) throw refusal(`${asked}, but another option gives ${actual}; give one of them`);
    throw refusal(`${asked}, but the cluster in ${folder} has ${actual}: ${waysToChange}`);
  }
}

/** Checks each value by itself, and returns it in its plain form. Throws `InvalidInput`. */
function checked(source: string, values: SettingValues): GivenSettings {
  const read: SettingValues = withSource(source, () => readFields(values));
  return Object.fromEntries(Object.keys(values).map((name) => [name, read[name]]));
}

function withSource<Result>(source: string, check: () => Result): Result {
  try {
    return check();
  } catch (error) {
    throw error instanceof Fault ? refusal(`${source}: ${error.message}`) : error;
  }
}

/** Also true for an unknown name, so that it is refused. */
function isTakenFromFile(name: string): boolean {
  return !['never', 'option'].includes(localUseOf(name) ?? '');
}

function isOfCreation(name: string): boolean {
  return localUseOf(name) === 'creation';
}

function isSame(name: string, value: unknown, settings: SettingValues): boolean {
  return isDeepStrictEqual(withDefault(name, value), valueIn(settings, name));
}

function valueIn(settings: SettingValues, name: string): unknown {
  const { regions } = settings;
  return name === 'members' && Array.isArray(regions) ? nameRegions(regions) : withDefault(name, settings[name]);
}

function nameRegions({ length }: readonly unknown[]): string {
  return length === 2 ? 'two regions' : 'three regions';
}

function withDefault(name: string, value: unknown): unknown {
  return value ?? (name === 'members' ? defaults.members : v.getDefault(schema.entries[name as keyof GivenSettings]));
}

function withoutDefaults(values: SettingValues): SettingValues {
  return only(values, (name) => values[name] != null);
}

function only(values: SettingValues, isWanted: (name: string) => boolean): SettingValues {
  return Object.fromEntries(Object.entries(values).filter(([name]) => isWanted(name)));
}

function text(value: unknown): string {
  return typeof value === 'string' ? value : (JSON.stringify(value) ?? 'no value');
}
