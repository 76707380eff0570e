/** Leaves the ways of a redrive and of a lost instance out of a graph. Each takes half of the picture. Pure. */
import { lossStates, redriveStates } from '../../../workflows/states/stateNames.ts';
import type { Definition, StateDefinition } from './definition.ts';

/** workflows/parts/redrive.ts */
export function withoutRedrive(definition: Definition): Definition {
  const { question } = redriveStates;
  return foldStates(definition, Object.values(redriveStates), question, definition.States[question]?.Default);
}

/** workflows/parts/continueAfterLoss.ts */
export function withoutLoss(definition: Definition): Definition {
  const { find, question } = lossStates;
  return foldStates(definition, Object.values(lossStates), find, definition.States[question]?.Default);
}

/**
 * @param entry the folded state whose edges lead to `exit` instead
 * @param exit undefined if the machine does not have these states
 */
function foldStates(
  definition: Definition,
  folded: readonly string[],
  entry: string,
  exit: string | undefined,
): Definition {
  if (exit === undefined) return definition;
  const skip = (next: string): string => (next === entry ? exit : next);
  const fold = ({ Next, Default, Catch, ...state }: StateDefinition): StateDefinition => ({
    ...state,
    ...(Next !== undefined && !folded.includes(skip(Next)) && { Next: skip(Next) }),
    ...(Default !== undefined && { Default: skip(Default) }),
    ...(Catch && {
      Catch: Catch.map((one) => ({ ...one, Next: skip(one.Next) })).filter((one) => !folded.includes(one.Next)),
    }),
  });
  const kept = Object.entries(definition.States).filter(([name]) => !folded.includes(name));
  return { ...definition, States: Object.fromEntries(kept.map(([name, state]) => [name, fold(state)])) };
}
