/** The plan and the outcome of `adopt`. */
import type { AdoptionPlan, AdoptionReport } from '../../../../tasks/adoption/tasks.ts';
import { listLines, type Plan, paragraphs } from '../../shared/form.ts';
import { countText } from '../../shared/text.ts';
import { abandonedOutcome, type Context, type View } from './view.ts';

export const adoptionView: View<AdoptionPlan, AdoptionReport> = {
  plan: ({ cluster, steps, comparison = [], warnings, toCheck = [], completes }, context) => ({
    title: `${context.input.action === 'rollBack' ? 'roll back the adoption by' : 'adopt the old members into'} cluster ${cluster}`,
    steps,
    details: paragraphs(listLines('Compared', comparison), listLines('Check yourself', toCheck)),
    warnings,
    ...describeEffects(context, completes),
  }),
  destroysOnResuming: ({ completes }) => completes !== undefined,
  outcome(report, { input }) {
    const { inUse, warnings = [], next } = report;
    return {
      details: paragraphs(listLines('In use', inUse), listLines('Warnings', warnings), listLines('Next', next)),
      ...(input.action === 'abandon' ? abandonedOutcome('adoption') : { result: describeResult(report) }),
    };
  },
};

function describeEffects(
  { input, typed }: Context,
  completes: AdoptionPlan['completes'],
): Pick<Plan, 'changes' | 'lost' | 'undo'> {
  const { confirm, ignore } = input;
  const action = completes ?? input.action;
  if (action === 'rollBack')
    return {
      changes: ['The new members are removed.'],
      lost: ['No key. Clients of the new members fail: return them to the old ones first.'],
      undo: [typed('adopt')],
    };
  if (action === 'finish')
    return {
      changes: ['The instances of the old Auto Scaling group are terminated.'],
      lost: ['No key. All files and programs on these instances.'],
      undo: ['Not possible.'],
    };
  if (action === 'abandon')
    return { changes: ['The lock is released.'], lost: ['Nothing.'], undo: [typed('adopt', '--resume')] };
  if (confirm === undefined && action !== 'confirmation')
    return {
      changes: ['The new members join. No old member is removed without --confirm.'],
      lost: ['Nothing.'],
      undo: ['Until the confirmation:', typed('adopt', '--roll-back')],
    };
  // The clients are not observed again once the removal has begun.
  const ignoresClients = completes !== undefined || (Array.isArray(ignore) && ignore.includes('clients'));
  return {
    changes: [`The old members are removed${ignoresClients ? '' : ', unless one of them still serves clients'}.`],
    lost: ['No key. Clients that still use an old member fail.'],
    undo: ['Not possible: a removed member cannot return.'],
  };
}

function describeResult({ cluster, phase, oldMembers, declined }: AdoptionReport): string {
  const old = countText(oldMembers.length, 'old member');
  if (phase === 'serving')
    return declined === undefined
      ? `Joined: the new members serve beside ${old}. Waiting for the confirmation.`
      : 'Refused: no old member was removed. Waiting for the confirmation.';
  if (phase === 'adopted' || phase === 'finished') return `Cluster adopted: ${old} left cluster ${cluster}.`;
  return 'Rolled back: the old cluster is as it was.';
}
