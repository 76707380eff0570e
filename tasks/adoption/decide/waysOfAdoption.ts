/** The ways out of a halted adoption, by the rules of its plan. Pure. */

import { type AdoptionRecord, hasReached } from '#model/record/adoption.ts';
import type { WayOut } from '#model/reports/wayOut.ts';
import { buildAbandonment, type HaltFacts, omitFields, remarkOnUnreadInput } from '../../advice/decide/wayOut.ts';
import type { AdoptionRequest } from '../tasks.ts';
import { whyActionIsRefused } from './adoptionPhases.ts';

const machine = 'AdoptCluster';

type Adoption = Pick<AdoptionRecord, 'phase'> | null;

function selectAdoption({ adoption: phase = 'none' }: HaltFacts): Adoption {
  return phase === 'none' ? null : { phase };
}

export function listWaysOfAdoption(facts: HaltFacts): readonly WayOut[] {
  const { haltedInput = {} } = facts;
  const adoption = selectAdoption(facts);
  const abandon = buildAbandonment(machine);
  if (adoption?.phase === 'rolledBack' || haltedInput.action === 'abandon') return [abandon];

  const offerIfAllowed = (kind: WayOut['kind'], action: AdoptionRequest['action'], goal: string): readonly WayOut[] =>
    adoption !== null && whyActionIsRefused(adoption, { action, isConfirmed: false }, true) === null
      ? [{ kind, machine, input: { action }, goal }]
      : [];
  const back = offerIfAllowed('back', 'rollBack', 'remove the new members and keep the old cluster');
  if (hasReached(adoption, 'leaving') || haltedInput.action === 'rollBack')
    return [...back, ...offerIfAllowed('resume', 'adopt', 'adopt the cluster after all'), abandon];
  if (haltedInput.action === 'finish')
    return [...offerIfAllowed('resume', 'finish', 'terminate the old instances'), abandon];

  // The record keeps the choice of `emptyGroup`.
  const input = { action: 'resume', ...omitFields(haltedInput, 'action', 'confirm', 'emptyGroup') };
  const goal = hasReached(adoption, 'removing') ? 'complete the confirmed adoption' : 'continue up to the confirmation';
  return [{ kind: 'resume', machine, input, goal, ...remarkOnUnreadInput(facts) }, ...back, abandon];
}
