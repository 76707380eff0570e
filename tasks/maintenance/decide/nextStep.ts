/** Chooses what Maintenance does next. Pure. */
import type { Wording } from '#model/reports/findings.ts';
import type { GroupState } from '../../aws/group.ts';
import { type DrainFacts, warnOfExposedRegions } from '../../cluster/decide/regionExposure.ts';
import type { Job, NextStep, Run } from '../tasks.ts';
import { type MaintainedInstance, type MaintenanceFacts, newestPatch, patchWaitMs } from './facts.ts';
import { dayMs } from './window.ts';

/** The first attempt can fail because an instance is lost meanwhile. */
const attempts = 2;
/** Backups are daily, and one can take an hour. */
const recentBackupMs = dayMs + 2 * 3_600_000;

/** Returns the work that is due. The trial of an image is late in the order: if it fails, it can use up the window. */
export function jobsOf(facts: MaintenanceFacts, { until }: Run): readonly Job[] {
  const rotation = (name: Job['name'], why: string, isDue: (one: MaintainedInstance) => boolean): Job[] => {
    const instances = facts.instances.filter(isDue).map(({ instanceId }) => instanceId);
    const input = { reason: `maintenance: ${why}`, instances, until, ...(name === 'newImage' && { newImage: true }) };
    return instances.length === 0 ? [] : [{ name, text: `replace ${instances.join(', ')}: ${why}`, input }];
  };
  const needsTrial = ({ allowsTrial, image, launchImage, newestImage }: MaintainedInstance) =>
    allowsTrial && newestImage !== null && ![image, launchImage].includes(newestImage);
  const to = facts.patchEtcd ? newestPatch(facts, patchWaitMs) : null;
  // A restart of the only member would stop the cluster.
  const how = facts.instances.length === 1 && { strategy: 'replace' };
  return [
    ...rotation('retirement', 'scheduled event of EC2', ({ event }) => event !== null),
    ...(to === null ? [] : [{ name: 'patch', text: `upgrade etcd to ${to}`, input: { to, ...how, until } } as const]),
    ...rotation('newImage', 'new image', needsTrial),
    ...rotation('oldImage', 'old image', (one) => one.image !== one.launchImage && one.image !== one.newestImage),
  ];
}

/** Returns a warning for each region on which the cluster depends while these jobs replace its instances. */
export function warnOfRotations(
  jobs: readonly Job[],
  groups: readonly GroupState[],
  facts: DrainFacts,
): readonly string[] {
  const replaced = jobs.flatMap(({ input }) => input.instances ?? []);
  const regions = groups.map((group) => ({
    region: group.region,
    voters: group.desiredCapacity,
    isReplaced: group.instances.some(({ instanceId }) => replaced.includes(instanceId)),
  }));
  return warnOfExposedRegions(regions, facts);
}

/** @param at ISO 8601 */
export function backupProblems(at: string | undefined, nowMs: number): readonly string[] {
  if (at === undefined) return ['the cluster has no backup'];
  return nowMs - Date.parse(at) > recentBackupMs ? [`the last backup was made at ${at}, more than a day ago`] : [];
}

export interface StepFacts {
  readonly run: Run;
  readonly jobs: readonly Job[];
  /** Names of the jobs that this execution has started, once for each attempt. */
  readonly tried: readonly string[];
  /** Why no member may be changed now. */
  readonly problems: readonly Wording[];
  /** Whether a job may be missing, because a member did not answer. */
  readonly isUnsure: boolean;
  /** Whether an operator has paused the cluster, or one of its instances. That stops only the window. */
  readonly isPaused?: boolean;
  /** Whether an alarm of the application fires already, or its state is unknown. */
  readonly skipsPatch?: boolean;
  /** Whether the alarms were not watched to the end of this execution's patch. It then reports that patch's failure. */
  readonly isPatchUnproven?: boolean;
  readonly nowMs: number;
}

/** `refused`: the problems have kept all work from starting. */
export function nextStep(facts: StepFacts): NextStep | { step: 'refused' } {
  const { run, jobs, tried, problems, isUnsure, isPaused, nowMs } = facts;
  if (run.dryRun) return { step: 'checked', tried };
  if (jobs.length === 0 && !isUnsure) return { step: facts.isPatchUnproven ? 'unfinished' : 'done', tried };
  const isOver = nowMs >= Date.parse(run.until);
  if (isPaused && run.scheduled) return { step: isOver ? 'unfinished' : 'wait', tried };
  // An operator gets the answer at once.
  if (problems.length > 0 && tried.length === 0 && (isOver || !run.scheduled)) return { step: 'refused' };
  const allowed = jobs.filter(({ name }) => name !== 'patch' || !facts.skipsPatch);
  const job = allowed.find(({ name }) => tried.filter((one) => one === name).length < attempts);
  if (isOver || (job === undefined && !isUnsure)) return { step: 'unfinished', tried };
  if (job === undefined || problems.length > 0) return { step: 'wait', tried };
  return { step: job.name === 'patch' ? 'upgrade' : 'rotate', input: job.input, tried: [...tried, job.name] };
}
