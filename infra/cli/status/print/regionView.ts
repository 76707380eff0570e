/** Formats the status of one region other than the home. Pure. */

import { quorum } from '#model/rules/membership.ts';
import { listCurrentMembers } from '../../../../tasks/cluster/decide/clusterPicture.ts';
import { labelledLines, type Outcome, paragraphs, wrapped } from '../../shared/form.ts';
import { commandLine } from '../../shared/options.ts';
import { durationText, table } from '../../shared/text.ts';
import { homeSilentHeading, type RegionStatus } from '../verdict/regionStatus.ts';
import { cellsOf } from './plainText.ts';

/** @param withMembers returns the lines that stand for the table of the region's members */
export function describeRegion(status: RegionStatus, withMembers = (lines: readonly string[]) => lines): Outcome {
  const { cluster, region, homeRegion, at, instances, problems } = status;
  const rows = instances.map((one) => {
    const { instance, zone, address, role, health, etcd } = cellsOf(one);
    return [instance, zone, address, role, health, etcd, one.agent?.tls?.endsAt ?? '-'];
  });
  const columns = ['instance', 'zone', 'address', 'role', 'health', 'etcd', 'certificates expire'];
  return {
    details: paragraphs(
      [`Cluster ${cluster}, without asking its home region ${homeRegion}. Status of ${at}`],
      withMembers([`Members in ${region}`, ...(rows.length === 0 ? ['  none'] : table([columns, ...rows]))]),
      labelledLines([
        ['Leader', [describeLeader(status)]],
        ['Voters', describeVoters(status)],
        ['Certificates', describeExpiry(status)],
        ['Runbook', [`${commandLine('runbook')} ${homeSilentHeading}`]],
      ]),
      problems.length === 0 ? [] : ['Problems', ...problems.flatMap(({ text }) => wrapped('  - ', text))],
    ),
    result: describeVerdict(status).join(': '),
  };
}

function describeLeader({ leader, instances, region }: RegionStatus): string {
  if (leader === null) return 'none is known';
  return `${leader}, in ${instances.some(({ instanceId }) => instanceId === leader) ? region : 'another region'}`;
}

/** The members of a third region are not asked either, so nothing is known about their health. */
function describeVoters({ instances, region }: RegionStatus): readonly string[] {
  const voters = listCurrentMembers(instances)?.filter(({ isLearner }) => !isLearner);
  if (voters === undefined) return [];
  const here = voters.filter(({ name }) => instances.some(({ instanceId }) => instanceId === name)).length;
  const count = `${here} of ${voters.length} are in ${region}, and the quorum is ${quorum(voters.length)}.`;
  const limit = 'This status checks no other voter, so read that of each other region too.';
  return [here >= quorum(voters.length) ? count : `${count} ${limit}`];
}

function describeExpiry({ certificatesExpireAt, at, region, homeRegion }: RegionStatus): readonly string[] {
  if (certificatesExpireAt === null) return [];
  const leftMs = Date.parse(certificatesExpireAt) - Date.parse(at);
  const when = leftMs > 0 ? `expires in ${durationText(leftMs)}, at ${certificatesExpireAt}` : 'has expired';
  return [`Among the members in ${region}, the first ${when}. Only the signer in ${homeRegion} can renew them.`];
}

export function describeVerdict({ serves, cluster, region }: RegionStatus): readonly [word: string, text: string] {
  if (serves === null) return ['Unknown', `the agents in ${region} do not show whether cluster ${cluster} serves.`];
  return serves
    ? ['Serving', `cluster ${cluster} has a quorum, and answers in ${region}.`]
    : ['Not serving', `no member of cluster ${cluster} in ${region} has a leader.`];
}
