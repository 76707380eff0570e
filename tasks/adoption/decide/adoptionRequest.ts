/** The input of AdoptCluster. Pure. */

import { dryRun, field, InputFault, machineInput, refuseWith } from '../../input/machineInput.ts';
import { boolean, choice, clusterName, formatValue, list } from '../../input/readers.ts';
import { duration } from '../../input/timeReaders.ts';
import type { AdoptionRequest } from '../tasks.ts';

/** Seconds of one observation of the old members' clients. */
const usualSeconds = 60;
const findings = 'a list with "clients", "limits" or "memory"';

export const adoptionInput = machineInput({
  example: { dryRun: true },
  fields: () => ({
    action: field(
      choice(['adopt', 'resume', 'rollBack', 'abandon', 'finish']),
      'See [adopting](adopting.md).',
      'adopt',
    ),
    confirm: field(clusterName, 'Removes the old members, which cannot be undone.'),
    ignore: field(
      list(choice(['clients', 'limits', 'memory'], findings), findings),
      'Findings that do not stop the adoption.',
    ),
    observeSeconds: field(
      duration(1, 900),
      `How long clients of the old members are observed. With \`legacyNames\`, a member in use is observed up to three times. Default: ${usualSeconds}`,
    ),
    emptyGroup: field(boolean, 'Whether the confirmed execution also empties the old Auto Scaling group.'),
    dryRun,
  }),
  checked({ action, confirm, ignore, observeSeconds, emptyGroup, dryRun }) {
    if (action !== 'adopt' && action !== 'resume')
      refuseWith(`the action "${action}"`, { confirm, ignore, observeSeconds, emptyGroup });
    const observed = { ignore: ignore ?? [], observeSeconds: observeSeconds ?? usualSeconds };
    return { action, confirm, dryRun, ...observed, ...(emptyGroup !== undefined && { emptyGroup }) };
  },
});

/** @throws Fault `InvalidInput`, with the field and the allowed values */
export function checkAdoptionInput(input: unknown, cluster: string): AdoptionRequest {
  const { confirm, ...request } = adoptionInput.read(input);
  if (confirm !== undefined && confirm !== cluster)
    throw new InputFault('confirm', `is ${formatValue(confirm)}; allowed: "${cluster}", the name of this cluster`);
  return { ...request, isConfirmed: confirm !== undefined };
}
