/** Formats the plan of an upgrade as text. Pure. */

import { sizeText } from '#model/data/volumeSpace.ts';
import { findDirection } from '../../../tasks/upgrade/decide/direction.ts';
import { changesMinor, selectChanged } from '../../../tasks/upgrade/decide/hop.ts';
import type { Gate, Hop, UpgradePlan } from '../../../tasks/upgrade/tasks.ts';
import { aboutText, table } from '../shared/text.ts';
import { describeHop } from './way.ts';

/** The plan to abandon an upgrade does not ask the members. */
export const isAbandonment = ({ order }: Pick<UpgradePlan, 'order'>): boolean => order.length === 0;

export function planText({
  cluster,
  from,
  to,
  hops,
  order,
  lastBackup,
  releases,
  estimatedSeconds,
  resumedFrom,
  space,
  pointOfNoReturn,
  alarmNotes = [],
  warnings = [],
}: UpgradePlan): string {
  const warningLines = warnings.map((warning) => `  Warning: ${warning}`);
  if (isAbandonment({ order }))
    return [`Plan: abandon the upgrade of ${cluster}, and leave each member with its release`, ...warningLines].join(
      '\n',
    );
  if (hops.length === 0) return `Plan: every member of ${cluster} already runs ${to}`;
  const count = `${hops.length} ${hops.length === 1 ? 'hop' : 'hops'}`;
  const isRollBack = findDirection({ from, to, hops }) === 'rollback';
  const way = isRollBack ? 'rolling back' : 'resuming';
  const resumed = resumedFrom === null ? '' : `, ${way} the upgrade that started ${resumedFrom}`;
  const last = lastBackup === null ? 'none yet' : `${lastBackup.at}, ${lastBackup.key}`;
  const next = hops.some(changesMinor)
    ? `${lastBackup === null ? 'one' : 'another one'} is made before each minor release`
    : `a ${isRollBack ? 'rollback' : 'patch release'} needs none`;
  return [
    `Plan: cluster ${cluster} from ${from} to ${to} in ${count}, about ${aboutText(estimatedSeconds * 1000)}${resumed}`,
    ...hops.flatMap((hop, index) => [`  ${index + 1}. ${hopText(hop)}`, ...hop.gates.map(gateText)]),
    '  Members, in the expected order:',
    ...table(
      selectChanged({ hops, order }).map(({ member, version, leads }) => [
        `  ${member}`,
        version,
        leads ? 'leader' : '',
      ]),
    ),
    `  Last backup: ${last}; ${next}`,
    `  Releases: ${releases.map((one) => `${one.version} (${sources[one.from]})`).join(', ')}`,
    ...(space
      ? [`  Space: ${space.member} needs ${sizeText(space.neededBytes)}, and has ${sizeText(space.freeBytes)} free`]
      : []),
    ...alarmNotes.map((note) => `  Alarms: ${note}`),
    ...(pointOfNoReturn ? [`  Rollback: ${pointOfNoReturn}`] : []),
    ...warningLines,
  ].join('\n');
}

const sources = { bucket: 'the cluster’s bucket', official: 'the etcd project', installed: 'the members' } as const;

export function hopText(hop: Hop): string {
  const { v2Api, turnsV2Api, deletesV2Keys, raftSnapshot } = hop;
  return [
    describeHop(hop),
    ...(hop.replaces ? ['with new instances'] : []),
    ...(deletesV2Keys ? ['v2 keys deleted'] : []),
    ...(v2Api ? ['with the v2 API on'] : []),
    ...(turnsV2Api === 'off' ? ['with the v2 API off'] : []),
    ...(raftSnapshot ? ['then a raft snapshot on every member'] : []),
  ].join(', ');
}

function gateText({ gate, state, reason, source }: Gate): string {
  return `     ${gate} (${state}): ${reason} [${source}]`;
}
