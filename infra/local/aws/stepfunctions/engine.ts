/**
 * The engine of Step Functions. It changes an execution in one transaction: frames, timers, tokens and history events.
 * Only after the commit it calls Lambda functions and starts nested executions. After a crash, `start` repeats the
 * calls that had no response.
 */
import { checkNesting } from '../../../../tasks/input/nesting.ts';
import { atomically } from '../wire/documents.ts';
import type { Authorize, LocalContext } from '../wire/service.ts';
import { advance, begin, endWait } from './advance.ts';
import { childHandlers } from './branches.ts';
import { runCall } from './calls.ts';
import { failureDetails, runtimeError, StatesError } from './errors.ts';
import { type ExecutionRow, ExecutionStore } from './executionStore.ts';
import { type Executor, executionArn, type InvokeLambda, type NewExecution } from './executor.ts';
import type { Frame, TimerRow } from './frame.ts';
import { MachineStore } from './machineStore.ts';
import { handleNestedEnd, stopNested } from './nested.ts';
import { endAll, failFrame, within } from './recovery.ts';
import { redrive } from './redrive.ts';
import { type Effect, Run } from './run.ts';
import { failTask, timeoutFailure } from './tasks.ts';
import { Timers } from './timers.ts';

export class Engine implements Executor {
  readonly store: ExecutionStore;
  readonly machines: MachineStore;
  readonly invokeLambda: InvokeLambda;
  readonly authorize: Authorize;
  readonly log: (line: string) => void;
  readonly #context: LocalContext;
  readonly #timers: Timers;
  readonly #calls = new Set<Promise<void>>();
  #depth = 0;
  #committed: { readonly arn: string; readonly effects: readonly Effect[] }[] = [];
  #stopping = new AbortController();
  #started = false;

  constructor(context: LocalContext, { invokeLambda, authorize }: Pick<Engine, 'invokeLambda' | 'authorize'>) {
    this.#context = context;
    this.store = new ExecutionStore(context.database);
    this.machines = new MachineStore(context.database);
    this.invokeLambda = invokeLambda;
    this.authorize = authorize;
    this.log = context.log;
    this.#timers = new Timers(this.store, (timer) => this.#fire(timer));
  }

