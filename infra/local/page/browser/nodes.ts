/** The members as the picture shows them, and their places in it. Pure. */
import { conditionText } from '#model/reports/diagnosisText.ts';
import { regionOfZone } from '#model/rules/regions.ts';
import type { MembersView, MemberView, StateStatus, UpkeepView } from '../views.ts';
import { healthStatus } from './words.ts';

interface Look {
  readonly status: StateStatus;
  /** Empty for a healthy voter. */
  readonly state: string;
}

export interface Node extends Look, Pick<MemberView, 'instanceId' | 'name' | 'zone' | 'version'> {
  readonly leads: boolean;
}

/**
 * Returns the instances, and the voters that have none.
 * @param changed the ids of the instances that are being changed
 * @param away the regions that were taken away
 */
export function listNodes(
  { members, upkeep }: MembersView,
  changed: readonly string[],
  away: readonly string[],
): readonly Node[] {
  const present = members.map((member): Node => {
    const isAway = away.includes(regionOfZone(member.zone) ?? '');
    const look = isAway ? ({ status: 'failed', state: 'no answer' } as const) : describeState(member, upkeep);
    const isChanged = look.status === 'succeeded' && changed.includes(member.instanceId);
    return {
      ...member,
      ...look,
      ...(isChanged && { status: 'running', state: 'changing' }),
      leads: member.role === 'leader',
    };
  });
  const absent = upkeep.voters
    .filter((voter) => members.every(({ name, instanceId }) => ![name, instanceId].includes(voter.name)))
    .map(({ name, zone }): Node => {
      return {
        instanceId: name,
        name,
        zone: zone ?? '',
        version: null,
        leads: false,
        status: 'failed',
        state: 'no instance',
      };
    });
  return [...present, ...absent];
}

const healthWords = { converging: 'not ready', unhealthy: 'unhealthy', unknown: 'no answer' } as const;

function describeState({ instanceId, health, condition, role }: MemberView, upkeep: UpkeepView): Look {
  const { joining, leaving, surplus, wait } = upkeep;
  if (joining?.includes(instanceId)) return { status: 'running', state: role === 'learner' ? role : 'joining' };
  if (surplus?.includes(instanceId)) return { status: 'aborted', state: 'not a member' };
  if (leaving?.includes(instanceId)) return { status: 'running', state: 'leaving' };
  const isUp = upkeep.voters.some(({ name, state }) => name === instanceId && state === 'up');
  // An agent also reports `converging` while its member serves, such as after an election.
  if (health === 'healthy' || (isUp && health === 'converging' && condition === undefined))
    return { status: 'succeeded', state: '' };
  const blocks = wait?.isBlocked && wait.instanceId === instanceId;
  const isSick = blocks || (condition !== undefined && condition !== conditionText.catchingUp);
  return { status: isSick ? 'failed' : healthStatus[health], state: condition ?? healthWords[health] };
}

/** In percent of a region's box. */
export interface Point {
  readonly x: number;
  readonly y: number;
}

/** Places the members on a ring that fills the box, so that the link between any two is visible. */
export function placeOnRing(count: number): readonly Point[] {
  if (count < 3)
    return count === 2
      ? [
          { x: 0, y: 0 },
          { x: 100, y: 0 },
        ]
      : [{ x: 50, y: 0 }];
  const angles = Array.from({ length: count }, (_, at) => ((2 * at - (count % 2 === 0 ? 1 : 0)) * Math.PI) / count);
  const stretch = (values: readonly number[]) =>
    values.map((value) => (100 * (value - Math.min(...values))) / (Math.max(...values) - Math.min(...values)));
  const ys = stretch(angles.map((angle) => -Math.cos(angle)));
  return stretch(angles.map((angle) => -Math.sin(angle))).map((x, at) => ({ x, y: ys[at] ?? 0 }));
}
