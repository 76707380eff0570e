/** Recommends the defaults of new clusters where those of an adopted or older cluster cost CPU or memory. Pure. */
import { getUsedBytes, withoutOversized } from '#model/data/oversize.ts';
import { mebibyte } from '#model/data/volumeSpace.ts';
import { keepsManyEntries } from '#model/process/memory.ts';
import type { Description } from '../../../agent/protocol.ts';
import { laterOfNewClusters } from '../../../tasks/deploy/decide/clusterSettings.ts';
import { bytesText, durationText } from '../shared/text.ts';
import { listCurrentDatabases } from './databases.ts';
import type { StatusFacts, UpkeepSettings, Warning } from './facts.ts';

/** Hashing 100 MiB a minute takes about 3 % of a core, which is as much as all other work of an idle agent. */
const harmlessBytesPerSecond = (100 * mebibyte) / 60;

export function recommendUpkeep({ upkeep, group }: StatusFacts): readonly Warning[] {
  if (upkeep === undefined) return [];
  const members = group.instances.flatMap(({ agent }) => (agent?.member ? [agent] : []));
  return [...recommendRarerComparisons(upkeep, members), ...recommendTunedMemory(upkeep, members)];
}

function recommendRarerComparisons(upkeep: UpkeepSettings, members: readonly Description[]): readonly Warning[] {
  // A cluster with one member is not compared.
  if (upkeep.compareDataMiB > 0 || members.length < 2) return [];
  const bytes = Math.max(0, ...withoutOversized(listCurrentDatabases(members)).map(getUsedBytes));
  if (bytes / upkeep.compareDataSeconds <= harmlessBytesPerSecond) return [];
  const interval = durationText(upkeep.compareDataSeconds * 1_000);
  const text = `each member reads all ${bytesText(bytes)} of its data for a comparison every ${interval}. That takes up to a third of a core, and stalls clients where an agent is of an earlier release. Recommended: set "compareDataMiB": ${laterOfNewClusters.compareDataMiB}, which compares less often and restarts no member`;
  return [{ text, page: 'docs/database.md#comparisons' }];
}

function recommendTunedMemory(upkeep: UpkeepSettings, members: readonly Description[]): readonly Warning[] {
  const version = members.flatMap(({ etcd }) => etcd.version ?? []).find(keepsManyEntries);
  const isBounded = members.some(({ log }) => log?.isBounded);
  if (upkeep.tuneMemory || isBounded || version === undefined) return [];
  const text = `etcd ${version} keeps up to 100,000 writes in memory, also if the database is small. Recommended: set "tuneMemory": true, which keeps 10,000 and restarts the members one at a time`;
  return [{ text, page: 'docs/database.md#memory' }];
}
