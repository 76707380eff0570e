/** The graph of an execution, or of the nested one in which it runs or has ended, and the selected state. */

import { useRef } from 'preact/hooks';
import { shortName } from '../titles.ts';
import type { ExecutionView } from '../views.ts';
import { executionPath, getJson, getText } from './api.ts';
import { StateDetails } from './details.tsx';
import { focusState, StepGraph } from './graph.tsx';
import { useLoaded } from './loaded.ts';
import { hashOf } from './selection.ts';

interface Props {
  readonly arn: string;
  readonly version: number;
  /** Name of the selected state. */
  readonly state: string | null;
  /** @param of ARN of the execution whose graph has the state */
  readonly select: (state: string | null, of: string) => void;
}

export function GraphPane({ arn, version, state, select }: Props) {
  const view = useLoaded(executionPath(arn), version, getJson<ExecutionView>).value;
  // A selected state belongs to the outer execution.
  const nested = state === null ? (view?.nested ?? view?.endedIn ?? null) : null;
  const inner = useLoaded(nested && executionPath(nested), version, getJson<ExecutionView>).value;
  const drawn = nested === null ? view : inner;
  // The graph of an execution changes only with a redrive or a loss.
  const unfoldings = (view?.redrives ?? 0) + (view?.hasLostInstance ? 1 : 0);
  const graph = useLoaded(`${executionPath(nested ?? arn)}/graph`, unfoldings, getText);
  const chosen = useRef(false);
  const outerState = view?.states.find(({ status }) => ['running', 'caught', 'aborted'].includes(status))?.name ?? null;
  const outer =
    nested === null ? { execution: view?.parent ?? null, state: null } : { execution: arn, state: outerState };

  return (
    <section class="card graph" aria-label="Graph">
      <StepGraph
        svg={graph.value}
        error={graph.error}
        states={drawn?.states ?? []}
        selected={state}
        select={(name) => {
          chosen.current = true;
          select(name, nested ?? arn);
        }}
      >
        <h2>
          {drawn ? shortName(drawn.stateMachineArn) : 'Graph'}{' '}
          {outer.execution !== null && <a href={hashOf(outer)}>Show the outer steps</a>}
        </h2>
      </StepGraph>
      {drawn?.goesBack && (
        <p class="remark">This goes back to the older release. The states say “upgrade” in both directions.</p>
      )}
      {state !== null && (
        <StateDetails
          key={`${arn} ${state}`}
          path={executionPath(arn)}
          name={state}
          progress={view?.states.find(({ name }) => name === state) ?? null}
          version={version}
          focus={chosen.current}
          close={() => {
            focusState(state);
            select(null, arn);
          }}
        />
      )}
    </section>
  );
}
