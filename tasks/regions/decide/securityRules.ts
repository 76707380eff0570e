/** Checks the security groups between the members of two regions. Pure. */

import { clientPort, peerPort } from '#model/dns/addresses.ts';
import type { MemberSecurityGroups, SecurityRule } from '../../aws/securityGroups.ts';
import { isCovered } from '../../input/ipv4Blocks.ts';

const ports = [clientPort, peerPort] as const;

/** Returns whether the rules allow TCP connections on this port for every address of the block. */
export function admits(rules: readonly SecurityRule[], block: string, port: number): boolean {
  const fitting = rules.filter(
    ({ protocol, fromPort, toPort }) =>
      protocol === '-1' || (['tcp', '6'].includes(protocol) && fromPort <= port && port <= toPort),
  );
  return isCovered(
    block,
    fitting.map((rule) => rule.block),
  );
}

export interface OtherMembers {
  readonly region: string;
  readonly blocks: readonly string[];
}

/** Returns the missing rules between these members and those of the other region. */
export function securityProblems({ region, groups }: MemberSecurityGroups, other: OtherMembers): readonly string[] {
  if (groups.length === 0) return [`members in ${region} have no security group: deploy that region's stack again`];
  const names = groups.map(({ id }) => id).join(', ');
  return [
    ...describeClosedPorts(
      groups.flatMap(({ inbound }) => inbound),
      other.blocks,
    ).map(
      (what) =>
        `${names} in ${region} does not allow connections from members in ${other.region} (${what}): add that inbound rule`,
    ),
    ...describeClosedPorts(
      groups.flatMap(({ outbound }) => outbound),
      other.blocks,
    ).map(
      (what) =>
        `${names} in ${region} does not allow connections to members in ${other.region} (${what}): add that outbound rule`,
    ),
  ];
}

/** Combines ports with the same blocks in one entry: `tcp 2379 and 2380, 10.43.3.0/24`. */
function describeClosedPorts(rules: readonly SecurityRule[], blocks: readonly string[]): readonly string[] {
  const missing = ports.map((port) => ({ port, blocks: blocks.filter((block) => !admits(rules, block, port)).join() }));
  return [...Map.groupBy(missing, (one) => one.blocks)].flatMap(([shut, same]) =>
    shut === '' ? [] : [`tcp ${same.map(({ port }) => port).join(' and ')}, ${shut.replaceAll(',', ', ')}`],
  );
}
