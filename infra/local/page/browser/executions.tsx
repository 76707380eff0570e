import type { ExecutionSummary } from '../views.ts';
import { Mark } from './mark.tsx';
import { hashOf } from './selection.ts';
import { dateTimeOf, markOf } from './words.ts';

interface Props {
  /** Null until the first response. */
  readonly list: readonly ExecutionSummary[] | null;
  readonly error: string | null;
  /** ARN of the displayed execution. */
  readonly shown: string | null;
  readonly chosen: () => void;
}

export function Executions({ list, error, shown, chosen }: Props) {
  return (
    <nav aria-label="Executions">
      {error !== null && <p class="fault">{error}</p>}
      {list === null && error === null && <p class="quiet">Loading the executions…</p>}
      {list?.length === 0 && error === null && <p class="quiet">There are no executions yet.</p>}
      <ul class="executions">
        {listOutermost(list ?? []).map((execution) => (
          <Entry key={execution.executionArn} execution={execution} list={list ?? []} {...{ shown, chosen }} />
        ))}
      </ul>
      <p class="quiet">
        The page's data as JSON: <a href="/api">/api</a>
      </p>
    </nav>
  );
}

/** Those that run come first, so that they are in view. */
function listOutermost(list: readonly ExecutionSummary[]): readonly ExecutionSummary[] {
  const outermost = list.filter(({ parent }) => !list.some(({ executionArn }) => executionArn === parent));
  return outermost.sort((a, b) => Number(b.status === 'RUNNING') - Number(a.status === 'RUNNING'));
}

interface EntryProps extends Pick<Props, 'shown' | 'chosen'> {
  readonly execution: ExecutionSummary;
  readonly list: readonly ExecutionSummary[];
}

/** An execution, and below it those that it has started, in their order. */
function Entry({ execution, list, shown, chosen }: EntryProps) {
  const { executionArn, title, name, startDate } = execution;
  const steps = list.filter(({ parent }) => parent === executionArn).reverse();
  return (
    <li>
      <a
        href={hashOf({ execution: executionArn, state: null })}
        aria-current={executionArn === shown ? 'true' : undefined}
        onClick={chosen}
      >
        <strong>{title}</strong>
        <Mark {...markOf(execution)} /> <small class="whole">{dateTimeOf(startDate)}</small>
        {!hasUuid(name) && <small>{name}</small>}
      </a>
      {steps.length > 0 && (
        <ul>
          {steps.map((step) => (
            <Entry key={step.executionArn} execution={step} {...{ list, shown, chosen }} />
          ))}
        </ul>
      )}
    </li>
  );
}

const hasUuid = (name: string): boolean => /[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}/.test(name);
