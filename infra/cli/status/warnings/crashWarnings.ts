/** Warns of recent crashes of etcd and of the agents, also if each restart has succeeded. Pure. */
import { mostCountedCrashes, type RecentCrashes, recentHours } from '#model/process/crashes.ts';
import type { Heading } from '#model/reports/codes.ts';
import { countText } from '../../shared/text.ts';
import { type StatusFacts, toWarning, type Warning } from '../facts.ts';

type MemberCrashes = RecentCrashes & { readonly instanceId: string };

const programs = [
  { program: 'etcd', name: 'etcd', heading: 'member-crash-looping' },
  { program: 'agent', name: 'the agent', heading: 'agent-restarting' },
] as const;
const togetherWithinMs = 120_000;

export function warnOfCrashes({ group }: StatusFacts): readonly Warning[] {
  return programs.flatMap(({ program, name, heading }) => {
    const members = group.instances.flatMap(({ instanceId, agent }) => {
      const crashes = agent?.recentCrashes?.[program];
      return crashes == null ? [] : [{ ...crashes, instanceId }];
    });
    return describeCrashes(name, heading, members);
  });
}

function describeCrashes(name: string, heading: Heading, members: readonly MemberCrashes[]): readonly Warning[] {
  const [newest] = members.toSorted((a, b) => b.last.atMs - a.last.atMs);
  if (newest === undefined) return [];
  const count = members.reduce((sum, one) => sum + one.count, 0);
  const ofMemory = members.reduce((sum, one) => sum + one.ofMemory, 0);
  const together = members.filter(({ last }) => newest.last.atMs - last.atMs <= togetherWithinMs).length;
  const atLeast = members.some((one) => one.count >= mostCountedCrashes) ? 'at least ' : '';
  const places = members.map((one) => `${one.count} on ${one.instanceId}`).join(', ');
  const sentences = [
    `${name} has crashed ${atLeast}${countText(count, 'time')} in the last ${recentHours} hours: ${places}`,
    ...(ofMemory > 0 ? [`The likely cause${ofMemory < count ? ` of ${ofMemory}` : ''} is a lack of memory`] : []),
    ...(together > 1
      ? [`It crashed on ${together} instances within two minutes, so look for a cause that they share`]
      : []),
    `The last crash was at ${new Date(newest.last.atMs).toISOString()} on ${newest.instanceId} (${newest.last.cause})`,
  ];
  return [toWarning(ofMemory > 0 ? 'memory-low' : heading, sentences.join('. '))];
}