  /** Resumes the executions of the last process. */
  start(): void {
    this.#stopping = new AbortController();
    this.#started = true;
    this.#timers.start();
    for (const arn of this.store.running()) {
      this.#isolate(arn, () => {
        // Release 2.0 has stored inputs of any depth.
        checkNesting('the input', JSON.parse(this.store.get(arn)?.input ?? '{}'));
        for (const id of this.store.frameIds(arn)) this.#resume(arn, id);
      });
    }
  }

  /** Stops the engine. Running executions continue with the next `start`, also in another process. */
  async stop(): Promise<void> {
    this.#started = false;
    this.#timers.stop();
    this.#stopping.abort();
    await Promise.all(this.#calls);
  }

  get signal(): AbortSignal {
    return this.#stopping.signal;
  }

  /**
   * Runs `work` on a running execution in one transaction, then continues the execution. Returns undefined if it is not
   * running, or if an exception has failed it.
   */
  transact<T>(arn: string, work: (run: Run) => T): T | undefined {
    return this.#isolate(arn, () => this.#commitIfRunning(arn, work));
  }

  /** Runs `work` on a frame of an execution if it is still at this attempt. */
  atFrame(arn: string, id: number, attempt: number | undefined, work: (run: Run, frame: Frame) => void): void {
    this.transact(arn, (run) => {
      const frame = run.frame(id);
      if (frame !== undefined && (attempt === undefined || frame.attempt === attempt)) work(run, frame);
    });
  }

  create({ machine, name, input }: NewExecution): ExecutionRow {
    const execution: ExecutionRow = {
      arn: executionArn(machine.arn, name),
      machineArn: machine.arn,
      machineName: machine.name,
      name,
      roleArn: machine.roleArn,
      definition: machine.definition,
      revision: machine.revision,
      input,
      started: Date.now(),
      status: 'RUNNING',
      stopped: null,
      output: null,
      error: null,
      cause: null,
      lastEvent: 0,
      lastFrame: 0,
    };
    this.#commit(new Run(this.store, execution, childHandlers), (run) => {
      const details = { input, inputDetails: { truncated: false }, roleArn: machine.roleArn };
      run.event(null, 'ExecutionStarted', details);
      const { StartAt: state } = run.machine;
      const data = JSON.parse(input);
      run.addFrame({ parent: null, index: 0, location: [], state, input: data, lastEvent: 0, item: null });
      run.armTimeout();
    });
    return execution;
  }

  /** Implements StopExecution. */
  abort(arn: string, error: string | undefined, cause: string | undefined): void {
    this.transact(arn, (run) => {
      const details = { ...(error !== undefined && { error }), ...(cause !== undefined && { cause }) };
      run.event(null, 'ExecutionAborted', details);
      endAll(run);
      run.finish('ABORTED', details);
    });
  }

  /** Implements RedriveExecution, for an execution that can be redriven. */
  redrive(execution: ExecutionRow, clientToken: string | null): void {
    this.#commit(new Run(this.store, execution, childHandlers), (run) => redrive(run, clientToken));
  }

  /** Fails the execution if `work` throws. Timers and calls have no caller, so an exception would end the process. */
  #isolate<T>(arn: string, work: () => T): T | undefined {
    try {
      return work();
    } catch (error) {
      this.#failAfterException(arn, error);
      return undefined;
    }
  }

  #failAfterException(arn: string, error: unknown): void {
    this.log(`states: ${arn} fails after an exception: ${(error as Error).stack}`);
    const details = failureDetails(runtimeError(`The local AWS cannot continue the execution: ${String(error)}`));
    try {
      this.#commitIfRunning(arn, (run) => {
        run.event(null, 'ExecutionFailed', details, run.execution.lastEvent);
        endAll(run);
        // The data of a frame can be the cause, so none is kept for a redrive.
        for (const frame of run.allFrames()) run.removeFrame(frame);
        run.finish('FAILED', details);
      });
    } catch (another) {
      this.log(`states: the failure of ${arn} was not stored: ${String(another)}`);
    }
  }

  #commitIfRunning<T>(arn: string, work: (run: Run) => T): T | undefined {
    const execution = this.store.get(arn);
    return execution?.status === 'RUNNING'
      ? this.#commit(new Run(this.store, execution, childHandlers), work)
      : undefined;
  }

  #commit<T>(run: Run, work: (run: Run) => T): T {
    this.#depth += 1;
    try {
      const result = atomically(this.#context.database, () => {
        const value = this.#guarded(run, work);
        run.flush();
        return value;
      });
      this.#committed.push({ arn: run.arn, effects: run.effects });
      return result;
    } finally {
      this.#depth -= 1;
      if (this.#depth === 0) this.#afterCommit();
    }
  }

  /** Ends the execution after a failure outside any state, such as a full history. */
  #guarded<T>(run: Run, work: (run: Run) => T): T {
    try {
      const value = work(run);
      const { machineArn, machineName } = run.execution;
      if (run.transitions && this.machines.get(machineArn) === undefined)
        throw runtimeError(`State machine ${machineName} has been deleted.`);
      advance(run);
      return value;
    } catch (error) {
      const [root] = run.allFrames();
      if (!(error instanceof StatesError) || root === undefined) throw error;
      failFrame(run, root, new StatesError('States.Runtime', error.cause));
      return undefined as T;
    }
  }

  #afterCommit(): void {
    const committed = this.#committed;
    this.#committed = [];
    this.#timers.rearm();
    for (const { arn, effects } of committed) {
      for (const effect of effects) this.#perform(arn, effect);
      this.#context.events.emit('change', { topic: 'executions', id: arn });
    }
  }

  #perform(arn: string, effect: Effect): void {
    if (effect.kind === 'call') this.#call(arn, effect.frame, effect.attempt);
    else if (effect.kind === 'stopNested') stopNested(this, arn, effect.arn);
    else this.#ended(arn);
  }

  #call(arn: string, id: number, attempt: number): void {
    if (!this.#started) return;
    const call = runCall(this, arn, id, attempt)
      .catch((error: unknown) => this.#failAfterException(arn, error))
      .finally(() => this.#calls.delete(call));
    this.#calls.add(call);
  }

  #ended(arn: string): void {
    const execution = this.store.get(arn);
    if (execution === undefined) return;
    for (const { waiterArn, frame } of this.store.waiters(arn)) this.#deliver(execution, waiterArn, frame);
  }

  /** Passes the result of a nested execution to the Task that waits for it. */
  #deliver(execution: ExecutionRow, waiterArn: string, waiterFrame: number): void {
    this.atFrame(waiterArn, waiterFrame, undefined, (run, frame) => {
      if (frame.call?.nestedArn !== execution.arn) return;
      handleNestedEnd(this, run, frame, execution);
    });
  }

  #resume(arn: string, id: number): void {
    const frame = this.store.frame(arn, id);
    if (frame?.phase !== 'task' || frame.call === null) return;
    if (!frame.call.submitted) this.#call(arn, id, frame.attempt);
    const nested = frame.call.nestedArn === null ? undefined : this.store.get(frame.call.nestedArn);
    if (nested !== undefined && nested.status !== 'RUNNING') this.#deliver(nested, arn, id);
  }

  #fire({ executionArn: arn, frame: id, kind }: TimerRow): void {
    this.store.clearTimer(arn, id, kind);
    if (kind === 'execution') {
      this.transact(arn, (run) => {
        run.event(null, 'ExecutionTimedOut', { error: 'States.Timeout' });
        endAll(run);
        run.finish('TIMED_OUT', {});
      });
      return;
    }
    this.atFrame(arn, id, undefined, (run, frame) => {
      const state = run.stateOf(frame);
      if (kind === 'timeout' || kind === 'heartbeat') failTask(run, frame, timeoutFailure(kind), true);
      else if (kind === 'retry') within(run, frame, () => begin(run, frame, state));
      else if (state.Type === 'Wait') within(run, frame, () => endWait(run, frame, state));
    });
  }
}
