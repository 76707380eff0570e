/** The steps of a recovery's plan. The command and the page group them by their kind. Pure. */

/** `repeated`: another field of the plan has the same fact. */
export type StepKind = 'action' | 'warning' | 'release' | 'clients' | 'space' | 'loss' | 'repeated';

/** A sentence alone is an action. */
export type Step = string | { readonly kind: StepKind; readonly text: string };

export function ofKind(kind: StepKind, ...texts: readonly string[]): readonly Step[] {
  return texts.map((text) => ({ kind, text }));
}

export function toStepFields(steps: readonly Step[]) {
  return {
    steps: steps.map((step) => (typeof step === 'string' ? step : step.text)),
    stepKinds: steps.map((step) => (typeof step === 'string' ? 'action' : step.kind)),
  };
}
