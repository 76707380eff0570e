/** The ways out. A button only opens the form, so that the operator reads the plan before the start. */

import type { WayOut } from '#model/reports/wayOut.ts';
import { isUnlock } from '../../../../tasks/advice/decide/wayOut.ts';
import { formatCommand } from '../commands.ts';
import type { UpkeepView } from '../views.ts';
import { Button, CopyButton } from './button.tsx';
import type { Wish } from './start.tsx';
import { Sentence } from './text.tsx';
import { capitalized } from './words.ts';

interface Props {
  readonly upkeep: UpkeepView;
  /** Null on a read-only page. */
  readonly wish: ((wish: Wish) => void) | null;
}

export function WaysOut({ upkeep, wish }: Props) {
  const ways = upkeep.lock?.held?.ways ?? upkeep.waysWithoutLock ?? [];
  if (ways.length === 0) return null;
  return (
    <ol class="ways" aria-label="Ways out, the best first">
      {ways.map((way, at) => (
        <li key={way.goal}>
          <Way way={way} isBest={at === 0} {...{ upkeep, wish }} />
        </li>
      ))}
    </ol>
  );
}

function Way({ way, isBest, upkeep, wish }: Props & { way: WayOut; isBest: boolean }) {
  const goal = <Sentence text={capitalized(way.goal)} />;
  if (way.machine !== null && wish !== null) {
    const isSafe = !way.isFinal && ['resume', 'back'].includes(way.kind);
    return (
      <Button kind={isBest && isSafe ? 'primary' : ''} act={() => wish({ way })}>
        {goal}…{way.isFinal && <small class="fault"> Shows a plan first. Only the step itself cannot be undone.</small>}
      </Button>
    );
  }
  const command = isUnlock(way) ? formatCommand('unlock', upkeep) : null;
  return (
    <p>
      <strong>{goal}.</strong> {way.remark && <Sentence text={`${way.remark}. `} />}
      {command && (
        <>
          <code>{command}</code> <CopyButton text={command} what="the command" />
        </>
      )}
    </p>
  );
}
