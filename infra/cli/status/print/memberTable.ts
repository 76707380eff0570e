/** The table of the members on a terminal: every voter, wherever it is, and the instances that do not vote. */
import { regionOfZone } from '#model/rules/regions.ts';
import { listCutOffMembers } from '../../../../tasks/cluster/decide/brokenLinks.ts';
import { isStopped } from '../../../../tasks/cluster/decide/clusterPicture.ts';
import { unknownState } from '../../../../tasks/cluster/decide/instanceFacts.ts';
import { paint, type Style } from '../../shared/colour.ts';
import { shortName } from '../../shared/memberNames.ts';
import { table } from '../../shared/text.ts';
import type { InstanceFacts } from '../facts.ts';
import type { Voter } from '../verdict/clientService.ts';
import { cellsOf } from './plainText.ts';

/** One of the two can be missing. */
interface Row {
  readonly name: string;
  readonly region: string | null;
  readonly zone: string | null;
  readonly voter: Voter | undefined;
  readonly instance: InstanceFacts | undefined;
  /** It has no fault of its own, and fails because of a broken link. */
  readonly isCutOff: boolean;
}

/** @param firstRegion its members stand first */
export function memberTable(
  voters: readonly Voter[],
  instances: readonly InstanceFacts[],
  firstRegion?: string,
): readonly string[] {
  const existing = instances.filter(({ isTerminated }) => !isTerminated).map(({ instanceId }) => instanceId);
  const names = [...new Set([...voters.map(({ name }) => name), ...existing])];
  if (names.length === 0) return ['  no members'];
  const orderOf = ({ region, zone, name }: Row): string =>
    `${region === firstRegion ? 0 : 1} ${zone ?? region ?? '~'} ${name}`;
  const rows = names.map((name) => findRow(name, voters, instances)).sort((a, b) => (orderOf(a) < orderOf(b) ? -1 : 1));
  const [header = '', ...lines] = table([
    ['member', 'region', 'instance', 'role', 'etcd', 'health'],
    ...rows.map((row) => [
      shortName(row.name, row.zone, names),
      row.region ?? '-',
      row.name,
      describeRole(row),
      row.instance?.agent?.etcd.version ?? '-',
      // The last column has no padding, which would count the characters of the colour.
      paint(chooseStyle(row), describeHealth(row)),
    ]),
  ]);
  return [paint('bold', header), ...lines];
}

function findRow(name: string, voters: readonly Voter[], instances: readonly InstanceFacts[]): Row {
  const voter = voters.find((one) => one.name === name);
  const instance = instances.find(({ instanceId }) => instanceId === name);
  const isCutOff = listCutOffMembers(instances).includes(name);
  const zone = instance?.zone ?? voter?.zone ?? null;
  return { name, region: voter?.region ?? regionOfZone(zone ?? ''), zone, voter, instance, isCutOff };
}

function describeRole({ voter, instance }: Row): string {
  const own = instance === undefined ? '-' : cellsOf(instance).role;
  if (voter === undefined) return own;
  if (voter.isLeader) return 'leader';
  return own === 'follower' ? own : 'voter';
}

function describeHealth({ voter, instance, isCutOff }: Row): string {
  if (isCutOff) return 'partitioned';
  if (instance === undefined) return voter?.state ?? '-';
  if (instance.isTerminated) return 'terminated';
  if (isStopped(instance)) return instance.state ?? '';
  const { health, state } = cellsOf(instance);
  const seen = instance.agent === null && voter !== undefined ? `${voter.state}, agent ${health}` : health;
  return ['InService', unknownState].includes(state) ? seen : `${seen}, ${state}`;
}

function chooseStyle(row: Row): Style {
  if (row.voter?.state === 'down') return 'red';
  return ['healthy', 'up'].includes(describeHealth(row)) ? 'green' : 'yellow';
}
