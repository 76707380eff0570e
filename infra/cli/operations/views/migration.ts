/** The plans and the outcomes of `migrate tls` and `migrate regions`. */

import type { RegionChangePlan, RegionChangeReport, RegionMembers } from '../../../../tasks/regions/tasks.ts';
import type { MigrationPlan, MigrationReport } from '../../../../tasks/tls/tasks.ts';
import { listLines, paragraphs } from '../../shared/form.ts';
import { countText } from '../../shared/text.ts';
import { abandonedOutcome, abandonmentPlan, lostWithInstances, type View } from './view.ts';

const served = { plain: 'only plain HTTP', both: 'plain HTTP and TLS', tls: 'only TLS' } as const;
const lockedOut = {
  plain: 'No key. Clients that use TLS can no longer connect.',
  both: 'Nothing. All clients can still connect.',
  tls: 'No key. Clients that use plain HTTP, or have no certificate of this cluster, can no longer connect.',
} as const;

export const tlsView: View<MigrationPlan, MigrationReport> = {
  plan({ cluster, from, to, steps }, { input, typed }) {
    if (input.action === 'abandon') return abandonmentPlan('migration', cluster);
    if (steps.length === 0)
      return {
        title: `confirm that cluster ${cluster} serves ${served[to]}`,
        steps,
        changes: ['No member restarts. A halted migration ends, and releases its lock.'],
        lost: ['Nothing.'],
        undo: ['Not needed.'],
      };
    return {
      title: `let cluster ${cluster} serve ${served[to]}`,
      steps,
      changes: [`The members serve ${served[from]} now, and ${served[to]} afterwards.`],
      lost: [lockedOut[to]],
      undo: [typed('migrate tls', '--to', from)],
    };
  },
  outcome({ cluster, to, abandoned }, { events }) {
    if (abandoned) return abandonedOutcome('migration');
    // The members restart in a nested execution.
    const hasRestarted = events.some((event) => event.taskSubmittedEventDetails?.resourceType === 'states');
    return {
      result: hasRestarted
        ? `Migrated: cluster ${cluster} serves ${served[to]}.`
        : `Nothing to do: cluster ${cluster} already serves ${served[to]}.`,
    };
  },
};

function placesText(members: RegionMembers, { home, second }: Pick<RegionChangePlan, 'home' | 'second'>): string {
  return `${countText(members.home, 'member')} in ${home} and ${members.second || 'none'} in ${second}`;
}

export const regionsView: View<RegionChangePlan, RegionChangeReport> = {
  plan(plan, { typed }) {
    const { cluster, action, second, from, to, steps, losses } = plan;
    if (action === 'abandon') return abandonmentPlan('change of regions', cluster);
    const home = ['--home-members', String(from.home)];
    const back =
      from.second === 0
        ? ['--leave-region', second, ...home]
        : ['--add-region', second, ...home, '--second-members', String(from.second)];
    return {
      title: `move the members of cluster ${cluster}`,
      steps,
      details: listLines('If a region fails afterwards', losses),
      changes: [
        `The cluster has ${placesText(from, plan)} now, and ${placesText(to, plan)} afterwards.`,
        'The instances of the members that leave a region are terminated.',
      ],
      lost: [lostWithInstances],
      undo: ['This moves members back, to new instances:', typed('migrate regions', ...back)],
    };
  },
  outcome: (report) => ({
    details: paragraphs(listLines('Warnings', report.warnings ?? []), listLines('Left for you to do', report.next)),
    ...(report.abandoned
      ? abandonedOutcome('change of regions')
      : { result: `Moved: cluster ${report.cluster} has ${placesText(report.to, report)}.` }),
  }),
};
