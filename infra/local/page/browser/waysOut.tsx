/** The ways out of a halt. A button only fills in the form, so that the operator reads the input before it starts. */

import { useState } from 'preact/hooks';
import { formatInput, type WayOut } from '../../../../tasks/shared/decide/wayOut.ts';
import { formatCommand } from '../heldLock.ts';
import type { UpkeepView } from '../views.ts';

interface Props {
  /** Undefined until it has been read. */
  readonly upkeep: UpkeepView | undefined;
  /** Null on a read-only page. */
  readonly choose: ((way: WayOut) => void) | null;
}

export function WaysOut({ upkeep, choose }: Props) {
  const [copyResult, setCopyResult] = useState('');
  const ways = upkeep?.lock?.held?.ways ?? upkeep?.waysWithoutLock ?? [];
  if (upkeep === undefined || ways.length === 0) return null;
  const unlockCommand = formatCommand('unlock', upkeep);

  /** `unlock` has no state machine, and so no form. */
  function copyUnlockCommand(): void {
    navigator.clipboard.writeText(unlockCommand).then(
      () => setCopyResult('The command is copied. Run it in a terminal.'),
      () => setCopyResult('Run this command in a terminal.'),
    );
  }

  return (
    <ol class="ways" aria-label="Ways out, the best first">
      {ways.map((way, at) => {
        const { machine, input, goal, remark } = way;
        const label = goal.charAt(0).toUpperCase() + goal.slice(1);
        return (
          <li key={goal}>
            {choose === null ? (
              <strong>{label}</strong>
            ) : (
              <button
                type="button"
                class={at === 0 ? 'primary' : ''}
                onClick={() => (machine === null ? copyUnlockCommand() : choose(way))}
              >
                {label}…
              </button>
            )}
            <small>
              <code>{machine === null ? unlockCommand : `${machine} ${formatInput(input)}`}</code>
            </small>
            {machine === null && <small role="status">{copyResult}</small>}
            {remark && <small>{remark}.</small>}
          </li>
        );
      })}
    </ol>
  );
}
