/** The form of one state machine. If its input can change the cluster, Start appears only below the plan of the same input. */

import { useState } from 'preact/hooks';
import { formatInput } from '#model/reports/wayOut.ts';
import { isTooDeep } from '../../../../tasks/input/nesting.ts';
import { dryRunPrefix } from '../../../cli/executions/names.ts';
import { parseFields, readsOnly } from '../titles.ts';
import { hasDryRun, validateStart } from '../validate.ts';
import type { ExecutionView } from '../views.ts';
import { ApiError, executionPath, getJson, postJson } from './api.ts';
import { Button, CopyButton } from './button.tsx';
import { useLoaded } from './loaded.ts';
import { Plan } from './plan.tsx';
import { inputToPlan, inputToStart } from './plannedInput.ts';
import type { Input, mainOperations, Surroundings } from './startFields.tsx';
import { Sentence, Text } from './text.tsx';
import { WaysOut } from './waysOut.tsx';
import { statusLine } from './words.ts';

interface Props {
  readonly stateMachineArn: string;
  /** JSON text. */
  readonly firstInput: string;
  readonly Fields: (typeof mainOperations)[string]['Fields'] | undefined;
  /** Whether the operation has no rollback. */
  readonly isFinal: boolean;
  readonly surroundings: Surroundings;
  readonly version: number;
  readonly started: (executionArn: string) => void;
}

interface Fault {
  readonly field: string | null;
  readonly message: string;
}

interface DryRun {
  /** What the form contained. */
  readonly text: string;
  readonly input: Input;
  readonly arn: string;
}

export function StartForm({ stateMachineArn, firstInput, Fields, isFinal, surroundings, version, started }: Props) {
  const [text, setText] = useState(firstInput);
  const [name, setName] = useState('');
  const [fault, setFault] = useState<Fault | null>(null);
  const [dryRun, setDryRun] = useState<DryRun | null>(null);
  const input = parseInput(text);
  const planPath = dryRun?.text === text ? executionPath(dryRun.arn) : null;
  const planned = useLoaded(planPath, version, getJson<ExecutionView>).value;
  const hasPlan = planned?.status === 'SUCCEEDED' && !(planned.plan && 'result' in planned.plan);
  const isRead = input !== null && readsOnly(stateMachineArn, input);
  const needsPlan = hasDryRun(stateMachineArn) && !isRead;

  /** @returns the ARN of the execution, or null after a fault */
  async function send(fields: { readonly input: string; readonly name: string }): Promise<string | null> {
    const request = { stateMachineArn, ...fields };
    const checked = validateStart(request);
    setFault(checked.ok ? null : checked);
    if (!checked.ok) return null;
    try {
      return (await postJson<{ executionArn: string }>('/api/executions', request)).executionArn;
    } catch (error) {
      setFault({ field: error instanceof ApiError ? error.field : null, message: (error as Error).message });
      return null;
    }
  }
  async function plan(): Promise<void> {
    const toPlan = input && inputToPlan(stateMachineArn, input, Date.now());
    const asDryRun = toPlan === null ? text : JSON.stringify({ ...toPlan, dryRun: true });
    const arn = await send({ input: asDryRun, name: `${dryRunPrefix}${crypto.randomUUID()}` });
    setDryRun(arn === null || toPlan === null ? null : { text, input: toPlan, arn });
  }
  async function start(): Promise<void> {
    const asPlanned = hasPlan && dryRun ? inputToStart(stateMachineArn, dryRun.input, planned.output) : null;
    const arn = await send({ input: asPlanned === null ? text : JSON.stringify(asPlanned), name });
    if (arn !== null) started(arn);
  }
  const describe = (field: string) => ({
    'aria-invalid': fault?.field?.split('.')[0] === field,
    'aria-describedby': 'start-fault',
  });

  return (
    <div class="start">
      {Fields && (
        <div class="fields">
          <Fields
            {...surroundings}
            input={input ?? {}}
            set={(next) => setText(formatInput(parseFields(JSON.stringify(next))))}
          />
        </div>
      )}
      <div class="fields json">
        <label>
          Input for the Step Functions console (JSON)
          <textarea
            {...describe('input')}
            rows={2}
            spellcheck={false}
            value={text}
            onInput={({ currentTarget }) => setText(currentTarget.value)}
          />
        </label>
        <label>
          Name (optional)
          <input {...describe('name')} value={name} onInput={({ currentTarget }) => setName(currentTarget.value)} />
        </label>
      </div>
      {isRead && <p class="quiet">This input only reads the archive. Keys return to the cluster with "put": true.</p>}
      <p class="fault" id="start-fault" role="alert">
        {fault && `${fault.field?.replace(/^input\./, '').concat(' ') ?? ''}${fault.message}`}
      </p>
      <div role="status" aria-label="Plan">
        {planPath !== null && <Planned view={planned} />}
      </div>
      {planned && <WaysOut ways={planned.ways} origin={planned} />}
      <div class="buttons end">
        <CopyButton key={text} text={text} what="JSON" />
        {needsPlan && (
          <Button kind={hasPlan ? '' : 'primary'} act={plan}>
            Show the plan
          </Button>
        )}
        {(!needsPlan || (hasPlan && input?.dryRun !== true)) && (
          <Button kind={isFinal ? 'danger' : 'primary'} act={start}>
            Start
          </Button>
        )}
      </div>
    </div>
  );
}

function Planned({ view }: { view: ExecutionView | null }) {
  if (view === null || view.status === 'RUNNING') return <p class="quiet">A dry run makes the plan…</p>;
  if (view.plan)
    return (
      <>
        {view.missed && <p class="notice">{view.missed}</p>}
        <Plan plan={view.plan} />
      </>
    );
  if (view.status === 'SUCCEEDED') return <Text title="Result of the dry run" json={view.output} />;
  return (
    <p class="notice">
      <Sentence text={statusLine(view)} />
    </p>
  );
}

/** Returns null unless the text is a JSON object within the limit on nesting. */
function parseInput(text: string): Input | null {
  try {
    const input = text.trimStart().startsWith('{') ? parseFields(text) : null;
    return isTooDeep(input) ? null : input;
  } catch {
    return null;
  }
}
