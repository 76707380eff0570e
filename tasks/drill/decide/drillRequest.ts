/** The input of Drill. Pure. */
import { failures, freezeSeconds } from '#model/rules/drill.ts';
import { dryRun, field, InputFault, machineInput, refuseWith } from '../../input/machineInput.ts';
import { choice } from '../../input/readers.ts';
import { duration } from '../../input/timeReaders.ts';
import type { CheckedDrill } from '../tasks.ts';

export const drillInput = machineInput({
  example: { failure: 'crash', dryRun: true },
  fields: () => ({
    failure: field(choice(failures), 'Required. [What happens](drills.md#the-failures) to the leader.'),
    seconds: field(
      duration(freezeSeconds.least, freezeSeconds.most),
      `Duration of a freeze. Default: ${freezeSeconds.usual}`,
    ),
    dryRun,
  }),
  checked({ failure, seconds, ...given }): CheckedDrill {
    if (failure === undefined) throw new InputFault('failure', 'is missing; allowed: "crash", "freeze" or "terminate"');
    if (failure === 'freeze') return { failure, seconds: seconds ?? freezeSeconds.usual, ...given };
    refuseWith(`the failure "${failure}"`, { seconds });
    return { failure, ...given };
  },
});
