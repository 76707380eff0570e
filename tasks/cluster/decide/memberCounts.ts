/** Numbers of members in the regions. Pure. */

import type { Layout } from '../../regions/tasks.ts';

/** Maximum number of members in all regions, as etcd recommends (FAQ: "What is maximum cluster size?"). */
export const mostMembers = 7;

/** The members of each region, the home region first. */
export type MemberCounts = readonly number[];

export const listCounts = (layout: Layout): MemberCounts => layout.map(({ members }) => members);

export const sumMembers = (counts: MemberCounts): number => counts.reduce((sum, members) => sum + members, 0);
