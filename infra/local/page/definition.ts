/** The parts of an Amazon States Language definition that the page uses. */

export interface StateDefinition {
  readonly Type: string;
  readonly Comment?: string;
  readonly Next?: string;
  readonly Parameters?: { readonly task?: string; readonly Payload?: { readonly task?: string } };
  readonly End?: boolean;
  readonly Default?: string;
  readonly Choices?: readonly ChoiceRule[];
  readonly Catch?: readonly { readonly ErrorEquals: readonly string[]; readonly Next: string }[];
  readonly Branches?: readonly Definition[];
  readonly ItemProcessor?: Definition;
}

export interface ChoiceRule {
  readonly Next?: string;
  readonly Comment?: string;
  readonly Variable?: string;
  readonly Not?: ChoiceRule;
  readonly And?: readonly ChoiceRule[];
  readonly Or?: readonly ChoiceRule[];
  /** An operator with its operand. */
  readonly [field: string]: unknown;
}

export interface Definition {
  readonly Comment?: string;
  readonly StartAt: string;
  readonly States: Readonly<Record<string, StateDefinition>>;
}

/** @throws SyntaxError if the text is not JSON; Step Functions has checked the rest */
export function parseDefinition(text: string): Definition {
  return JSON.parse(text) as Definition;
}

/** Returns the state machines inside a Map or Parallel. */
export function innerMachines(state: StateDefinition): readonly Definition[] {
  return [...(state.ItemProcessor ? [state.ItemProcessor] : []), ...(state.Branches ?? [])];
}

/**
 * Returns the states at all depths, each container before its content. ASL requires unique names in the whole state
 * machine.
 */
export function allStates(definition: Definition): (readonly [name: string, state: StateDefinition])[] {
  return Object.entries(definition.States).flatMap(([name, state]) => [
    [name, state] as const,
    ...innerMachines(state).flatMap(allStates),
  ]);
}

/** Returns the names of the states that an execution can enter without an error. Only a `Catch` leads to the others. */
export function listUsualStates({ StartAt, States }: Definition): readonly string[] {
  const reached = new Set([StartAt]);
  for (const name of reached) {
    const { Next, Default, Choices = [] } = States[name] ?? {};
    for (const next of [Next, Default, ...Choices.map((rule) => rule.Next)]) if (next) reached.add(next);
  }
  const inner = Object.entries(States).flatMap(([name, state]) => (reached.has(name) ? innerMachines(state) : []));
  return [...reached, ...inner.flatMap(listUsualStates)];
}

/** Returns the label of a Choice's default edge (workflows/states/choices.ts). Executions before 1.1 have none. */
export function defaultLabel({ Comment = '', Choices = [] }: StateDefinition): string {
  const [only, ...others] = Choices;
  const isYesOrNo =
    others.length === 0 && (only?.Comment === 'yes' || (!only?.Comment && only?.BooleanEquals === true));
  return /^Otherwise: (.+)/.exec(Comment)?.[1] ?? (isYesOrNo ? 'no' : 'otherwise');
}

/** This task fails the execution (workflows/parts/redrive.ts). */
export const isHalt = ({ Parameters }: StateDefinition): boolean => Parameters?.Payload?.task === 'halt';
